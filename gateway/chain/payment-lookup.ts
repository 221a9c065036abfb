/** Quorum reads of payments by their ids. */

import { oncePerValidator, quorumRead } from "../../client/quorum-read.ts";
import type { Validator } from "../../client/validator-pool.ts";
import { maxMessagePayments } from "../../protocol/codec/payment-message.ts";
import { isRejection } from "../../protocol/ledger/state/receipt-codes.ts";
import {
  type GetPaymentResponse,
  type PendingPayment,
  GetMessageResponse_State as State,
} from "../../protocol/proto/validator/v1/validator_pb.js";
import type { PaymentIds } from "../iso20022/payment-ids.ts";
import { uuidToBytes } from "../iso20022/uetr.ts";
import { runCooperatively } from "../runtime/fair-cpu-scheduler.ts";
import type { SenderFilter } from "./each-sender.ts";
import { agreeOn, archiveScope, type LookupScope } from "./message-lookup.ts";

/** Stands for the height of a payment that is held, queued or scheduled. */
export const PENDING_HEIGHT = -1;

/** What a validator's answer covers. Times are block times, ms since the Unix epoch. */
export interface LedgerHorizon {
  /** Payments that settled up to this time may be forgotten; 0 if none is. */
  readonly forgottenUntil: number;
  /** Time of the newest executed block. */
  readonly time: number;
  readonly settledHeight: number;
}

/**
 * Looks up the block in which each of the institution's payments settled (0: none), and returns what `judge` makes of
 * it. Validators' horizons differ, so the quorum is on the judgements; a validator for which one is undefined abstains.
 * Returns undefined without a quorum. `withPending`: the height is infinite for a payment that waits for a block.
 */
export async function readExecutedHeights<Payment extends PaymentIds, Judgement extends string | number>(
  { validators, directory, institution, timeoutMs }: LookupScope,
  payments: readonly Payment[],
  judge: (payment: Payment, height: number, horizon: LedgerHorizon) => Judgement | undefined,
  withPending = false,
): Promise<readonly Judgement[] | undefined> {
  const all: Judgement[] = [];
  for (let from = 0; from < payments.length; from += maxMessagePayments) {
    const some = payments.slice(from, from + maxMessagePayments);
    const ids = await runCooperatively(encodeIds(some));
    const query = async ({ findPayments }: Validator["client"]) => {
      const { heights, pending, pendingIds, settledHeight, horizon } = await findPayments(
        { institution, ids, withPending },
        { timeoutMs },
      );
      if (horizon === undefined || heights.length !== some.length) return undefined;
      const forgottenUntil = Number(horizon.forgottenUntil);
      const time = Number(horizon.time);
      const covered = { forgottenUntil, time, settledHeight: Number(settledHeight) };
      const heightAt = (at: number) =>
        Number(heights[at]) || (pendingIds[at]?.length ? PENDING_HEIGHT : pending[at] ? Number.POSITIVE_INFINITY : 0);
      const judged = some.map((payment, at) => judge(payment, heightAt(at), covered));
      return judged.every((one) => one !== undefined) ? judged : undefined;
    };
    const agreed = await quorumRead(validators, directory, query, String);
    if (agreed === undefined) return undefined;
    all.push(...agreed);
  }
  return all;
}

function* encodeIds(payments: readonly PaymentIds[]): Generator<void, Uint8Array> {
  const ids = new Uint8Array(32 * payments.length);
  for (const [at, { uetr = "", reference = "" }] of payments.entries()) {
    ids.set(uuidToBytes(uetr), 32 * at);
    ids.set(uuidToBytes(reference), 32 * at + 16);
    yield;
  }
  return ids;
}

export interface AgreedPayment {
  /** Institution that sent the payment. */
  readonly sender: number;
  readonly height: number;
  /** Its receipt code. */
  readonly reason: number;
  /** Present while it is pending, and while validators keep the block that ended it. */
  readonly pending?: PendingPayment | undefined;
  readonly reasonCode?: string;
  /** The id of its message; zeros unless a quorum still keeps the block. */
  readonly messageIdHash: Uint8Array;
}

/**
 * Quorum read of an executed payment that the institution sent or received: by its UETR, or without one by its second
 * reference. Returns undefined only if validators that have executed block `minHeight` agree that none has settled or
 * is pending.
 */
export async function readPayment(
  scope: LookupScope,
  side: "sent" | "received",
  { uetr, reference = "" }: PaymentIds,
  minHeight: number,
  from: SenderFilter = {},
): Promise<AgreedPayment | "no-quorum" | undefined> {
  const { institution, timeoutMs } = scope;
  let mayBeForgotten = false;
  const id = uetr === undefined ? { reference: uuidToBytes(reference) } : { uetr: uuidToBytes(uetr) };
  const method = side === "sent" ? "getPayment" : "getReceivedPayment";
  const ask = oncePerValidator((client) => client[method]({ institution, ...id, ...from }, { timeoutMs }));
  const executed = (answer: GetPaymentResponse): AgreedPayment | undefined => {
    if (answer.state !== State.SETTLED) return undefined;
    const { sender, height, reason, messageIdHash } = answer;
    return { sender: side === "sent" ? institution : sender, height: Number(height), reason, messageIdHash };
  };
  const waited = (answer: GetPaymentResponse): AgreedPayment | undefined => {
    if (answer.pending === undefined) return executed(answer);
    const { pending, reasonCode, state } = answer;
    // An outcome counts only once its block has settled.
    const { height, reason } = state === State.SETTLED ? answer : pending;
    return {
      sender: pending.sender,
      height: Number(height),
      reason,
      messageIdHash: pending.messageIdHash,
      pending,
      reasonCode,
    };
  };
  const denies = ({ state, reason, horizon, pending }: GetPaymentResponse) => {
    mayBeForgotten ||= (horizon?.forgottenUntil ?? 0) > 0;
    const mayBePaid =
      state === State.ORDERED || (state === State.SETTLED ? !isRejection(reason) : pending !== undefined);
    return !mayBePaid && horizon !== undefined && horizon.height >= minHeight ? true : undefined;
  };
  // Validators that have pruned the block know less. What only one of them adds could name another attempt.
  const pruned = (answer: GetPaymentResponse) => executed({ ...answer, messageIdHash: new Uint8Array(32) });
  const agreed =
    (await agreeOn(scope, ask, waited)) ?? (await agreeOn(scope, ask, executed)) ?? (await agreeOn(scope, ask, pruned));
  if (agreed === undefined && !(await agreeOn(scope, ask, denies))) return "no-quorum";
  // A second reference may be used again after the duplicate window, so only a UETR identifies an older payment.
  const archive = uetr === undefined ? undefined : archiveScope(scope);
  if (archive === undefined || (agreed && (side === "received" || agreed.messageIdHash.some(Boolean)))) return agreed;
  const archived = await readPayment(archive, side, { uetr }, 0, from);
  if (archived === "no-quorum") return agreed ?? (mayBeForgotten ? archived : undefined);
  return agreed && archived?.height !== agreed.height ? agreed : archived;
}
