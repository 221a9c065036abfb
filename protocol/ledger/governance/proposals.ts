/**
 * Proposals of the governance set (docs/decisions/governance.md). The chain collects approvals, which execute nothing.
 * Once they reach the threshold, every validator builds the decision from them: the transaction with all signatures.
 */

import { bytesToHex, hexToBytes, utf8ToBytes } from "@noble/hashes/utils.js";
import { hasSecondKey } from "../../codec/signature.ts";
import type { GovernanceTransaction } from "../../consensus/types.ts";
import { canonicalJson } from "../canonical-json.ts";
import type { ChainState } from "../state/chain-state.ts";
import { maxProposalLifetimeMs, remember, remembers } from "../state/governance/memory.ts";
import {
  type Decision,
  type Governance,
  governorsDigest,
  maxDecisions,
  type OpenProposal,
} from "../state/governance/state.ts";
import { buildProposalTransaction, type ProposalTransaction, shortId } from "../state/governance/transaction.ts";
import { isUrgentAction } from "../state/governance/urgency.ts";

/** Pools open no proposal that ends sooner. A key could otherwise reuse its room as fast as blocks come. */
export const minProposalLifetimeMs = 10 * 60_000;
/** Room of each key for the routine proposals that it has opened, and again for the urgent ones. */
const maxOpenPerKey = 8;
const maxOpenBytesPerKey = { routine: 64 * 1024, urgent: 32 * 1024 };
/** Open proposals that a hybrid key may have approved. Each adds 11 kB to the state that all operators read. */
export const maxHybridApprovals = { routine: 24, urgent: 8 };
type Proposals = Pick<Governance, "proposals" | "decisions" | "withdrawals">;

/** `id`: whole or short. */
export const findOpen = ({ proposals }: Proposals, id: string) =>
  proposals?.find((each) => shortId(each.id) === shortId(id));
export const findDecision = ({ decisions }: Proposals, id: string) => decisions?.find((each) => each.id === id);
export const isWithdrawn = ({ withdrawals = [] }: Proposals, id: string, key: string): boolean =>
  withdrawals.some((each) => each.key === key && each.id === shortId(id));

export const decidedReason = "the proposal was executed before";
export const lapsedReason = "the proposal ended when the governors changed";
const withdrawnReason = "an approval that it needs was withdrawn";

/** The ways in which a proposal ends before it expires. */
const endings = {
  executed: { log: "proposals", reason: decidedReason },
  cancelled: { log: "cancellations", reason: "the proposal was cancelled" },
  lapsed: { log: "proposals", reason: lapsedReason },
} as const;

/** Returns how the proposal has ended; "" if it has not. */
export function checkNotEnded(state: ChainState, id: string): string {
  for (const [ending, { log, reason }] of Object.entries(endings))
    if (remembers(state, log, `${ending} ${shortId(id)}`)) return reason;
  return "";
}

/** Times in ms. `expiredUntil`: the time by which the expiry is judged. */
function checkLifetime(expiresAt: number, time: number, expiredUntil = time): string {
  if (expiresAt <= expiredUntil) return "the proposal has expired";
  return expiresAt > time + maxProposalLifetimeMs ? "the proposal would be open for more than a week" : "";
}

/** Returns why the proposal can be neither approved nor executed in a block of this time (ms); "" if it can. */
export function checkUndecided(
  state: ChainState,
  { id, expiresAt }: Pick<OpenProposal, "id" | "expiresAt">,
  time: number,
): string {
  return checkNotEnded(state, id) || checkLifetime(expiresAt, time);
}

const standingApprovals = (governance: Proposals, { id, approvals }: ProposalTransaction) =>
  approvals.filter(({ key }) => !isWithdrawn(governance, id, key));

/** Returns a reason if withdrawals have left the transaction with too few signatures; otherwise "". */
export function checkNotWithdrawn(governance: Governance, transaction: ProposalTransaction): string {
  const needed = transaction.authority === "governance" ? governance.threshold : 1;
  const standing = standingApprovals(governance, transaction).length;
  return standing < Math.min(needed, transaction.approvals.length) ? withdrawnReason : "";
}

/** Returns the transaction's approvals that the chain lacks, and that were not withdrawn. */
export function newApprovals(governance: Proposals, transaction: ProposalTransaction) {
  const known = findOpen(governance, transaction.id)?.approvals ?? [];
  return standingApprovals(governance, transaction).filter(({ key }) => !known.some((each) => each.key === key));
}

