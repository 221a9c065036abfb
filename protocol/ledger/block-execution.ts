/** Executes final blocks in order on accounts and chain state, and computes the state root after each. */

import { assert } from "../../lib/assert.ts";
import { type Decoded, decoded, refused } from "../codec/decode-result.ts";
import type { PaymentMessage } from "../codec/payment-message.ts";
import {
  type Block,
  type Digest,
  type EpochConfig,
  epoch,
  seatIndex,
  height as toHeight,
  zeroDigest,
} from "../consensus/types.ts";
import { notifyCrossings } from "./balance-notifications.ts";
import { extensionRules } from "./extension-rules.ts";
import { notifyFunded, notifyFunders, notifyGoverned } from "./funding-notifications.ts";
import { buildAccountFields } from "./governance/banks/accounts.ts";
import { applyDueChanges } from "./governance/banks/policy-changes.ts";
import { executeGovernance, type GovernanceContext, type LedgerCrypto } from "./governance/execution.ts";
import { dropExpiredLiabilities } from "./governance/membership/accountability.ts";
import { pruneFormerKeys, slashOffenders } from "./governance/membership/validator-set-changes.ts";
import { dropExpiredProposals } from "./governance/proposals.ts";
import { forfeitSlashedWeight } from "./governance/sites/changes.ts";
import { createGovernanceAdmission, type GovernanceAdmission } from "./governance-admission.ts";
import { checkCounts, checkInvariants } from "./invariants.ts";
import { adoptGovernors } from "./links/adoption.ts";
import type { CopyProgress } from "./links/directory.ts";
import { LinkExecution } from "./links/execution.ts";
import type { PacketVerdict } from "./links/judgement.ts";
import type { OutboxProof } from "./links/packet.ts";
import { nextBlockDue } from "./next-block.ts";
import { renewReservations } from "./payments/liquidity-orders.ts";
import { openPayments, type Payments } from "./payments/message-execution.ts";
import { closeDays, openDaysAt, retentionTimeOf } from "./payments/open-days.ts";
import { commitResolutions, followGovernance } from "./payments/pending/execution.ts";
import { isRoundDue } from "./payments/pending/queue-release.ts";
import { createShareQueries, type ShareQueries } from "./payments/share-queries.ts";
import type { CertifiedComponents } from "./proofs/chain-report-verification.ts";
import type { BalancesProof } from "./proofs/proven-balances.ts";
import type { DirectoryProof } from "./proofs/proven-directory.ts";
import type { Parties, PartiesProof, StateProof } from "./proofs/settlement-proof-codec.ts";
import { createRecentStates } from "./recent-states.ts";
import { type RuleBook, type Rules, ruleBook } from "./rules-by-version.ts";
import { decodeSnapshot, encodeSnapshot, type SnapshotContent } from "./snapshot-codec.ts";
import { type Accounts, createAccounts } from "./state/accounts/accounts.ts";
import { currencyOf } from "./state/accounts/currencies.ts";
import { type ChainState, changeCoverage, initialChainState, type ValidatorSet } from "./state/chain-state.ts";
import type { Genesis } from "./state/genesis.ts";
import { anchorHash } from "./state/genesis-parent-hash.ts";
import { LiquidityTable } from "./state/liquidity.ts";
import { advanceBeacon, mixReveal } from "./state/membership/leader-election-beacon.ts";
import { applyStandings, demotedIn, isDemotionDue, scoreTurn } from "./state/membership/leader-reputation.ts";
import { applyAttendance, isLeadChangeDue, preferredSeats, recordAttendance } from "./state/membership/region-roles.ts";
import { PendingTable } from "./state/pending/table.ts";
import { recordDeclaration, versionAt } from "./state/protocol-version.ts";
import { advanceRetention, nothingForgotten } from "./state/remembered-ids/duplicate-window.ts";
import { KeptIds } from "./state/remembered-ids/kept-ids.ts";
import { receiptsRootKind } from "./state/remembered-ids/kinds.ts";
import type { RememberedIds } from "./state/remembered-ids/store.ts";
import { followRetention } from "./state/shares/id-counts.ts";
import { type Closing, chainSources } from "./trees/chain-receipts.ts";
import { createHistory, type EraSource, type History, historyLeaf } from "./trees/receipt-history-tree.ts";
import { idsDigest, receiptLeaves, receiptsRoot } from "./trees/receipt-tree.ts";
import type { Position } from "./trees/state-root.ts";
import type { ExecutedBlock, Ledger } from "./types.ts";

