/**
 * Governance transactions on their way into blocks: their order, and which of them may end an epoch. The
 * ledger decides whether one is permitted; this file decides what depends on the blocks before it.
 */

import { interleaveRoundRobin } from "./fair-interleaving.ts";
import { addToPool, type PendingTransaction } from "./governance/pool.ts";
import {
  authorityOf,
  isByGovernors,
  isEvidence,
  isUrgent,
  laneOf,
  sameBytes,
} from "./governance/transaction-header.ts";
import { isSixteenth } from "./leader-election.ts";
import { lateViews } from "./parameters.ts";
import { type Draft, ignoreInput, roundOf, type State } from "./state.ts";
import type { Block, Digest, GovernanceTransaction } from "./types.ts";
import type { Round } from "./view-state.ts";

export function poolGovernance(draft: Draft, next: PendingTransaction): void {
  const { governance } = draft.state;
  const pool = addToPool(governance, next);
  if (pool === governance) return ignoreInput(draft, "governance-known");
  if (!pool) return ignoreInput(draft, "governance-pool-full");
  draft.state.governance = pool;
}

/** Drops transactions that are in a final block or that no block can grant any more. */
export function dropGovernance({ state }: Draft, done: readonly GovernanceTransaction[]): void {
  if (done.length > 0) state.governance = state.governance.filter(({ transaction }) => !contains(done, transaction));
}

function contains(transactions: readonly GovernanceTransaction[], { bytes }: GovernanceTransaction): boolean {
  return transactions.some((other) => sameBytes(other.bytes, bytes));
}

/**
 * Bytes of one lane's orders after which a leader adds no more within `lateViews` views. An order is any
 * transaction that leaves the epoch open. Only execution knows whether it is a repetition, so a leader could repeat it,
 * or sign any number with its own keys. Audit trails record each three times over.
 */
const orderQuotaBytes = 8 * 1024;

/**
 * Returns the transactions without those orders that exceed the quota of the current view's leader on this chain.
 * Blocks that this member no longer holds count as empty.
 */
export function withinOrderQuota(
  state: State,
  parent: Digest,
  governance: readonly GovernanceTransaction[],
): readonly GovernanceTransaction[] {
  if (governance.length === 0) return governance;
  const { leader } = roundOf(state, state.view);
  const usedBy = new Map<string, number>();
  const charge = ({ bytes, closesEpoch }: GovernanceTransaction): boolean => {
    if (closesEpoch || !authorityOf(bytes)) return true;
    const used = usedBy.get(laneOf(bytes)) ?? 0;
    usedBy.set(laneOf(bytes), used + bytes.length);
    return used < orderQuotaBytes;
  };
  let block = state.blocks.get(parent);
  for (; block && block.header.view > state.view - lateViews; block = state.blocks.get(block.header.parent))
    if (block.header.proposer === leader) block.body.governance.forEach(charge);
  return governance.filter(charge);
}

/** Returns whether a change or an order of governors waits for views to pass, so that a leader must not idle. */
export const areGovernorsWaiting = (state: State): boolean =>
  areChangesHeldBack(state) ||
  state.governance.some(({ transaction }) => !transaction.closesEpoch && isByGovernors(transaction.bytes));

/**
 * Limits per block. Governance transactions are rare and small, and these limits keep a block far below its maximum
 * size.
 */
const maxGovernance = 8;
const maxGovernanceBytes = 224 * 1024;

/**
 * Returns the pooled transactions that a leader puts into a block on this chain, as many as fit. Evidence comes first,
 * because the offender may have new keys in the next epoch; then what governors ask urgently; then their other
 * decisions; then requests, round robin by party. A transaction that closes the epoch is the block's last, because the
 * next validator set validates what follows.
 */
export function selectGovernance(
  state: State,
  parent: Digest,
  chain: readonly Block[],
): readonly GovernanceTransaction[] {
  if (state.governance.length === 0) return [];
  const ordered = chain.flatMap((block) => block.body.governance);
  let bytes = 0;
  const selected: GovernanceTransaction[] = [];
  const mayChange = !areChangesHeldBack(state);
  const waiting = sortByPriority(
    state.governance.filter(
      ({ transaction }) => !contains(ordered, transaction) && (mayChange || !isChange(transaction)),
    ),
  );
  for (const transaction of withinOrderQuota(state, parent, waiting)) {
    // One that is too large for the rest of this block does not hold up those behind it.
    if (bytes + transaction.bytes.length > maxGovernanceBytes) continue;
    bytes += transaction.bytes.length;
    selected.push(transaction);
    if (transaction.closesEpoch || selected.length === maxGovernance) break;
  }
  return selected;
}

const isChange = ({ bytes, closesEpoch }: GovernanceTransaction) => closesEpoch && !isEvidence(bytes);

/** Returns whether the view failed with a block that changes the epoch, or with one that this member refused. */
function hasFailedWithChange({ notarization, finalization, proposal, giveUp }: Round): boolean {
  if (notarization || finalization) return false;
  return proposal ? proposal.block.body.governance.some(isChange) : giveUp === "invalid-proposal";
}

/** Failed changes within `lateViews` views after which only one view in 16 carries a change. */
const maxFailedChanges = 3;

/**
 * Returns whether this view's leader leaves out pooled changes of the epoch. Members may disagree for days on whether
 * one leaves a live quorum, and each failed view doubles the timeout for which payments wait. Some views are never
 * affected, because a faulty leader can fail on purpose to put off its expulsion. With roles they must not be
 * the views of a preferred seat.
 */
function areChangesHeldBack({ config, governance, rounds, view }: State): boolean {
  if (isSixteenth(config, view) || !governance.some(({ transaction }) => isChange(transaction))) return false;
  const recent = [...rounds.values()].filter((round) => round.view < view && round.view >= view - lateViews);
  const failed = recent.filter(hasFailedWithChange);
  return failed.length >= maxFailedChanges || failed.some((round) => round.view === view - 1);
}

function rankOf({ transaction: { bytes, closesEpoch } }: PendingTransaction) {
  if (isEvidence(bytes)) return "evidence";
  if (authorityOf(bytes) !== "governance")
    return isUrgent(bytes) && isByGovernors(bytes) ? "urgent request" : "request";
  if (!isUrgent(bytes)) return "decision";
  return closesEpoch ? "urgent closing" : "urgent decision";
}

/** Returns the transactions in the order in which blocks take them. */
function sortByPriority(waiting: readonly PendingTransaction[]): readonly GovernanceTransaction[] {
  const ranked = Object.groupBy(waiting, rankOf);
  const of = (rank: keyof typeof ranked) =>
    interleaveRoundRobin(ranked[rank] ?? [], ({ chargedTo }) => chargedTo).map(({ transaction }) => transaction);
  const requests = of("request");
  const closing = requests.filter(({ closesEpoch }) => closesEpoch);
  const others = requests.filter(({ closesEpoch }) => !closesEpoch);
  return [
    ...of("evidence"),
    ...of("urgent decision"),
    // A stolen governance key must not fill the blocks that would revoke it.
    ...of("urgent request").slice(0, maxGovernance / 2),
    ...of("urgent closing"),
    ...of("decision"),
    // Banks leave room for a request that closes the epoch, which has to be the last.
    ...(closing.length > 0 ? others.slice(0, maxGovernance / 2) : others),
    ...closing,
  ];
}
