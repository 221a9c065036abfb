/** Simulated banks that submit payments, often repeatedly, and remember what was submitted and acknowledged. */

import { toHex } from "../../protocol/codec/binary-reader-writer.ts";
import { readReasonCode } from "../../protocol/codec/decision-record.ts";
import { readLiquidityOrder } from "../../protocol/codec/liquidity-order.ts";
import { hashEntry } from "../../protocol/codec/payment-bundle.ts";
import { entryLength, messageHash, messageHeaderLength, readRecord } from "../../protocol/codec/payment-message.ts";
import { isVerdict } from "../../protocol/codec/record-types.ts";
import { dateAt } from "../../protocol/ledger/state/remembered-ids/duplicate-window.ts";
import { newestWriters, tokenOf } from "../../protocol/netting/fence.ts";
import type { SubmitResult } from "../driver/service-interfaces.ts";
import { defaultLifetimeMs, type MessageOptions } from "../driver/testing/payment-messages.ts";
import { type Swarm, trueTime, watchProcess } from "../driver/testing/swarm.ts";
import type { ChainTip } from "./chain-observer.ts";
import { bicOf, type Keyring } from "./parties.ts";
import { simEpochMs } from "./ports/sim-clock.ts";
import type { Recorder } from "./run-history-recorder.ts";
import type { SubmittedMessage } from "./run-history-types.ts";

/** What the banks know of their own messages. It outlasts a restore. */
export interface BankRecords {
  /** By the hash of a message or bundle entry. */
  readonly submitted: Map<string, SubmittedMessage & { readonly options: MessageOptions }>;
  /** Settlement dates by message id. A bank keeps the date when it sends a payment again. */
  readonly dates: Map<string, number>;
}

export interface ClientsOptions {
  readonly swarm: Swarm;
  readonly recorder: Recorder;
  readonly tip: ChainTip;
  readonly keys: Keyring;
  readonly records: BankRecords;
  readonly correct: readonly number[];
  /**
   * A faulty member can keep the residency zone from signing. Its messages may then wait for ever, even those that were
   * accepted while that member had lost its power.
   */
  readonly isZoneBlocked: boolean;
}

/** Returns the payments under a new message id, with their UETRs, their second references, or both. */
export function resendOf(first: MessageOptions, id: string, random: () => number): MessageOptions {
  const draw = random();
  return { ...first, id, uetrsOf: draw < 2 / 3 ? first.id : id, referencesOf: draw > 1 / 3 ? first.id : id };
}

export type Clients = ReturnType<typeof createClients>;

export function createClients(options: ClientsOptions) {
  const { swarm, recorder, keys, records, correct, isZoneBlocked } = options;
  const sign = createMessageSigner(options);

  /** If the member accepts, the messages with these names count as acknowledged. */
  async function send(node: number, message: Uint8Array, content: Uint8Array | undefined, names: readonly string[]) {
    const alive = watchProcess(swarm, node);
    const result = await swarm
      .driver(node)
      .services.submit(message, content, "")
      .catch((error: unknown) => {
        if (alive()) swarm.nodes[node]?.failures.push(error);
        return { kind: "not-ready", reason: "the process has ended" } as const;
      });
    if (alive() && result.kind === "accepted" && correct.includes(node))
      for (const name of names) recorder.record({ kind: "acknowledged", node, message: name });
    return result;
  }

  /** One with a life of its own may expire before a block has it, or share its id with one that is executed first. */
  const mustExecute = ({ life, zone }: MessageOptions) => life === undefined && !(isZoneBlocked && zone);

  return {
    /** Signs a message now, for a later `submit` with the same options. */
    sign: (message: MessageOptions): void => void sign(message),
    /** Submits at a member and records its answer. Returns the message's hash; undefined if the member is down. */
    submit(node: number, message: MessageOptions, onResult?: (result: SubmitResult) => void): string | undefined {
      if (!swarm.nodes[node]?.driver) return undefined;
      const { bytes, described } = sign(message);
      const hash = toHex(messageHash(bytes));
      records.submitted.set(hash, described);
      void send(node, bytes, swarm.privateOf(message), mustExecute(message) ? [hash] : []).then(onResult);
      return hash;
    },
    /** Submits messages of one payment, in one zone, as a bundle under their institutions' delegate. */
    submitBundle(node: number, entries: readonly MessageOptions[]): void {
      if (!swarm.nodes[node]?.driver) return;
      const signed = entries.map(sign);
      const bundle = swarm.bundle(
        entries,
        signed.map(({ bytes }) => bytes),
      );
      const signer = toHex((entries[0]?.delegate ?? keys.named("delegate")).publicKey);
      const names = signed.flatMap(({ described }, i) => {
        const start = messageHeaderLength + i * entryLength;
        const name = toHex(hashEntry(bundle.message.subarray(start, start + entryLength)));
        records.submitted.set(name, { ...described, signer, isBundled: true });
        return mustExecute(described.options) ? [name] : [];
      });
      void send(node, bundle.message, bundle.private, names);
    },
  };
}

