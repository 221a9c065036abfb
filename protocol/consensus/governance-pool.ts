/**
 * The governance transactions that wait for a block. Each kind has places of its own, so that nobody keeps out evidence
 * against himself, nor what the governance set decides, by asking for a lot.
 */
import { isEvidence, sameBytes, sequenceOf } from "./transaction-head.ts";
import type { GovernanceTransaction } from "./types.ts";

export interface WaitingTransaction {
  readonly transaction: GovernanceTransaction;
  /**
   * Whose places it takes: the offender's BLS key for evidence, "" for the governance set, otherwise the public key or
   * the BIC of whoever asks.
   */
  readonly chargedTo: string;
}

/** `request`: of a seat's owner or delegate, an operator or an institution. Each can create any number of them. */
type Kind = "evidence" | "numbered" | "request";

/** Most transactions that wait, of the governance set and of those who request. Evidence: one for each member. */
const mostOfKind = 64;

export function kindOf({ transaction: { bytes } }: WaitingTransaction): Kind {
  return isEvidence(bytes) ? "evidence" : sequenceOf(bytes) === undefined ? "request" : "numbered";
}

/**
 * Returns the pool with one more transaction: the same pool if it adds nothing, undefined if there is no place. In a
 * full pool the governance set's highest number makes room for a lower one, and whoever has the most requests for those
 * who have fewer.
 */
export function pooled(
  pool: readonly WaitingTransaction[],
  next: WaitingTransaction,
): readonly WaitingTransaction[] | undefined {
  const kind = kindOf(next);
  const same = pool.filter((each) => kindOf(each) === kind);
  // One proof against a member is enough, whatever else it signed.
  const isKnown = ({ transaction: { bytes }, chargedTo }: WaitingTransaction) =>
    kind === "evidence" ? chargedTo === next.chargedTo : sameBytes(bytes, next.transaction.bytes);
  if (same.some(isKnown)) return pool;
  if (kind === "evidence" || same.length < mostOfKind) return [...pool, next];
  const last = kind === "numbered" ? furthest(same, next) : newestOfMost(same, next);
  return last && [...pool.filter((each) => each !== last), next];
}

const numberOf = ({ transaction }: WaitingTransaction) => sequenceOf(transaction.bytes) ?? 0;

/** Returns the transaction with the highest number; undefined if that of `next` is as high. */
function furthest(waiting: readonly WaitingTransaction[], next: WaitingTransaction): WaitingTransaction | undefined {
  const last = waiting.reduce((a, b) => (numberOf(b) > numberOf(a) ? b : a));
  return numberOf(last) > numberOf(next) ? last : undefined;
}

/** Returns the newest request of whoever has the most; undefined if that would leave it fewer than `next` gives. */
function newestOfMost(waiting: readonly WaitingTransaction[], next: WaitingTransaction) {
  const counts = new Map<string, number>();
  for (const { chargedTo } of waiting) counts.set(chargedTo, (counts.get(chargedTo) ?? 0) + 1);
  const [fullest, most] = [...counts].reduce((a, b) => (b[1] > a[1] ? b : a));
  if (most <= (counts.get(next.chargedTo) ?? 0) + 1) return undefined;
  return waiting.findLast(({ chargedTo }) => chargedTo === fullest);
}
