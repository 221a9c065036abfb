/**
 * Governance transactions that wait for a block. Each lane has its own capacity, so that a flood of requests cannot
 * crowd out evidence or the governance set's transactions, and nothing routine a revocation.
 */

import type { GovernanceTransaction } from "../types.ts";
import { laneOf, sameBytes } from "./transaction-header.ts";

export interface PendingTransaction {
  readonly transaction: GovernanceTransaction;
  /**
   * Whose quota it uses: the offender's BLS key for evidence, otherwise see `requesterOf` in the ledger.
   */
  readonly chargedTo: string;
}

/** Evidence is limited to one for each member instead. */
const maxPerLane = 64;

/**
 * Returns the pool with the transaction added: the same pool for a duplicate, undefined if it is full. A full pool
 * evicts a request of the largest requester for one that has fewer.
 */
export function addToPool(
  pool: readonly PendingTransaction[],
  next: PendingTransaction,
): readonly PendingTransaction[] | undefined {
  const lane = laneOf(next.transaction.bytes);
  const same = pool.filter(({ transaction }) => laneOf(transaction.bytes) === lane);
  // One proof against a member is enough, whatever else it signed.
  const isKnown = ({ transaction: { bytes }, chargedTo }: PendingTransaction) =>
    lane === "evidence" ? chargedTo === next.chargedTo : sameBytes(bytes, next.transaction.bytes);
  if (same.some(isKnown)) return pool;
  if (lane === "evidence" || same.length < maxPerLane) return [...pool, next];
  const last = pickRequestToEvict(same, next);
  return last && [...pool.filter((each) => each !== last), next];
}

/**
 * Returns the largest requester's newest request; undefined if that would leave it with fewer than the sender of
 * `next`.
 */
function pickRequestToEvict(waiting: readonly PendingTransaction[], next: PendingTransaction) {
  const counts = new Map<string, number>();
  for (const { chargedTo } of waiting) counts.set(chargedTo, (counts.get(chargedTo) ?? 0) + 1);
  const [fullest, maxCount] = [...counts].reduce((a, b) => (b[1] > a[1] ? b : a));
  if (maxCount <= (counts.get(next.chargedTo) ?? 0) + 1) return undefined;
  return waiting.findLast(({ chargedTo }) => chargedTo === fullest);
}
