/**
 * Governance transactions on their way into blocks: their order, and which of them may end an epoch. The
 * ledger decides whether one is permitted; this file decides what depends on the blocks before it.
 */

import { interleaveRoundRobin } from "./fair-interleaving.ts";
import { addToPool, kindOf, type PendingTransaction } from "./governance-pool.ts";
import { isOrder, sameBytes, sequenceOf } from "./governance-transaction-header.ts";
import { lateViews } from "./parameters.ts";
import { type Draft, ignoreInput, newestExecuted, roundOf, type State } from "./state.ts";
import type { Block, Digest, GovernanceTransaction } from "./types.ts";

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
 * Returns the number that the governance set's next transaction must carry after the chain to `tip`: that of the newest
 * executed state, advanced by the blocks since. The result is the same however far a member has executed. Undefined if
 * execution is so far behind that blocks in between are no longer held.
 */
function sequenceAfter(state: State, tip: Digest): number | undefined {
  const executed = newestExecuted(state);
  if (!executed) return undefined;
  const since: Block[] = [];
  const { finalized, config } = state;
  for (let hash = tip; hash !== config.anchor.hash; ) {
    if (hash === finalized.hash && finalized.height <= executed.height) break;
    const block = state.blocks.get(hash);
    if (!block) return undefined;
    if (block.header.height <= executed.height) break;
    since.push(block);
    hash = block.header.parent;
  }
  return since
    .reverse()
    .flatMap((block) => block.body.governance)
    .reduce((next, { bytes }) => (sequenceOf(bytes) === next ? next + 1 : next), executed.sequence);
}

/**
 * Returns whether every numbered transaction is in sequence; undefined if not known yet. Execution refuses one that is
 * not, and a leader could repeat it in each of its blocks: to fill audit trails, or to close epochs for nothing.
 */
export function isInSequence(
  state: State,
  parent: Digest,
  governance: readonly GovernanceTransaction[],
): boolean | undefined {
  if (!governance.some(({ bytes }) => sequenceOf(bytes) !== undefined)) return true;
  let next = sequenceAfter(state, parent);
  if (next === undefined) return undefined;
  for (const { bytes } of governance) {
    const sequence = sequenceOf(bytes);
    if (sequence === next) next += 1;
    else if (sequence !== undefined) return false;
  }
  return true;
}

/**
 * Bytes of institutions' orders after which a leader adds no more within `lateViews` views. Orders have no numbers, so
 * a leader could repeat them, or sign any number with its own bank's key. Audit trails record each three times over.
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
  if (!governance.some(({ bytes }) => isOrder(bytes))) return governance;
  const { leader } = roundOf(state, state.view);
  let used = 0;
  let block = state.blocks.get(parent);
  for (; block && block.header.view > state.view - lateViews; block = state.blocks.get(block.header.parent))
    for (const { bytes } of block.body.governance)
      if (block.header.proposer === leader && isOrder(bytes)) used += bytes.length;
  return governance.filter(({ bytes }) => {
    if (!isOrder(bytes)) return true;
    const fits = used < orderQuotaBytes;
    used += bytes.length;
    return fits;
  });
}

/**
 * Limits per block. Governance transactions are rare and small, and these limits keep a block far below its maximum
 * size.
 */
const maxGovernance = 8;
const maxGovernanceBytes = 128 * 1024;

/**
 * Returns the pooled transactions that a leader puts into a block on this chain, as many as fit. Evidence comes first,
 * because the offender may have new keys in the next epoch; then the governance set's in sequence; then requests, round
 * robin by party. A transaction that closes the epoch is the block's last, because the next validator set validates
 * what follows.
 */
export function selectGovernance(
  state: State,
  parent: Digest,
  chain: readonly Block[],
): readonly GovernanceTransaction[] {
  if (state.governance.length === 0) return [];
  const ordered = chain.flatMap((block) => block.body.governance);
  let next = sequenceAfter(state, parent);
  let bytes = 0;
  const selected: GovernanceTransaction[] = [];
  const waiting = sortByPriority(state.governance.filter(({ transaction }) => !contains(ordered, transaction)));
  for (const transaction of withinOrderQuota(state, parent, waiting)) {
    const sequence = sequenceOf(transaction.bytes);
    if (sequence !== undefined && sequence !== next) continue;
    // One that is too large for the rest of this block does not hold up those behind it.
    if (bytes + transaction.bytes.length > maxGovernanceBytes) continue;
    bytes += transaction.bytes.length;
    selected.push(transaction);
    if (transaction.closesEpoch || selected.length === maxGovernance) break;
    if (next !== undefined && sequence !== undefined) next += 1;
  }
  return selected;
}

/** Returns the transactions in the order in which blocks take them. */
function sortByPriority(waiting: readonly PendingTransaction[]): readonly GovernanceTransaction[] {
  const of = (kind: ReturnType<typeof kindOf>) => waiting.filter((each) => kindOf(each) === kind);
  const numbered = of("numbered").map(({ transaction }) => transaction);
  const number = ({ bytes }: GovernanceTransaction) => sequenceOf(bytes) ?? 0;
  const requests = interleaveRoundRobin(of("request"), ({ chargedTo }) => chargedTo).map(
    ({ transaction }) => transaction,
  );
  const closing = requests.filter(({ closesEpoch }) => closesEpoch);
  const others = requests.filter(({ closesEpoch }) => !closesEpoch);
  return [
    ...of("evidence").map(({ transaction }) => transaction),
    ...numbered.sort((a, b) => number(a) - number(b)),
    // Banks leave room for a request that closes the epoch, which has to be the last.
    ...(closing.length > 0 ? others.slice(0, maxGovernance / 2) : others),
    ...closing,
  ];
}