/** The ledger's interface to drivers, services and proofs, in addition to executing. */
export interface SettlementLedger extends Ledger, GovernanceAdmission, ShareQueries {
  readonly state: ChainState;
  readonly accounts: Accounts;
  /** Changes while a block is executed. */
  readonly pending: PendingTable;
  readonly liquidity: Pick<LiquidityTable, "committed">;
  readonly keptIds: Pick<KeptIds, "find" | "countOf">;
  readonly history: History;
  /** The current epoch, which began with the chain's first block or after the newest executed closing block. */
  readonly epochConfig: EpochConfig;
  /**
   * Returns the path from a block's receipts to the root at a later, recent height; undefined if memory does not reach
   * that far.
   */
  stateProof(height: number, rootHeight: number, era?: EraSource): StateProof | undefined;
  /** Returns the owners of two accounts under the root at a recent height; undefined if memory no longer reaches it. */
  partiesProof(parties: Parties, rootHeight: number): PartiesProof | undefined;
  /** Returns the directory under the root at a recent height. `known`: the leaf of the one that the reader has. */
  directoryProof(rootHeight: number, known: Uint8Array): DirectoryProof | undefined;
  /** Returns the accounts under the root at a recent height. Undefined for heights before the first call: ask again. */
  balancesProof(rootHeight: number): BalancesProof | undefined;
  /** Returns a link's outbox under the root at a recent height. `copy`: the receiver's copy of the directory. */
  outboxProof(name: string, rootHeight: number, copy: CopyProgress): OutboxProof | undefined;
  /** Returns what the next block would make of a link's packet. */
  judgePacket(packet: PaymentMessage): PacketVerdict;
  /** Returns governance and coverage under the root at a recent height; undefined if memory no longer reaches it. */
  components(rootHeight: number): CertifiedComponents | undefined;
  /** Returns the state after a recent block; undefined if memory no longer reaches it. */
  stateAt(height: number): { readonly state: ChainState; readonly position: Position } | undefined;
  /** Rules that this release lacks and the chain has, or will have from this height on; undefined if none. */
  readonly unknownRules: { readonly version: number; readonly height: number } | undefined;
  /** No executed block above this height has a governance transaction. */
  readonly governanceHeight: number;
  /** Ids of blocks up to this height may be forgotten. A multiple of `eraBlocks`. */
  readonly forgotten: number;
  /** Time of the block at `forgotten`, ms; 0 if nothing is forgotten. */
  readonly forgottenUntil: number;
}

export interface LedgerOptions {
  readonly genesis: Genesis;
  readonly chainId: Digest;
  readonly ids: RememberedIds;
  readonly crypto: LedgerCrypto;
  /** Absent: the rules of this release. */
  readonly rules?: RuleBook | undefined;
}

export function createLedger(options: LedgerOptions): SettlementLedger {
  const { genesis, chainId } = options;
  const state = initialChainState(genesis, chainId);
  const accounts = genesis.accounts.map((account) => {
    const institution = genesis.institutions.findIndex(({ bic }) => bic === account.institution);
    return buildAccountFields(account, institution, currencyOf(account.currency)?.numeric ?? 0);
  });
  const { time } = genesis;
  const anchor = { hash: anchorHash(chainId), height: toHeight(0), time, rootHeight: toHeight(0), root: zeroDigest };
  const times = nothingForgotten;
  return openLedger(options, {
    state,
    accounts,
    pending: [],
    liquidity: [],
    keptIds: new Uint8Array(0),
    history: createHistory(),
    height: 0,
    time,
    times,
    anchor,
  });
}

/**
 * Restores a ledger from a snapshot's parts. Refused if they are no snapshot or do not have this root. The ids must be
 * of the same height.
 */
export function restoreLedger(
  options: LedgerOptions,
  parts: readonly Uint8Array[],
  root: Digest,
): Decoded<SettlementLedger> {
  const content = decodeSnapshot(parts);
  if (content.kind === "refused") return content;
  const ledger = openLedger(options, content.value);
  return ledger.executed.root === root
    ? decoded(ledger)
    : refused("snapshot: its root is not the one that was asked for");
}

