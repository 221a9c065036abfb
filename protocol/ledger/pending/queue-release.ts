/** Settles queued payments after a block's messages, in rounds whose work has a bound for any queues. */
import { maxBalance } from "../accounts/accounts.ts";
import { receiptCode } from "../payments/receipt-codes.ts";
import { type BlockContext, isSuspended, resolve, takeUpDue } from "./execution.ts";
import { selectQueued } from "./gridlock.ts";
import type { PendingEntry, PendingTable } from "./table.ts";

/** Payments and accounts that one round looks at. */
export const queueRoundLimits = { payments: 4_096, accounts: 1_024 } as const;
/** With more queued payments than this, a round runs once in `roundIntervalMs` of block time and not in every block. */
const fewPayments = 64;
const roundIntervalMs = 100;

/** Times are those of this block and the one before, ms. */
export function isRoundDue({ counts: { queued } }: PendingTable, time: number, previousTime: number): boolean {
  if (queued <= fewPayments) return queued > 0;
  return Math.floor(time / roundIntervalMs) !== Math.floor(previousTime / roundIntervalMs);
}

/**
 * Returns the payments of a round by account: all, if they fit. Otherwise accounts take turns and get equal shares. Half
 * of a share is the queue's head, and half moves through the rest, so that every payment that may overtake gets its turn.
 */
export function queueWindow(table: PendingTable, round: number): ReadonlyMap<number, readonly PendingEntry[]> {
  const { payments, accounts: perRound } = queueRoundLimits;
  const fits = table.counts.queued <= payments;
  const pages = fits ? 1 : Math.ceil(table.queueing.size / perRound);
  const accounts = table.queueing.take((round % pages) * perRound, fits ? payments : perRound);
  const half = fits ? payments : Math.floor(payments / accounts.length / 2);
  return new Map(
    accounts.map((account) => {
      const queue = table.queueOf(account)!;
      const head = queue.take(0, 2 * half);
      if (queue.size === head.length || head[half]?.urgent) return [account, head];
      const turn = Math.floor(round / pages) % Math.ceil((queue.size - half) / half);
      return [account, [...head.slice(0, half), ...queue.take(half * (1 + turn), half)]];
    }),
  );
}

/** `round`: the number of earlier rounds. */
export function releaseQueued(context: BlockContext, round: number): void {
  const { table, columns, time } = context.rules;
  const queues = new Map<number, readonly PendingEntry[]>();
  for (const [account, entries] of queueWindow(table, round)) {
    for (const entry of entries) {
      if (entry.deadline <= time) takeUpDue(context, entry);
      else if (isSuspended(context.rules, entry)) resolve(context, entry, receiptCode("suspended"));
    }
    queues.set(
      account,
      entries.filter((entry) => table.has(entry)),
    );
  }
  const selected = selectQueued(
    queues,
    (at) => BigInt(columns.balance[at]! - columns.held[at]!) + BigInt(columns.debitCap[at]!),
  );
  // Only the sums are sure to be safe integers, so the money does not move payment by payment.
  const balances = new Map<number, bigint>();
  const add = (at: number, amount: number) =>
    balances.set(at, (balances.get(at) ?? BigInt(columns.balance[at]!)) + BigInt(amount));
  for (const { debtor, creditor, amount } of selected) {
    add(debtor, -amount);
    add(creditor, amount);
  }
  const excess = selected.filter(({ creditor }) => balances.get(creditor)! > maxBalance);
  for (const entry of excess) resolve(context, entry, receiptCode("amount-too-large"));
  if (excess.length > 0) return;
  for (const [account, balance] of balances) columns.balance[account] = Number(balance);
  for (const entry of selected) resolve(context, entry, receiptCode("settled"));
}
