/** Looks up messages that another gateway of the institution submitted before, to answer with their outcome. */

import { bytesEqual } from "../../protocol/codec/bytes.ts";
import { messageKey } from "../../protocol/codec/payment-message.ts";
import {
  type MessageOutcome,
  GetMessageResponse_State as State,
} from "../../protocol/proto/validator/v1/validator_pb.js";
import type { Validator } from "./client.ts";
import type { Directory } from "./directory.ts";
import { paidBy, type UnsignedMessage } from "./messages.ts";
import { fetchMessage } from "./private-payloads.ts";
import { askAlike } from "./quorum-read.ts";

/** State of a message id on the chain. */
type Taken =
  /** The same payments, with one reason byte for each; empty when all settled. */
  | { readonly kind: "settled"; readonly height: number; readonly reasons: Uint8Array }
  | { readonly kind: "other" }
  /** Something settled under the id, in a block that validators no longer keep. */
  | { readonly kind: "forgotten" }
  /** The message has not settled yet, or too few validators agree on it. */
  | { readonly kind: "unknown" };

/**
 * Looks up a message that validators refuse because they know another one with its id. `asNew`: hash of the message if
 * a validator takes it as new.
 */
export async function takenBefore(
  validators: readonly Validator[],
  directory: Directory,
  institution: number,
  { key, paid }: Pick<UnsignedMessage, "key" | "paid">,
  timeoutMs: number,
  asNew?: Uint8Array,
): Promise<Taken> {
  const agreed = await agreedOutcome(validators, directory, institution, key, timeoutMs);
  if (agreed === undefined) {
    const isForgotten = await askAlike(validators, directory, forgottenUnder(institution, key, timeoutMs), String);
    return { kind: isForgotten ? "forgotten" : "unknown" };
  }
  const { height, outcome } = agreed;
  // Rejected payments leave the id to another message, which may be made.
  if (asNew && outcome.settled === 0 && !bytesEqual(outcome.message, asNew)) return { kind: "unknown" };
  const opened = await fetchMessage(validators, outcome, height, timeoutMs);
  if (opened === undefined) return { kind: "unknown" };
  const isSame = paidBy(opened.message.records, opened.items) === paid;
  return isSame ? { kind: "settled", height: Number(height), reasons: outcome.reasons } : { kind: "other" };
}

const forgottenUnder =
  (institution: number, messageKey: Uint8Array, timeoutMs: number) =>
  async ({ getMessage }: Validator["client"]): Promise<true | undefined> => {
    const { state, outcome } = await getMessage({ institution, messageKey }, { timeoutMs });
    return state === State.SETTLED && outcome === undefined ? true : undefined;
  };

/** True when the first message of a file with this id has settled. */
export async function isSettled(
  validators: readonly Validator[],
  directory: Directory,
  institution: number,
  messageId: string,
  timeoutMs: number,
): Promise<boolean> {
  return (await agreedOutcome(validators, directory, institution, messageKey(messageId, 1), timeoutMs)) !== undefined;
}

/** Outcome of a message, and the height of its block. */
export interface Settled {
  readonly height: bigint;
  readonly outcome: MessageOutcome;
}

/** Returns the outcome that validators with more than the faulty power agree on; undefined until it has settled. */
export async function agreedOutcome(
  validators: readonly Validator[],
  directory: Directory,
  institution: number,
  messageKey: Uint8Array,
  timeoutMs: number,
): Promise<Settled | undefined> {
  const ask = async ({ getMessage }: Validator["client"]): Promise<Settled | undefined> => {
    const { state, height, outcome } = await getMessage({ institution, messageKey }, { timeoutMs });
    return state === State.SETTLED && outcome !== undefined ? { height, outcome } : undefined;
  };
  const identityOf = ({ height, outcome: { message, reasons } }: Settled) =>
    [height, ...[message, reasons].map((bytes) => Buffer.from(bytes).toString("hex"))].join("/");
  return askAlike(validators, directory, ask, identityOf);
}

/**
 * Returns whether a payment settled that had to settle before `deadline` (ms since the Unix epoch) or never, as agreed
 * by validators with more than the faulty power; undefined while it still may.
 */
export function settledBefore(
  validators: readonly Validator[],
  directory: Directory,
  institution: number,
  uetr: Uint8Array,
  deadline: number,
  timeoutMs: number,
): Promise<boolean | undefined> {
  const ask = async ({ getAccounts, getPayment }: Validator["client"]): Promise<boolean | undefined> => {
    // The order matters: once the chain is past the deadline, everything that settled before it can be found.
    const { time } = await getAccounts({ institution }, { timeoutMs });
    const { state, reason } = await getPayment({ institution, uetr }, { timeoutMs });
    if (state === State.SETTLED && reason === 0) return true;
    return state === State.ORDERED || Number(time) < deadline ? undefined : false;
  };
  return askAlike(validators, directory, ask, String);
}

/**
 * Returns whether validators have the message, in a block or not, as those with more than the faulty power say alike;
 * undefined when too few of them answer.
 */
export async function isKnown(
  validators: readonly Validator[],
  directory: Directory,
  institution: number,
  messageKey: Uint8Array,
  timeoutMs: number,
): Promise<boolean | undefined> {
  const agreeThat = (isHeld: boolean): Promise<true | undefined> => {
    const ask = async ({ getMessage }: Validator["client"]): Promise<true | undefined> => {
      const { state } = await getMessage({ institution, messageKey }, { timeoutMs });
      return (state !== State.UNKNOWN) === isHeld ? true : undefined;
    };
    return askAlike(validators, directory, ask, String);
  };
  if (await agreeThat(true)) return true;
  return (await agreeThat(false)) ? false : undefined;
}