/** Opens a ledger at the point of a snapshot. The ids must be of the same point. */
export function openLedger(
  { genesis: { chainName, restored }, chainId, ids, crypto, rules: book = ruleBook }: LedgerOptions,
  content: SnapshotContent,
): SettlementLedger {
  const { accounts, table } = openTables(content);
  const { history } = content;
  const liquidity = new LiquidityTable(accounts, content.liquidity);
  const keptIds = new KeptIds(content.keptIds);
  let { state, height, time, times, anchor, height: governanceHeight } = content;
  const links = new LinkExecution(accounts, table, { verifyCertificate: () => false, ...crypto });
  const { record, proveLink, ...recentProofs } = createRecentStates(history, accounts, table, keptIds, liquidity);
  const executedNow = () => recordExecuted(record, state, table, { height, time, times, anchor });
  let executed = executedNow();
  // The anchor contains the root of its own height, which cannot be part of that root.
  if (anchor.height === height) anchor = { ...anchor, root: executed.root };
  let config: EpochConfig = buildEpochConfig(state, anchor);

  let current: OpenBlock | undefined;

  function requireCurrent() {
    assert(current, "a block is being executed");
    return current;
  }

  function begin(next: Block): void {
    assert(!current, "a block ends before the next begins");
    assert(next.header.height === executed.height + 1, `block ${next.header.height} follows ${executed.height}`);
    const { header } = next;
    const rules = activateRules(header.height);
    // Only an executing ledger prunes ids, again after a restart. Others are opened to check a peer's state.
    const [forgotten] = times;
    if (forgotten.height > 0) ids.forget(forgotten.height);
    keptIds.prune(forgotten.time);
    const closed = closeDays(state, accounts, time, header);
    ({ state } = closed);
    renewReservations(liquidity, closed.closings);
    const restoredHeight = restored?.height ?? 0;
    const receive = (packet: PaymentMessage) => links.receive(state, packet, header.time);
    const books = { state, accounts, table, liquidity, ids, keptIds, forgotten };
    const payments = openPayments({ ...books, header, rules, restoredHeight, receive });
    current = { block: next, rules, payments, closings: closed.closings };
    rules.takeUpAllDue(payments.context);
  }

  /** Returns the rules in force at the height. Throws if this release lacks them: the root would be wrong. */
  function activateRules(at: number): Rules {
    const version = versionAt(state.governance.protocol, at);
    const rules = book.get(version);
    if (!rules) throw new Error(`the rules of protocol version ${version} are not known to this release`);
    if (version !== state.governance.protocol.version)
      state = { ...state, governance: { ...state.governance, protocol: { version } } };
    return rules;
  }

  function end(): ExecutedBlock {
    const { block, rules, payments, closings } = requireCurrent();
    const { header, body, hash } = block;
    const { resolutions, counters } = finishPayments(requireCurrent(), state, time);
    const paid = counters.settledPayments - state.settledPayments;
    const isRestored = restored !== undefined;
    const context = { chainId, chainName, isRestored, accounts, rules, crypto, header, before: state.set };
    const reputation = scoreTurn(state.reputation, config, header);
    const attendance = recordAttendance(state.attendance, config, header);
    const scored = { ...state, ...counters, reputation, ...(attendance && { attendance }) };
    const { governance, next } = governBlock(scored, body, context, table);
    const isBusy = payments.outcomes.length + resolutions.length > 0;
    const isGoverned = governance.length > 0 || next.institutions !== scored.institutions;
    const { state: swept, sweeps } = links.finish(next, header, { isBusy, isGoverned });
    state = swept;
    const governed = { state, accounts, transactions: body.governance, receipts: governance };
    const notifications = [
      ...notifyFunders(accounts, payments.context.requested ?? []),
      ...notifyFunded(
        accounts,
        resolutions,
        payments.outcomes.reduce((sum, { settled }) => sum + settled, 0),
      ),
      ...notifyGoverned(governed, paid),
      ...notifyCrossings(state, accounts, liquidity, header.time),
    ];
    const made = { resolutions, closings, sweeps, notifications };
    const sources = [...payments.sources, ...chainSources(made)];
    const receipts = receiptsRoot(receiptLeaves(sources, governance, header));
    history.append(historyLeaf(receipts, idsDigest(sources)));
    if (sources.length + governance.length > 0) addReceiptsRoot(ids, receipts, header.height);
    ({ height, time } = header);
    if (governance.length > 0) governanceHeight = height;
    ({ state, times } = retain(state, times, header));
    assert(history.count === height, "the history has one leaf for each block");
    checkInvariants(state, accounts);
    checkCounts(body.batches, payments.sources, payments.outcomes);
    if (header.closing) anchor = { hash, height: header.height, time, rootHeight: header.height, root: zeroDigest };
    executed = executedNow();
    if (header.closing) {
      anchor = { ...anchor, root: executed.root };
      config = buildEpochConfig(state, anchor);
    }
    current = undefined;
    return { ...executed, receiptsRoot: receipts, messages: payments.outcomes, ...made, governance };
  }

  return {
    ...createGovernanceAdmission({
      chainName,
      book,
      accounts,
      crypto,
      state: () => state,
      position: () => ({ height, time, epochStart: anchor.time }),
    }),
    ...createShareQueries(ids, () => ({ state, accounts, table, keptIds, time, forgotten: times[0] })),
    get executed() {
      return executed;
    },
    get state() {
      return state;
    },
    get epochConfig() {
      return config;
    },
    get unknownRules() {
      return findUnknownRules(state, book);
    },
    get governanceHeight() {
      return governanceHeight;
    },
    get forgotten() {
      return times[0].height;
    },
    get forgottenUntil() {
      return times[0].time;
    },
    accounts,
    pending: table,
    liquidity,
    keptIds,
    history,
    begin,
    apply: (batch, authentic) => requireCurrent().payments.apply(batch, authentic),
    end,
    nextEpoch(closing) {
      assert(config.anchor.hash === closing.hash, "an epoch follows the closing block executed last");
      return config;
    },
    ...recentProofs,
    outboxProof: (name, rootHeight, copy) => proveLink(name, rootHeight, copy, links.directory),
    judgePacket: (packet) => links.judge(state, packet, time),
    snapshot: () => {
      assert(!current, "a snapshot is taken between blocks");
      const fields = Array.from({ length: accounts.count }, (_, i) => accounts.fields(i));
      const storedAnchor = anchor.height === height ? { ...anchor, root: zeroDigest } : anchor;
      const orders = Array.from(liquidity.listAccounts(), (account) => liquidity.get(account));
      const tables = { accounts: fields, pending: table.entries(), liquidity: orders, keptIds: keptIds.encode() };
      return encodeSnapshot({ state, ...tables, history, height, time, times, anchor: storedAnchor });
    },
  };
}

