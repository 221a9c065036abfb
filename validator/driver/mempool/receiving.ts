/**
 * Takes batches from other members: checks them, makes them durable, tells the core. The answer to a push means that
 * the batch is durable here, with every private payload that the push brought.
 */

import type { InTurns } from "../../../lib/async/cooperative-scheduler.ts";
import { type Batch, checkBatchInSteps, maxBatchPrivateBytes } from "../../../protocol/codec/batch.ts";
import { toHex } from "../../../protocol/codec/bytes.ts";
import { type BatchPush, decodeBatchPush } from "../../../protocol/codec/exchange.ts";
import { creditSheet, type PaymentMessage } from "../../../protocol/codec/payment-message.ts";
import { decodePrivatePayload, hasPrivatePayload, matchesMessage } from "../../../protocol/codec/private-payload.ts";
import type { Decoded } from "../../../protocol/codec/result.ts";
import type { State } from "../../../protocol/consensus/state.ts";
import type { Digest, Input, SeatIndex } from "../../../protocol/consensus/types.ts";
import { sha256 } from "../../../protocol/crypto/hash.ts";
import type { ChainView } from "../chain-view.ts";
import type { Membership } from "../membership.ts";
import type { Clock, PeerName } from "../ports.ts";
import type { Observer } from "../services.ts";
import { measuredSteps } from "../signing/measure.ts";
import { isAuthentic } from "./authenticity.ts";
import { type Batches, type PrivatePart, referenceOf, type StoredBatch } from "./batches.ts";
import type { Quotas } from "./quotas.ts";

type Received =
  | { readonly kind: "held" }
  /** `dishonest`: no honest member sends such a batch. */
  | { readonly kind: "refused"; readonly reason: string; readonly dishonest: boolean };

/** Why batches were fetched. */
export interface Causes {
  /** Returns the member to whose quota the batch is charged; undefined if a block needs it. */
  readonly payerOf: (digest: Digest) => PeerName | undefined;
  /** Returns the name of the seat whose block needs it, if the core asked for it. */
  readonly leaderOf: (digest: Digest) => string | undefined;
}

export interface Receiving {
  /** Takes a batch pushed by the member that made it. */
  pushed(from: SeatIndex, bytes: Uint8Array): Promise<Received>;
  /**
   * Takes a batch that this member fetched. `isWanted`: whether it was asked for. A batch that a block needs is always
   * taken: without the private payloads that this member should hold it is stored, so that it can be executed, and not
   * held.
   */
  fetched(push: BatchPush, isWanted: (digest: Digest) => boolean, causes: Causes): Promise<Received>;
  /** Returns whether the batch has arrived and is being checked or made durable. */
  isComing(digest: Digest): boolean;
}

export interface ReceivingOptions {
  readonly clock: Clock;
  readonly inTurns: InTurns;
  readonly batches: Batches;
  readonly membership: () => Membership;
  readonly chain: () => ChainView;
  readonly feed: (input: Input) => void;
  readonly observe: Observer;
  readonly quotas: Pick<Quotas, "hasRoom" | "charge" | "named">;
  readonly state: () => Pick<State, "finalBatches">;
}

const dishonest = (reason: string): Received => ({ kind: "refused", reason, dishonest: true });
const later = (reason: string): Received => ({ kind: "refused", reason, dishonest: false });
const tooMany = later("too many batches of this member wait for a block");
const lacking = later("private payloads are missing");
const notKept = later("private payloads that this member does not keep in its epoch");

interface Read {
  readonly batch: Batch;
  readonly zone: string;
  /** True if this member should hold the private payloads. */
  readonly inside: boolean;
  readonly payer?: PeerName | undefined;
  readonly leader?: string | undefined;
}

