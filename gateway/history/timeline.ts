/** The steps of one payment, as far as they are still known. */

import { isPending, isRejection, receiptCode, receiptOf } from "../../protocol/ledger/state/receipt-codes.ts";
import { asksReceiver, receiptAt } from "../chain/message-outcome.ts";
import type { AgreedPayment } from "../chain/payment-lookup.ts";
import type { Resolved } from "../chain/recent-blocks.ts";
import { formatTime } from "../iso20022/field-validation.ts";
import type { ExecutedMessage } from "../outcomes/message-content.ts";
import type { Outcome } from "../outcomes/status-report-builder.ts";

/** The fields are described in `http/schemas.ts`. */
export interface TimelineStep {
  readonly event: string;
  readonly height?: number | undefined;
  readonly time?: string | undefined;
  readonly code?: string | undefined;
}

interface Place {
  readonly height: number | bigint;
  /** ms since the Unix epoch. */
  readonly time?: number | bigint | undefined;
}

const stepAt = (event: string, { height, time }: Place, code?: string): TimelineStep => ({
  event,
  height: Number(height) || undefined,
  time: time ? formatTime(Number(time)) : undefined,
  code,
});

const CANCELLED = receiptCode("cancelled");

/** Returns the steps of receipts, oldest first. The block of the first has received the payment. */
function stepsOf(
  receipts: readonly (Place & { readonly code: number })[],
  { status, reason }: Outcome,
): readonly TimelineStep[] {
  const steps = receipts.map(({ code, ...place }) => {
    if (!isRejection(code)) return stepAt(receiptOf(code)!.name, place);
    // A recall that has cancelled its payment is delivered to nobody, so its receipt is a refusal.
    if (status === "CNCL") return stepAt("cancelled", place);
    return stepAt(code === CANCELLED ? "cancelled" : "rejected", place, reason?.code);
  });
  return [stepAt("received", receipts[0]!), ...steps];
}

/** Returns the steps of a message's payment. `end`: the block that ended it, if it was pending. */
export function timelineInMessage(message: ExecutedMessage, index: number, outcome: Outcome, end?: Resolved) {
  const first = { code: receiptAt(message.outcome, index), height: message.height, time: message.time };
  return stepsOf(end ? [first, end] : [first], outcome);
}

/**
 * Returns the steps of a payment that was found by its ids. `time`: that of its last block, ms, if known. A queue shows
 * that its bank is short of funds, so the receiver sees no wait but that for its own decision.
 */
export function timelineOnLedger(agreed: AgreedPayment, isSent: boolean, outcome: Outcome, time?: number) {
  const { pending, reason: code, height } = agreed;
  const isShown = pending !== undefined && (isSent || asksReceiver(pending.reason));
  const waited = isShown ? [{ code: pending.reason, height: pending.height, time: pending.time }] : [];
  return stepsOf(isShown && isPending(code) ? waited : [...waited, { code, height, time }], outcome);
}

/** Returns the steps of a netted payment. `received`: when the writer took its file, ms; absent for its creditor. */
export function timelineInBooks(
  last: Place,
  { status, reason }: Outcome,
  received = last.time,
): readonly TimelineStep[] {
  const end =
    status === "ACSC" ? [stepAt("settled", last)] : status === "RJCT" ? [stepAt("rejected", last, reason?.code)] : [];
  return [stepAt("received", { height: 0, time: received }), ...end];
}
