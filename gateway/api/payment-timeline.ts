/** The steps of one payment, as far as they are still known. */
import { isPending, isRejection, receiptOf } from "../../protocol/ledger/state/receipt-codes.ts";
import { receiptAt } from "../chain/message-outcome.ts";
import type { AgreedPayment } from "../chain/payment-lookup.ts";
import type { PendingState } from "../chain/pending-lookup.ts";
import { formatTime } from "../iso20022/field-validation.ts";
import type { RebuiltFile } from "../outcomes/rebuild-file-from-chain.ts";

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

/** Returns the steps of a file's payment. `later`: its state in the ledger, if it was pending. */
export function timelineInFile(
  { record, parts }: Pick<RebuiltFile, "record" | "parts">,
  at: number,
  later?: PendingState,
) {
  // Only the gateway that got the file knows when it came.
  const steps: TimelineStep[] =
    record.receivedAfter === undefined ? [] : [{ event: "received", time: formatTime(record.received) }];
  let position = at;
  let part = 0;
  while (position >= (record.messages[part]?.count ?? Number.POSITIVE_INFINITY))
    position -= record.messages[part++]!.count;
  const state = parts[part];
  if (state?.kind === "refused" || state?.kind === "expired") steps.push({ event: "rejected" });
  else if (state?.kind === "settled")
    steps.push(
      stepOf(receiptAt(state, position), state.height, later?.payment?.time ?? (state.adopted ? 0 : state.time)),
    );
  if (later?.kind === "resolved") steps.push(stepOf(later.code, later.height, later.time));
  return steps;
}

/** Returns the steps of a payment that was found by its ids. `time`: that of its last block, ms, if known. */
export const timelineOnLedger = (
  { pending, reason, height }: AgreedPayment,
  time?: number,
): readonly TimelineStep[] => [
  ...(pending ? [stepOf(pending.reason, pending.height, pending.time)] : []),
  ...(isPending(reason) ? [] : [stepOf(reason, height, time)]),
];