export function createReceiving(options: ReceivingOptions): Receiving {
  const { clock, inTurns, batches, membership, feed, observe, quotas } = options;
  const coming = new Map<Digest, Promise<Received>>();

  /**
   * Does work in steps, so that votes do not wait for it, nor other members' batches for those of one member. All
   * batches that were fetched have one share of the CPU time.
   */
  const inSteps = <Result>(from: SeatIndex | undefined, work: Generator<void, Result>) =>
    inTurns({ sender: `member ${from}` }, measuredSteps(clock, observe, "batch-verify", work));

  /** Checks a batch only once if it arrives twice at the same time, unless the first copy was refused. */
  async function take(read: Read, given: BatchPush["privates"], from: SeatIndex | undefined): Promise<Received> {
    const { digest } = read.batch;
    const first = coming.get(digest);
    if (first && (await first).kind === "held") return first;
    const taken = check(read, given, from);
    coming.set(digest, taken);
    return taken.finally(() => coming.delete(digest));
  }

  async function check(read: Read, given: BatchPush["privates"], from: SeatIndex | undefined): Promise<Received> {
    if (!read.inside) return keep(read, [], from);
    if (lengthOf(given) > (read.batch.privateBytes ?? Number.POSITIVE_INFINITY))
      return dishonest("more private bytes than the batch states");
    const found = await inSteps(from, matchPrivates(read.batch, given));
    if (found === "false") return dishonest("private payloads that are not those committed to");
    // The maker has them. It is not at fault: across epochs this member, or the maker itself, may not be in the zone.
    if (found.missing && read.payer !== undefined) return lacking;
    return keep(read, found.parts, from);
  }

  async function keep(read: Read, privates: readonly PrivatePart[], creator: SeatIndex | undefined): Promise<Received> {
    const { batch, zone, payer } = read;
    const { digest } = batch;
    if (!charge(options, read, privates)) return tooMany;
    const stored: StoredBatch = { batch, authenticUnder: batch.messages.map(() => undefined) };
    const wasHere = batches.lacks(batch.digest) !== undefined;
    const storing = batches.store(stored, privates);
    const checked = checkSignatures(stored, options, () => coming.has(digest));
    // With senders of their own, these checks delay no batch for which somebody waits.
    void inTurns({ sender: `signatures of ${creator}` }, measuredSteps(clock, observe, "batch-verify", checked));
    await storing;
    const source = creator === undefined ? "fetched" : "pushed";
    if (!wasHere) observe({ kind: "batch-stored", bytes: batch.bytes.length, payments: batch.payments, source });
    if (!batches.isHeld(digest)) {
      feed({ kind: "batch-partial", batch: referenceOf(batch, zone) });
      return lacking;
    }
    // Who pays for a batch has said that it holds it.
    const maker = payer === undefined ? creator : membership().seatOf(payer);
    feed({ kind: "batch-held", batch: referenceOf(batch, zone), creator: maker });
    return { kind: "held" };
  }

  return {
    async pushed(from, bytes) {
      const push = decodeBatchPush(bytes);
      if (push.kind === "refused") return dishonest(push.error.reason);
      const payer = membership().peerOf(from);
      if (payer === undefined || !quotas.hasRoom(payer, bytes.length)) return tooMany;
      const batch = admitted(await inSteps(from, checkBatchInSteps(push.value.batch, sha256)), () => true, options);
      if ("kind" in batch) return batch;
      const { digest } = batch.batch;
      const { privates } = push.value;
      if (batches.isHeld(digest)) feed({ kind: "batch-hinted", digest, holders: [from] });
      else {
        const received = await take({ ...batch, payer }, privates, from);
        if (received.kind === "refused") return received;
      }
      // The maker may be in another epoch, in which it counts this member as a holder in the zone.
      return privates.every(({ message }) => batches.hasPrivate(toHex(message))) ? { kind: "held" } : notKept;
    },
    async fetched(push, isWanted, { payerOf, leaderOf }) {
      const batch = admitted(await inSteps(undefined, checkBatchInSteps(push.batch, sha256)), isWanted, options);
      if ("kind" in batch) return batch;
      const { digest } = batch.batch;
      return take({ ...batch, payer: payerOf(digest), leader: leaderOf(digest) }, push.privates, undefined);
    },
    isComing: (digest) => coming.has(digest),
  };
}

