/**
 * Settles queued payments after a block's messages, in rounds. A round examines every queue as deep as its bank's share
 * allows, so what it finds in some queues never depends on the others. Larger rounds are rarer.
 */
import { maxBlockPayments } from "../../../consensus/block-tree.ts";
import { type AccountColumns, maxBalance } from "../../state/accounts/accounts.ts";
import type { SortedList } from "../../state/pending/sorted-list.ts";
import type { PendingEntry, PendingTable } from "../../state/pending/table.ts";
import { receiptCode } from "../../state/receipt-codes.ts";
import type { Share } from "../../state/shares/allocation.ts";
import { hasReservation, keptAfterEach, purposeOfPriority, reservesOf, useReservation } from "../reservations.ts";
import { type BlockContext, checkPending, maxDuePerBlock, resolve, takeUpDue } from "./execution.ts";
import { type Kept, type Queues, selectAtMost } from "./gridlock.ts";

/** With more queued payments than this, rounds follow block time and do not run in every block. */
const fewPayments = 64;
/** Rounds examine at most so many payments in so much block time, on average. */
export const roundPace = { payments: 8_192, ms: 100 } as const;
/** Payments that one round settles, and that it rejects because they can no longer settle. */
const maxPerRound = { settled: 32_768, rejected: 2_048 } as const;
/** Bounds a block's outcome. It leaves a round some room even after a block full of decisions. */
const maxResolutions = maxBlockPayments + maxDuePerBlock.holds + maxDuePerBlock.waiting + 2 * maxPerRound.rejected;

/** By the institution's index. */
type Shares = readonly Pick<Share, "gridlock">[];

function listQueues(table: PendingTable, shares: Shares) {
  return table.queueing.take(0, table.queueing.size).map((account) => {
    const queue = table.queueOf(account)!;
    return { account, queue, depth: Math.min(queue.size, shares[queue.first!.sender]!.gridlock) };
  });
}

/** Times are those of this block and the one before, ms. */
export function isRoundDue(table: PendingTable, shares: Shares, time: number, previousTime: number): boolean {
  const { queued } = table.counts;
  if (queued <= fewPayments) return queued > 0;
  const begins = (intervalMs: number) => Math.floor(time / intervalMs) !== Math.floor(previousTime / intervalMs);
  if (!begins(roundPace.ms)) return false;
  const work = listQueues(table, shares).reduce((sum, { depth }) => sum + depth, 0);
  // Each interval is a multiple of the shorter ones, so that no bank can put rounds off by varying its queue.
  let slowdown = 1;
  while (work > slowdown * roundPace.payments) slowdown *= 2;
  return begins(slowdown * roundPace.ms);
}

/**
 * Returns the head of the queue. In every other round, half of `depth` moves through the rest of a longer queue instead,
 * so that each payment that may overtake gets its turn.
 */
function windowOf(queue: SortedList<PendingEntry>, depth: number, round: number): readonly PendingEntry[] {
  const head = queue.take(0, depth);
  const half = Math.floor(depth / 2);
  if (queue.size === depth || round % 2 === 0 || head[half]!.priority > 0) return head;
  const turn = Math.floor(round / 2) % Math.ceil((queue.size - depth) / half);
  return [...head.slice(0, half), ...queue.take(depth + half * turn, half)];
}

/** Returns the payments of a round by account. */
export const queueWindow = (table: PendingTable, shares: Shares, round: number) =>
  new Map(listQueues(table, shares).map(({ account, queue, depth }) => [account, windowOf(queue, depth, round)]));

/** Returns the round's payments that may still settle, and rejects the first of the others. */
function takeCandidates(context: BlockContext, shares: Shares, round: number) {
  const { table, time } = context.rules;
  const queues = queueWindow(table, shares, round);
  const lapsed: PendingEntry[] = [];
  for (const [account, entries] of queues) {
    const candidates: PendingEntry[] = [];
    for (const entry of entries)
      (entry.deadline <= time || checkPending(context.rules, entry) !== 0 ? lapsed : candidates).push(entry);
    queues.set(account, candidates);
  }
  for (const entry of lapsed.slice(0, maxPerRound.rejected)) {
    if (entry.deadline <= time) takeUpDue(context, entry);
    else resolve(context, entry, checkPending(context.rules, entry));
  }
  return queues;
}

function keptForReservations(columns: AccountColumns, queues: Queues<PendingEntry>): Kept<PendingEntry> {
  const kept = new Map<PendingEntry, bigint>();
  for (const [account, queue] of queues) {
    if (!hasReservation(columns, account)) continue;
    for (const [i, amount] of keptAfterEach(reservesOf(columns, account), queue).entries()) kept.set(queue[i]!, amount);
  }
  return (entry) => kept.get(entry) ?? 0n;
}

/** `round`: the number of earlier rounds. */
export function releaseQueued(context: BlockContext, shares: Shares, round: number): void {
  const { columns } = context.rules;
  const queues = takeCandidates(context, shares, round);
  const available = (at: number) => BigInt(columns.balance[at]! - columns.held[at]!) + BigInt(columns.debitCap[at]!);
  const limit = Math.min(maxPerRound.settled, maxResolutions - context.ended.length);
  const selected = selectAtMost(limit, queues, available, round, keptForReservations(columns, queues));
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
  for (const entry of selected) {
    useReservation(columns, entry.debtor, entry.amount, purposeOfPriority(entry.priority));
    resolve(context, entry, receiptCode("settled"));
  }
}