/** Returns a snapshot's accounts and pending payments, with all holds in place. */
export function openTables(content: SnapshotContent) {
  const accounts = createAccounts(content.accounts);
  const table = new PendingTable(accounts, content.pending);
  extensionRules.followHolds(table, undefined, content.state);
  return { accounts, table };
}

function recordExecuted(
  record: (state: ChainState, position: Position) => Digest,
  state: ChainState,
  table: PendingTable,
  position: Position,
): Ledger["executed"] {
  const { height, time, anchor } = position;
  const blocks = height - anchor.height;
  const closesEpoch =
    isDemotionDue(state, blocks, time) || isLeadChangeDue(state, blocks) || extensionRules.closesEpoch(state);
  return {
    height: toHeight(height),
    root: record(state, position),
    coverage: state.coverage,
    dueAt: nextBlockDue(state, table, time),
    ...(closesEpoch && { closesEpoch }),
  };
}

/** The block being executed. */
interface OpenBlock {
  readonly block: Block;
  readonly rules: Rules;
  readonly payments: Payments;
  readonly closings: readonly Closing[];
}

/** Runs after the block's last message. `previousTime`: that of the block before, ms. */
function finishPayments(
  { block, rules, payments: { context, outcomes } }: OpenBlock,
  state: ChainState,
  previousTime: number,
) {
  let { queueRounds, settledPayments } = state;
  const { shares } = context.meter;
  if (isRoundDue(context.rules.table, shares, block.header.time, previousTime))
    rules.releaseQueued(context, shares, queueRounds++);
  const positions = outcomes.reduce((sum, { payments }) => sum + payments, 0);
  const resolutions = commitResolutions(context, positions);
  for (const { settled } of outcomes) settledPayments += settled;
  for (const { code } of resolutions) if (code === 0) settledPayments += 1;
  const isIdle = outcomes.length + resolutions.length === 0;
  const idCounts = isIdle ? state.idCounts : { ...state.idCounts, now: context.meter.finish() };
  return { resolutions, counters: { queueRounds, settledPayments, idCounts } };
}

