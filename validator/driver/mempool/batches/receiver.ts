/**
 * Receives batches from other members: verifies them, makes them durable and notifies the core. Acknowledging a push
 * means that the batch is durable here, with every private payload that the push brought.
 */

import type { Batch } from "../../../../protocol/codec/batch.ts";
import { toHex } from "../../../../protocol/codec/binary-reader-writer.ts";
import type { Decoded } from "../../../../protocol/codec/decode-result.ts";
import type { PaymentMessage } from "../../../../protocol/codec/payment-message.ts";
import { type BatchPush, decodeBatchPush } from "../../../../protocol/codec/peer-requests.ts";
import { decodePrivatePayload, hasPrivatePayload, matchesMessage } from "../../../../protocol/codec/private-payload.ts";
import type { State } from "../../../../protocol/consensus/state.ts";
import type { Digest, SeatIndex } from "../../../../protocol/consensus/types.ts";
import { sha256 } from "../../../../protocol/crypto/hash.ts";
import type { ChainView } from "../../chain/executed-state-view.ts";
import type { PeerName } from "../../io-interfaces.ts";
import type { DriverContext } from "../../options.ts";
import { measureSteps } from "../../stage-timing.ts";
import type { StoredBatch } from "./cache.ts";
import { checkPeerBatch, isAuthentic } from "./message-signatures.ts";
import type { Quotas } from "./storage-quotas.ts";
import { type BatchStore, type PrivatePart, referenceOf } from "./store.ts";

type ReceiveResult =
  | { readonly kind: "held" }
  /** `byzantine`: no honest member sends such a batch. */
  | { readonly kind: "refused"; readonly reason: string; readonly byzantine: boolean };

/** Why a batch has come, which decides whose quota pays for it. `leader`: the name of a seat. */
export type Cause =
  /** `payer` has pushed or announced it. */
  | { readonly kind: "sent"; readonly payer: PeerName }
  /** `payer` wants it in this member's next block, and pays from the quota for offers of its own seat, `leader`. */
  | { readonly kind: "offered"; readonly payer: PeerName; readonly leader: string }
  /** A block names it. `leader` has proposed that block, and is undefined if the core did not ask for the batch. */
  | { readonly kind: "needed"; readonly leader: string | undefined };

export type CauseOf = (digest: Digest) => Cause;

export interface BatchReceiver {
  /** Takes a batch pushed by the member that made it. */
  receivePushed(from: SeatIndex, bytes: Uint8Array): Promise<ReceiveResult>;
  /**
   * Takes a batch that this member fetched. `isWanted`: whether it was asked for. A batch that a block needs is always
   * taken: without the private payloads that this member should hold it is stored, so that it can be executed, and not
   * held.
   */
  receiveFetched(push: BatchPush, isWanted: (digest: Digest) => boolean, causeOf: CauseOf): Promise<ReceiveResult>;
  /** Returns whether the batch has arrived and is being checked or made durable. */
  isProcessing(digest: Digest): boolean;
}

export interface BatchReceiverOptions
  extends Pick<DriverContext, "clock" | "runCooperatively" | "membership" | "feed" | "observe"> {
  readonly batches: BatchStore;
  readonly chain: () => ChainView;
  readonly quotas: Pick<Quotas, "hasCapacity" | "charge" | "chargeLeader" | "chargeOffer">;
  readonly state: () => Pick<State, "finalBatches" | "payload">;
}

const byzantine = (reason: string): ReceiveResult => ({ kind: "refused", reason, byzantine: true });
const retryLater = (reason: string): ReceiveResult => ({ kind: "refused", reason, byzantine: false });
const quotaExceeded = retryLater("too many batches of this member wait for a block");
const payloadsMissing = retryLater("private payloads are missing");
const notKept = retryLater("private payloads that this member does not keep in its epoch");

interface AdmittedBatch {
  readonly batch: Batch;
  readonly zone: string;
  /** True if this member should hold the private payloads. */
  readonly inside: boolean;
  readonly cause: Cause;
}

/** Returns whether a batch is held, and not just borrowed. A push or an offer of a borrowed one has to pay for it. */
export const isTaken = (
  { batches, state }: { readonly batches: Pick<BatchStore, "isHeld"> } & Pick<BatchReceiverOptions, "state">,
  digest: Digest,
): boolean => batches.isHeld(digest) && state().payload.get(digest)?.isBorrowed !== true;