/** Takes a batch whose layout was checked, if this member can judge it. */
function admitted(
  checked: Decoded<Batch>,
  isWanted: (digest: Digest) => boolean,
  { chain, membership }: ReceivingOptions,
): Read | Received {
  if (checked.kind === "refused") return dishonest(checked.error.reason);
  const batch = checked.value;
  if (!isWanted(batch.digest)) return dishonest("a batch that was not asked for");
  const zone = chain().zoneName(batch.zone);
  // The maker may have executed more blocks than this member, so this is not its fault.
  if (zone === undefined) return later("a residency zone that is not known here");
  const { rules } = chain();
  if (!rules?.statesPrivate && batch.privateBytes !== undefined)
    return later("a batch in a layout that the rules in force here do not know");
  if (!rules?.transferRows && batch.messages.some(({ header }) => header.kind === creditSheet))
    return later("a sheet, which the rules in force here do not know");
  return { batch, zone, inside: membership().keeps(zone) };
}

/** Charges a batch to whoever pays for it, or to the leader that named it. Returns false if the payer has no room. */
function charge(
  { quotas, state, chain }: ReceivingOptions,
  { batch, payer, leader }: Read,
  privates: readonly PrivatePart[],
): boolean {
  // A final block may have the batch already. Nothing would end the charge then.
  if (state().finalBatches.has(batch.digest)) return true;
  const bytes = batch.bytes.length + Math.max(privateBytesOf(batch, chain()), lengthOf(privates));
  if (payer !== undefined) return quotas.charge(payer, batch.digest, bytes);
  if (leader !== undefined) quotas.named(leader, batch.digest, bytes);
  return true;
}

const lengthOf = (privates: readonly Pick<PrivatePart, "content">[]): number =>
  privates.reduce((sum, { content }) => sum + content.length, 0);

/**
 * Returns the private bytes for which a batch is charged, also where only others keep them: members of a residency zone
 * would otherwise charge a leader outside it for what it could not see. Once batches state them, one that does not
 * counts as the largest.
 */
const privateBytesOf = ({ privateBytes }: Batch, { rules }: Pick<ChainView, "rules">): number =>
  privateBytes ?? (rules?.statesPrivate ? maxBatchPrivateBytes : 0);

/**
 * Checks signatures while the disk works and until the batch is executed. Nobody waits for it: a block may need the
 * batch, and execution checks what is left. The findings are lost when the batch leaves memory.
 */
function* checkSignatures(
  stored: StoredBatch,
  { batches, chain }: ReceivingOptions,
  isComing: () => boolean,
): Generator<void, void> {
  const { digest, messages } = stored.batch;
  for (let i = 0; i < messages.length && (isComing() || batches.recent(digest) === stored); i++) {
    isAuthentic(stored, i, chain(), chain().time);
    yield;
  }
}

/**
 * Returns the payloads that match the messages' commitments, and whether any is missing; "false" if one differs.
 * `needs`: whether the payload of a message, given its hash in hexadecimal, must be there.
 */
export function* matchPrivates(
  batch: Batch,
  privates: BatchPush["privates"],
  needs: (message: string) => boolean = () => true,
): Generator<void, { readonly parts: readonly PrivatePart[]; readonly missing: boolean } | "false"> {
  const given = new Map(privates.map(({ message, content }) => [toHex(message), content]));
  const parts: PrivatePart[] = [];
  let missing = false;
  // A faulty member's batch may have the same message many times, and its payload may be large.
  const messages = new Map<string, PaymentMessage>();
  for (const [i, message] of batch.messages.entries())
    if (hasPrivatePayload(message)) messages.set(toHex(batch.hashes[i] as Uint8Array), message);
  for (const [name, message] of messages) {
    const content = given.get(name);
    if (!content) {
      missing ||= needs(name);
      continue;
    }
    const items = decodePrivatePayload(content);
    if (items.kind === "refused" || !(yield* matchesMessage(message, items.value, sha256))) return "false";
    parts.push({ message: name, content });
  }
  return { parts, missing };
}
