/** The steps of one payment, as far as they are still known. */

import { isPending, isRejection, receiptOf } from "../../protocol/ledger/state/receipt-codes.ts";
import { receiptAt } from "../chain/message-outcome.ts";
import type { AgreedPayment } from "../chain/payment-lookup.ts";
import type { Resolved } from "../chain/recent-blocks.ts";
import { formatTime } from "../iso20022/field-validation.ts";
import type { ExecutedMessage } from "../outcomes/message-content.ts";

/** The fields are described in `http/schemas.ts`. */
export interface TimelineStep {
  readonly event: string;
  readonly height?: number | undefined;
  readonly time?: string | undefined;
}

const stepOf = (code: number, height: number | bigint, time?: number | bigint): TimelineStep => ({
  event: isRejection(code) ? "rejected" : receiptOf(code)!.name,
  height: Number(height),
  time: time ? formatTime(Number(time)) : undefined,
});

/** Returns the steps of a message's payment. `end`: the block that ended it, if it was pending. */
export const timelineInMessage = (message: ExecutedMessage, index: number, end?: Resolved): readonly TimelineStep[] => [
  stepOf(receiptAt(message.outcome, index), message.height, message.time),
  ...(end ? [stepOf(end.code, end.height, end.time)] : []),
];

/** Returns the steps of a payment that was found by its ids. `time`: that of its last block, ms, if known. */
export const timelineOnLedger = (
  { pending, reason, height }: AgreedPayment,
  time?: number,
): readonly TimelineStep[] => [
  ...(pending ? [stepOf(pending.reason, pending.height, pending.time)] : []),
  ...(isPending(reason) ? [] : [stepOf(reason, height, time)]),
];
