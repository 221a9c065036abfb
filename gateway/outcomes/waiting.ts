/** Says what a pending payment waits for, in fields and in a sentence (docs/integration/queue.md). */

import { toHex } from "../../protocol/codec/binary-reader-writer.ts";
import { readRecord } from "../../protocol/codec/payment-message.ts";
import type { Priority } from "../../protocol/codec/record-types.ts";
import { currencyByNumber } from "../../protocol/ledger/state/accounts/currencies.ts";
import { type ReceiptName, receiptOf } from "../../protocol/ledger/state/receipt-codes.ts";
import type { PendingPayment, WaitState } from "../../protocol/proto/validator/v1/validator_pb.js";
import { formatTime } from "../iso20022/field-validation.ts";
import { formatMinorUnits } from "../iso20022/money.ts";
import { shownIdsOf } from "../iso20022/shown-ids.ts";
import type { Waiting } from "../iso20022/writers/pacs002-status.ts";

const IN_QUEUE: Waiting = { waitsFor: "queue", text: "waits in the queue of its account" };

const BY_RECEIPT: Partial<Record<ReceiptName, Waiting>> = {
  held: { waitsFor: "decision", text: "waits for the decision of the creditor's bank" },
  scheduled: { waitsFor: "date", text: "waits for its date or time" },
  "under-review": { waitsFor: "review", text: "waits for review" },
  "awaits-funder": { waitsFor: "funder", text: "waits for the confirmation of its funder" },
};

/** Returns what the receipt code of a pending payment says by itself. It cannot say why a payment is queued. */
export const waitingByReceipt = (code: number): Waiting => BY_RECEIPT[receiptOf(code)!.name as ReceiptName] ?? IN_QUEUE;

/** `waitState`: absent for another bank's payment, and while validators do not agree on it. */
export function describeWaiting(payment: PendingPayment, waitState: WaitState | undefined): Waiting {
  const byReceipt = waitingByReceipt(payment.reason);
  const deadline = formatTime(Number(payment.deadline));
  const priority = (waitState?.priority || undefined) as Priority | undefined;
  if (!waitState || byReceipt !== IN_QUEUE) return { ...byReceipt, deadline, priority };
  const { code = "XXX", digits = 0 } = currencyByNumber(readRecord(payment.record, 0).currency) ?? {};
  const missing = waitState.missing > 0n ? formatMinorUnits(waitState.missing, digits) : undefined;
  const details = { deadline, priority, place: waitState.rank || undefined, missing };
  if (waitState.blocker) {
    const record = readRecord(waitState.blocker.record, 0);
    const blockedBy = {
      pendingId: toHex(waitState.blocker.id),
      ...shownIdsOf(record),
      amount: formatMinorUnits(BigInt(record.amount), digits),
      priority: waitState.blockerPriority as Priority,
    };
    const name = blockedBy.uetr ?? blockedBy.paymentId;
    const text = `waits behind the ${blockedBy.priority} payment ${name} of ${blockedBy.amount} ${code}`;
    return { waitsFor: "payment", text, ...details, blockedBy };
  }
  // A payment that nothing holds up settles in one of the next rounds.
  if (missing === undefined) return { ...IN_QUEUE, ...details };
  if (waitState.isReserved)
    return {
      waitsFor: "reservation",
      text: `waits because funds are reserved: ${missing} ${code} are missing`,
      ...details,
    };
  return { waitsFor: "funds", text: `waits for funds: ${missing} ${code} are missing`, ...details };
}
