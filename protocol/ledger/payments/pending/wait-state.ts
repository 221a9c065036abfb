/** Says where a waiting payment stands, and what keeps a queued one from settling. No rule depends on this. */

import { type PendingPayment, readPending } from "../../../codec/pending-payment.ts";
import { type Priority, priorities } from "../../../codec/record-types.ts";
import type { AccountColumns } from "../../state/accounts/accounts.ts";
import type { PendingEntry, PendingTable } from "../../state/pending/table.ts";
import { receiptCode } from "../../state/receipt-codes.ts";
import { keptAfterEach, reservesOf } from "../reservations.ts";

const queued = receiptCode("queued");

/** This changes while the payment waits, and only its sender may know it. */
export interface WaitState {
  readonly priority: Priority;
  /** From 1 for the head of its account's queue; 0 unless it is queued. */
  readonly rank: number;
  /** What its account lacks for this payment alone, beside the reservations that it may not use; minor units. */
  readonly missing: bigint;
  /** True if nothing would be missing without those reservations. */
  readonly isReserved: boolean;
  /** The head of its queue, if it may not overtake that. */
  readonly blocker?: PendingPayment | undefined;
}

export function waitStateOf(table: PendingTable, columns: AccountColumns, entry: PendingEntry): WaitState {
  const { debtor, amount } = entry;
  const priority = priorities[entry.priority]!;
  if (entry.reason !== queued || !table.has(entry)) return { priority, rank: 0, missing: 0n, isReserved: false };
  const queue = table.queueOf(debtor)!;
  const head = queue.first!;
  const reserves = reservesOf(columns, debtor);
  const missing = BigInt(amount) + keptAfterEach(reserves, [entry])[0]! - BigInt(reserves.funds);
  return {
    priority,
    rank: queue.rank(entry) + 1,
    missing: missing > 0n ? missing : 0n,
    isReserved: missing > 0n && amount <= reserves.funds,
    blocker: head !== entry && head.priority > 0 ? readPending(head.bytes) : undefined,
  };
}