/**
 * Returns a function that signs with the bank's registered key and its netting writer's token. It gives the same bytes
 * for the same options, as a client that retries sends them.
 */
function createMessageSigner({ swarm, tip, keys, records: { dates } }: ClientsOptions) {
  function sign(options: MessageOptions) {
    const { id, institution = 0, uetrsOf = id, referencesOf = id, life = defaultLifetimeMs } = options;
    const now = trueTime(swarm.world);
    const valueDate = options.valueDate ?? dates.get(uetrsOf) ?? dates.get(referencesOf) ?? dateAt(now);
    dates.set(id, valueDate);
    const signer = options.signer ?? keys.holderOf(tip.state.institutions[institution]?.key);
    const fencingToken = tokenOf(newestWriters(tip.state.netting).get(bicOf(institution))?.fence);
    const bytes = swarm.message({ fencingToken, ...options, valueDate, signer });
    const first = readRecord(bytes.subarray(messageHeaderLength), 0);
    const described = {
      options,
      institution,
      id: idOf(options),
      attempt: attemptOf(options),
      signer: toHex(signer.publicKey),
      deadline: now - simEpochMs + life,
      payments: paymentsOf(options),
      order: first.type === "liquidity-order" ? readLiquidityOrder(first) : undefined,
      timing: timingOf(options, valueDate),
    };
    return { bytes, described };
  }

  const made = new Map<string, ReturnType<typeof sign>>();
  return (options: MessageOptions) => {
    const name = `${attemptOf(options)} ${options.life}`;
    const message = made.get(name) ?? sign(options);
    made.set(name, message);
    return message;
  };
}

/** Returns `SubmittedMessage.id`. */
export const idOf = ({ institution = 0, id }: MessageOptions): string => `${institution} ${id}`;

/** Where workloads send different payments under one id, the amounts differ. */
const attemptOf = ({ institution = 0, id, amount = 1 }: MessageOptions) => `${institution} ${id} ${amount}`;

function timingOf({ terms = {}, atomic }: MessageOptions, date: number): NonNullable<SubmittedMessage["timing"]> {
  const { type = "customer-transfer", instant, notBefore, valueDate = date } = terms;
  if (instant) return { valueDate, hours: "all" };
  if (type === "customer-transfer") return { valueDate, hours: "customer", atomic, notBefore };
  return { valueDate, hours: type === "institution-transfer" || type === "return" ? "interbank" : "all", notBefore };
}

function paymentsOf(options: MessageOptions): SubmittedMessage["payments"] {
  const { id, institution = 0, amount = 1, payments = 1, uetrsOf = id, referencesOf = id } = options;
  const { debtor = institution, creditor = (institution + 1) % 4 } = options;
  const { type = "customer-transfer", instant, reference } = options.terms ?? {};
  const mayQueue = !options.atomic && !instant && (type === "customer-transfer" || type === "return");
  return Array.from({ length: payments }, (_, i) => ({
    debtor,
    creditor,
    amount,
    priority: options.terms?.priority,
    purpose: options.terms?.type === "liquidity-transfer" ? "other" : options.terms?.instant ? "instant" : undefined,
    mayQueue,
    change: type === "reorder" ? readReasonCode(reference) : undefined,
    number: options.terms?.number ? toHex(options.terms.reference!) : undefined,
    type: options.terms?.type,
    decides: isVerdict(options.terms?.type) ? toHex(options.terms.uetr!) : undefined,
    ids: [`UETR ${institution} ${uetrsOf} ${i}`, `reference ${institution} ${referencesOf} ${i}`],
  }));
}
