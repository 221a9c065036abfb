/** Changes the priority of a waiting payment, or its place in its queue (docs/reference/pending-payments.md#queues). */

import { priorities } from "../../../codec/record-types.ts";
import type { PendingEntry, PendingTable } from "../../state/pending/table.ts";
import { receiptCode } from "../../state/receipt-codes.ts";

/** The codes that move a payment to the front or to the end of its priority, as in T2. */
export const moves = { front: "INCR", end: "DECR" } as const;

const queued = receiptCode("queued");
/** A payment that is scheduled or under review has a priority for the queue that it may join. */
const reasonsWithPriority = [queued, receiptCode("scheduled"), receiptCode("under-review")];

/** Returns whether a payment that is pending with this receipt code can take the change: a priority, or one of `moves`. */
export function mayReorder(reason: number, change: string): boolean {
  if (change === moves.front || change === moves.end) return reason === queued;
  return reasonsWithPriority.includes(reason) && priorities.some((each) => each === change);
}

/** Applies a change for which `mayReorder` holds. Its work is logarithmic in the queue's length. */
export function reorder(table: PendingTable, entry: PendingEntry, change: string): void {
  if (change === moves.front) table.reorder(entry, entry.priority, table.placeAtFront(entry.debtor));
  else if (change === moves.end) table.reorder(entry, entry.priority, table.placeAtEnd(entry.debtor));
  else table.reorder(entry, (priorities as readonly string[]).indexOf(change), entry.place);
}