const agesFrom = ({ calendars }: ChainState, time: number) => retentionTimeOf(openDaysAt(calendars, time), time);

/** Returns the retention marks after this block, and the state with the banks' counts of ids at them. */
function retain(state: ChainState, before: Position["times"], header: Block["header"]) {
  const times = advanceRetention(before, header, state, agesFrom(state, header.time));
  if (times === before) return { state, times };
  return { state: { ...state, idCounts: followRetention(state.idCounts, times, header.height) }, times };
}

/** Executes all of a block but its payments. */
function governBlock(first: ChainState, body: Block["body"], context: GovernanceContext, table: PendingTable) {
  const { header, before: set } = context;
  let state = extensionRules.beginBlock(first, context.accounts, table, header.time);
  const governance = body.governance.map((transaction) => {
    const executed = executeGovernance(state, transaction, context);
    followGovernance(table, state, executed.state, header.time);
    extensionRules.followHolds(table, state, executed.state);
    ({ state } = executed);
    return executed.receipt;
  });
  state = applyDueChanges(state, header.time);
  for (const change of body.coverage) state = { ...state, coverage: changeCoverage(state, change) ?? state.coverage };
  state = { ...state, beacon: mixReveal(state.beacon, header) };
  if (header.closing) state = adoptGovernors(closeEpoch(state, set, header), header.time);
  return { governance, next: dropExpiredProposals(withDeclaration(state, header, set), header) };
}

function findUnknownRules({ governance }: ChainState, book: RuleBook) {
  const { version, next } = governance.protocol;
  return [{ version, height: 0 }, ...(next ? [next] : [])].find((each) => !book.has(each.version));
}

function closeEpoch(state: ChainState, before: ValidatorSet, header: Block["header"]): ChainState {
  const beacon = advanceBeacon(state.beacon, header, state.set.parameters.minReveals);
  const next = pruneFormerKeys(slashOffenders(dropExpiredLiabilities(state.set, header.time), before, header));
  const scored = applyStandings({ ...state, set: { ...next, epoch: before.epoch + 1 } }, header.time);
  const attended = applyAttendance({ set: scored.set, attendance: state.attendance });
  return { ...state, ...scored, ...attended, beacon, governance: forfeitSlashedWeight(state, next) };
}

function addReceiptsRoot(ids: RememberedIds, root: Uint8Array, height: number): void {
  for (const half of [0, 1]) ids.add(receiptsRootKind, 0, root, 16 * half, height, half);
}

function withDeclaration(state: ChainState, header: Block["header"], before: ValidatorSet): ChainState {
  const protocol = recordDeclaration(state, header, before);
  return protocol === state.governance.protocol ? state : { ...state, governance: { ...state.governance, protocol } };
}

/** Largest set in which checking a quorum's ed25519 signatures one by one costs less than one sum of BLS signatures. */
export const maxPeerVoters = 16;

function buildEpochConfig(state: ChainState, anchor: EpochConfig["anchor"]): EpochConfig {
  const { members, faultModel, requiredRegions, parameters, offenders } = state.set;
  const convicted = members.flatMap(({ id }, seat) => (offenders.includes(id) ? [seatIndex(seat)] : []));
  const demotedIds = demotedIn(state.set);
  const demoted = members.flatMap(({ id }, seat) => (demotedIds.has(id) ? [seatIndex(seat)] : []));
  const preferred = preferredSeats(state.set).map((member) => seatIndex(members.indexOf(member)));
  const { current: beacon, drawn } = state.beacon;
  const peerVotes = members.length <= maxPeerVoters;
  return {
    chainId: state.chainId,
    epoch: epoch(state.set.epoch),
    members,
    faultModel,
    coverage: { requiredRegions },
    parameters,
    ...(convicted.length > 0 && { convicted }),
    ...(demoted.length > 0 && { demoted }),
    ...(preferred.length > 0 && { preferred }),
    ...(peerVotes && { peerVotes }),
    beacon,
    ...(drawn > 0 && { drawn }),
    anchor,
  };
}