/** Records verified approvals, the first of which opens the proposal. Returns the reason if they are refused. */
export function recordApprovals(governance: Governance, transaction: ProposalTransaction): Governance | string {
  const { proposals = [] } = governance;
  const { id, action, expiresAt, nonce, governors } = transaction;
  const approvals = newApprovals(governance, transaction).map(({ key, signature }) => ({
    key,
    signature: bytesToHex(signature),
  }));
  if (!approvals[0]) return "the chain has these approvals";
  const room = isUrgentAction(action) ? "urgent" : "routine";
  const alike = proposals.filter((each) => isUrgentAction(each.action) === isUrgentAction(action));
  const approvedBy = (key: string) => alike.filter((each) => each.approvals.some((one) => one.key === key)).length;
  if (approvals.some(({ key }) => hasSecondKey(key) && approvedBy(key) >= maxHybridApprovals[room]))
    return `its key has approved ${maxHybridApprovals[room]} proposals that are still open`;
  const open = proposals.find((each) => each.id === id);
  if (open) {
    const approved = { ...open, approvals: [...open.approvals, ...approvals] };
    return { ...governance, proposals: proposals.with(proposals.indexOf(open), approved) };
  }
  const opened = { id, action, expiresAt, nonce, ...(governors && { governors }), opener: approvals[0].key, approvals };
  const own = [...alike, opened].filter(({ opener }) => opener === opened.opener);
  if (own.length > maxOpenPerKey)
    return `its key has ${maxOpenPerKey} open proposals: another key has to open this one`;
  if (utf8ToBytes(canonicalJson(own.map((each) => each.action))).length > maxOpenBytesPerKey[room])
    return `its key's open proposals would exceed ${maxOpenBytesPerKey[room]} bytes: another key has to open this one`;
  return { ...governance, proposals: [...proposals, opened] };
}

function withDecision(state: ChainState, decision: Decision): ChainState {
  const { proposals = [], decisions = [] } = state.governance;
  const governance = {
    ...state.governance,
    proposals: proposals.filter(({ id }) => id !== decision.id),
    decisions: [...decisions, decision].slice(-maxDecisions),
  };
  return { ...state, governance };
}

const rememberEnding = (state: ChainState, id: string, ending: keyof typeof endings, time: number) =>
  remember(state, endings[ending].log, `${ending} ${shortId(id)}`, time);

/** Ends a proposal without executing it, whether it is open or not. `time`: the block's, ms. */
export function endProposal(state: ChainState, id: string, ending: "cancelled" | "lapsed", time: number): ChainState {
  const next = rememberEnding(state, id, ending, time);
  const open = findOpen(state.governance, id);
  if (!open) return next;
  return withDecision(next, { id: open.id, expiresAt: open.expiresAt, granted: false, reason: endings[ending].reason });
}

/**
 * Ends an executed proposal. If it has changed the governors of `before`, all open ones end too: they were approved
 * under other rules. `time`: the block's, ms.
 */
export function recordDecision(state: ChainState, before: Governance, decision: Decision, time: number): ChainState {
  const lapsed =
    governorsDigest(before) === governorsDigest(state.governance) ? [] : (state.governance.proposals ?? []);
  let next = rememberEnding(state, decision.id, "executed", time);
  for (const { id } of lapsed) if (id !== decision.id) next = endProposal(next, id, "lapsed", time);
  return withDecision(next, decision);
}

/**
 * Notes that a decision has closed an epoch, even if it was refused, so that no leader closes another with it. A
 * proposal that has not ended may still do so with other approvals than the withdrawn ones. `time`: the block's, ms.
 */
export function recordClosing(state: ChainState, { id, approvals }: ProposalTransaction, time: number): ChainState {
  if (checkNotEnded(state, id) !== "") return remember(state, "closings", id, time);
  return approvals
    .filter(({ key }) => isWithdrawn(state.governance, id, key))
    .reduce((next, { key }) => remember(next, "closings", `${id} ${key}`, time), state);
}

/**
 * Returns why a block of this time may not close its epoch with the decision; "" if it may. It reads only what is fixed
 * since `epochStart`: by the block's time, a decision that expired in the pools would make every leader's block invalid.
 */
export function checkMayClose(
  state: ChainState,
  { id, expiresAt, approvals }: ProposalTransaction,
  time: number,
  epochStart: number,
): string {
  if (remembers(state, "closings", id)) return decidedReason;
  const standing = approvals.filter(({ key }) => !remembers(state, "closings", `${id} ${key}`));
  return standing.length < state.governance.threshold ? withdrawnReason : checkLifetime(expiresAt, time, epochStart);
}

/** Forgets what has expired by the end of a block. */
export function dropExpiredProposals(state: ChainState, block: { readonly time: number }): ChainState {
  const { proposals = [], decisions = [], withdrawals } = state.governance;
  const isKept = ({ expiresAt }: { readonly expiresAt: number }) => expiresAt > block.time;
  if (proposals.every(isKept) && decisions.every(isKept) && (withdrawals ?? []).every(isKept)) return state;
  const kept = {
    proposals: proposals.filter(isKept),
    decisions: decisions.filter(isKept),
    withdrawals: withdrawals?.filter(isKept),
  };
  return { ...state, governance: { ...state.governance, ...kept } };
}

/** Returns whether the chain has enough approvals to execute the proposal. */
export const isDue = (governance: Governance, id: string): boolean =>
  (findOpen(governance, id)?.approvals.length ?? 0) >= governance.threshold;

/** Builds the decisions of the proposals that have reached the threshold. Equal states give equal bytes. */
export function dueDecisions({
  chainId,
  governance: { proposals = [], threshold },
}: ChainState): readonly GovernanceTransaction[] {
  return proposals
    .filter(({ approvals }) => approvals.length >= threshold)
    .map((proposal) => {
      const signers = proposal.approvals.map(({ key, signature }) => ({ key, sign: () => hexToBytes(signature) }));
      return buildProposalTransaction(chainId, "governance", proposal, signers);
    });
}
