/** Quorum reads of messages that another gateway of the institution submitted, to replay their outcome. */

import { bytesEqual } from "../../protocol/codec/bytes.ts";
import { messageKey } from "../../protocol/codec/payment-message.ts";
import {
  type MessageOutcome,
  GetMessageResponse_State as State,
} from "../../protocol/proto/validator/v1/validator_pb.js";
import type { Directory } from "./directory.ts";
import { paymentsDigest, type UnsignedMessage } from "./messages.ts";
import { fetchMessage } from "./private-payloads.ts";
import { quorumRead } from "./quorum-read.ts";
import type { Validator } from "./validator-client.ts";

/** State of a message id on the chain. */
type PriorSubmission =
  /** The same payments, with one reason byte for each; empty when all settled. */
  | { readonly kind: "settled"; readonly height: number; readonly reasons: Uint8Array }
  | { readonly kind: "other" }
  /** Something settled under the id, in a block that validators no longer keep. */
  | { readonly kind: "forgotten" }
  /** The message has not settled yet, or too few validators agree on it. */
  | { readonly kind: "unknown" };

/**
 * Looks up a message that validators refuse as a duplicate id. `acceptedHash`: the message's hash, if a validator
 * accepted it as new.
 */
export async function findPriorSubmission(
  validators: readonly Validator[],
  directory: Directory,
  institution: number,
  { key, paid }: Pick<UnsignedMessage, "key" | "paid">,
  timeoutMs: number,
  acceptedHash?: Uint8Array,
): Promise<PriorSubmission> {
  const agreed = await readMessageOutcome(validators, directory, institution, key, timeoutMs);
  if (agreed === undefined) {
    const isPruned = await quorumRead(validators, directory, prunedQuery(institution, key, timeoutMs), String);
    return { kind: isPruned ? "forgotten" : "unknown" };
  }
  const { height, outcome } = agreed;
  // A fully rejected message leaves its id free for another, which may still settle.
  if (acceptedHash && outcome.settled === 0 && !bytesEqual(outcome.message, acceptedHash)) return { kind: "unknown" };
  const opened = await fetchMessage(validators, outcome, height, timeoutMs);
  if (opened === undefined) return { kind: "unknown" };
  const isSame = paymentsDigest(opened.message.records, opened.items) === paid;
  return isSame ? { kind: "settled", height: Number(height), reasons: outcome.reasons } : { kind: "other" };
}

const prunedQuery =
  (institution: number, messageKey: Uint8Array, timeoutMs: number) =>
  async ({ getMessage }: Validator["client"]): Promise<true | undefined> => {
    const { state, outcome } = await getMessage({ institution, messageKey }, { timeoutMs });
    return state === State.SETTLED && outcome === undefined ? true : undefined;
  };

/** True when the first message of a file with this id has settled. */
export async function isFileSettled(
  validators: readonly Validator[],
  directory: Directory,
  institution: number,
  messageId: string,
  timeoutMs: number,
): Promise<boolean> {
  return (
    (await readMessageOutcome(validators, directory, institution, messageKey(messageId, 1), timeoutMs)) !== undefined
  );
}

/** Outcome of a message, and the height of its block. */
export interface SettledOutcome {
  readonly height: bigint;
  readonly outcome: MessageOutcome;
}

/** Quorum read of a message's outcome; undefined until it has settled. */
export async function readMessageOutcome(
  validators: readonly Validator[],
  directory: Directory,
  institution: number,
  messageKey: Uint8Array,
  timeoutMs: number,
): Promise<SettledOutcome | undefined> {
  const query = async ({ getMessage }: Validator["client"]): Promise<SettledOutcome | undefined> => {
    const { state, height, outcome } = await getMessage({ institution, messageKey }, { timeoutMs });
    return state === State.SETTLED && outcome !== undefined ? { height, outcome } : undefined;
  };
  const identityOf = ({ height, outcome: { message, reasons } }: SettledOutcome) =>
    [height, ...[message, reasons].map((bytes) => Buffer.from(bytes).toString("hex"))].join("/");
  return quorumRead(validators, directory, query, identityOf);
}

/**
 * Quorum read of whether a payment settled before its `deadline` (ms since the Unix epoch); undefined while it still
 * may.
 */
export function readSettledByDeadline(
  validators: readonly Validator[],
  directory: Directory,
  institution: number,
  uetr: Uint8Array,
  deadline: number,
  timeoutMs: number,
): Promise<boolean | undefined> {
  const query = async ({ getAccounts, getPayment }: Validator["client"]): Promise<boolean | undefined> => {
    // The order matters: once the chain is past the deadline, everything that settled before it can be found.
    const { time } = await getAccounts({ institution }, { timeoutMs });
    const { state, reason } = await getPayment({ institution, uetr }, { timeoutMs });
    if (state === State.SETTLED && reason === 0) return true;
    return state === State.ORDERED || Number(time) < deadline ? undefined : false;
  };
  return quorumRead(validators, directory, query, String);
}

/** Quorum read of whether validators have the message, in a block or not; undefined without a quorum. */
export async function isMessageKnown(
  validators: readonly Validator[],
  directory: Directory,
  institution: number,
  messageKey: Uint8Array,
  timeoutMs: number,
): Promise<boolean | undefined> {
  const agreeThat = (isHeld: boolean): Promise<true | undefined> => {
    const query = async ({ getMessage }: Validator["client"]): Promise<true | undefined> => {
      const { state } = await getMessage({ institution, messageKey }, { timeoutMs });
      return (state !== State.UNKNOWN) === isHeld ? true : undefined;
    };
    return quorumRead(validators, directory, query, String);
  };
  if (await agreeThat(true)) return true;
  return (await agreeThat(false)) ? false : undefined;
}