export function createBatchReceiver(options: BatchReceiverOptions): BatchReceiver {
  const { clock, runCooperatively, batches, membership, feed, observe, quotas } = options;
  const processing = new Map<Digest, Promise<ReceiveResult>>();

  /**
   * Does work in steps, so that votes do not wait for it, nor other members' batches for those of one member. All
   * batches that were fetched have one share of the CPU time.
   */
  const inSteps = <Result>(from: SeatIndex | undefined, work: Generator<void, Result>) =>
    runCooperatively({ sender: `member ${from}` }, measureSteps(clock, observe, "batch-verify", work));

  /** Checks a batch only once if it arrives twice at the same time, unless the first copy was refused. */
  async function processOnce(
    admitted: AdmittedBatch,
    payloads: BatchPush["privates"],
    from: SeatIndex | undefined,
  ): Promise<ReceiveResult> {
    const { digest } = admitted.batch;
    const first = processing.get(digest);
    const isFree = admitted.cause.kind === "needed";
    if (first && (await first).kind === "held" && (isFree || isTaken(options, digest))) return first;
    const result = verifyPayloads(admitted, payloads, from);
    processing.set(digest, result);
    return result.finally(() => processing.delete(digest));
  }

  async function verifyPayloads(
    admitted: AdmittedBatch,
    payloads: BatchPush["privates"],
    from: SeatIndex | undefined,
  ): Promise<ReceiveResult> {
    if (!admitted.inside) return storeBatch(options, processing, admitted, [], from);
    if (lengthOf(payloads) > admitted.batch.privateBytes) return byzantine("more private bytes than the batch states");
    const found = await inSteps(from, matchPrivatePayloads(admitted.batch, payloads));
    if (found === "false") return byzantine("private payloads that are not those committed to");
    // The author has them. It is not at fault: across epochs this member, or the author itself, may not be in the zone.
    if (found.missing && admitted.cause.kind === "sent") return payloadsMissing;
    return storeBatch(options, processing, admitted, found.parts, from);
  }

  return {
    async receivePushed(from, bytes) {
      const push = decodeBatchPush(bytes);
      if (push.kind === "refused") return byzantine(push.error.reason);
      const payer = membership().peerOf(from);
      if (payer === undefined || !quotas.hasCapacity(payer, bytes.length)) return quotaExceeded;
      const batch = admitBatch(await inSteps(from, checkPeerBatch(push.value.batch)), () => true, options);
      if ("kind" in batch) return batch;
      const { digest } = batch.batch;
      const { privates } = push.value;
      if (isTaken(options, digest)) feed({ kind: "batch-hinted", digest, holders: [from] });
      else {
        const received = await processOnce({ ...batch, cause: { kind: "sent", payer } }, privates, from);
        if (received.kind === "refused") return received;
      }
      // The author may be in another epoch, in which it counts this member as a holder in the zone.
      return privates.every(({ message }) => batches.hasPrivate(toHex(message))) ? { kind: "held" } : notKept;
    },
    async receiveFetched(push, isWanted, causeOf) {
      const batch = admitBatch(await inSteps(undefined, checkPeerBatch(push.batch)), isWanted, options);
      if ("kind" in batch) return batch;
      return processOnce({ ...batch, cause: causeOf(batch.batch.digest) }, push.privates, undefined);
    },
    isProcessing: (digest) => processing.has(digest),
  };
}

async function storeBatch(
  options: BatchReceiverOptions,
  processing: ReadonlyMap<Digest, unknown>,
  admitted: AdmittedBatch,
  privates: readonly PrivatePart[],
  creator: SeatIndex | undefined,
): Promise<ReceiveResult> {
  const { clock, runCooperatively, batches, membership, feed, observe } = options;
  const { batch, zone, cause } = admitted;
  const { digest } = batch;
  if (!chargeQuota(options, admitted)) return quotaExceeded;
  const stored: StoredBatch = { batch, authenticUnder: batch.messages.map(() => undefined) };
  const wasHere = batches.isStored(digest);
  const storing = batches.store(stored, privates);
  const checked = checkSignatures(stored, options, () => processing.has(digest));
  // These checks are scheduled under their own sender, so they delay no batch that is being awaited.
  void runCooperatively({ sender: `signatures of ${creator}` }, measureSteps(clock, observe, "batch-verify", checked));
  await storing;
  const source = creator === undefined ? "fetched" : "pushed";
  if (!wasHere) observe({ kind: "batch-stored", bytes: batch.bytes.length, payments: batch.payments, source });
  if (!batches.isHeld(digest)) {
    feed({ kind: "batch-partial", batch: referenceOf(batch, zone) });
    return payloadsMissing;
  }
  // The member that pays for a batch has claimed to hold it. Leaders take each such member's batches in turn.
  const author = (cause.kind === "needed" ? undefined : membership().seatOf(cause.payer)) ?? creator;
  feed({ kind: "batch-held", batch: referenceOf(batch, zone), creator: author, isBorrowed: author === undefined });
  // A core whose index has no room for the batch has had it forgotten.
  return batches.isHeld(digest) ? { kind: "held" } : quotaExceeded;
}

/** Admits a well-formed batch, if this member can validate it. */
function admitBatch(
  checked: Decoded<Batch>,
  isWanted: (digest: Digest) => boolean,
  { chain, membership }: BatchReceiverOptions,
): Omit<AdmittedBatch, "cause"> | ReceiveResult {
  if (checked.kind === "refused") return byzantine(checked.error.reason);
  const batch = checked.value;
  if (!isWanted(batch.digest)) return byzantine("a batch that was not asked for");
  const zone = chain().zoneName(batch.zone);
  // The author may have executed more blocks than this member, so this is not its fault.
  if (zone === undefined) return retryLater("a residency zone that is not known here");
  return { batch, zone, inside: membership().storesZone(zone) };
}

/** Charges a batch to its payer, or to the leader that proposed it. Returns false if the payer's quota is exhausted. */
function chargeQuota({ quotas, state }: BatchReceiverOptions, { batch, cause }: AdmittedBatch): boolean {
  // A final block may have the batch already. Nothing would end the charge then.
  if (state().finalBatches.has(batch.digest)) return true;
  // Private bytes count also where only others store them. Members of a residency zone would otherwise charge a leader
  // outside it for what it could not see.
  const bytes = batch.bytes.length + batch.privateBytes;
  if (cause.kind === "sent") return quotas.charge(cause.payer, batch.digest, bytes);
  if (cause.kind === "offered") return quotas.chargeOffer(cause.leader, batch.digest, bytes);
  if (cause.leader !== undefined) quotas.chargeLeader(cause.leader, batch.digest, bytes);
  return true;
}

const lengthOf = (privates: readonly Pick<PrivatePart, "content">[]): number =>
  privates.reduce((sum, { content }) => sum + content.length, 0);

/**
 * Verifies signatures in the background, during the disk write and until the batch is executed. Not awaited: a block
 * may need the batch, and execution verifies the rest. The results are lost when the batch is evicted.
 */
function* checkSignatures(
  stored: StoredBatch,
  { batches, chain }: BatchReceiverOptions,
  isProcessing: () => boolean,
): Generator<void, void> {
  const { digest, messages } = stored.batch;
  for (let i = 0; i < messages.length && (isProcessing() || batches.recent(digest) === stored); i++) {
    isAuthentic(stored, i, chain(), chain().time);
    yield;
  }
}

/**
 * Returns the payloads that match the messages' commitments, and whether any is missing; "false" if one differs.
 * `needs`: whether the payload of a message, given its hash in hexadecimal, must be there.
 */
export function* matchPrivatePayloads(
  batch: Batch,
  privates: BatchPush["privates"],
  needs: (message: string) => boolean = () => true,
): Generator<void, { readonly parts: readonly PrivatePart[]; readonly missing: boolean } | "false"> {
  const provided = new Map(privates.map(({ message, content }) => [toHex(message), content]));
  const parts: PrivatePart[] = [];
  let missing = false;
  // A faulty member's batch may have the same message many times, and its payload may be large.
  const messages = new Map<string, PaymentMessage>();
  for (const [i, message] of batch.messages.entries())
    if (hasPrivatePayload(message)) messages.set(toHex(batch.hashes[i] as Uint8Array), message);
  for (const [name, message] of messages) {
    const content = provided.get(name);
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
