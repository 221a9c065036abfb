/**
 * Proposals of the governance set (docs/decisions/governance.md). The chain collects approvals, which execute nothing.
 * Once they reach the threshold, every validator builds the decision from them: the transaction with all signatures.
 */

import { bytesToHex, hexToBytes, utf8ToBytes } from "@noble/hashes/utils.js";
import { hasSecondKey } from "../../codec/signature.ts";
import type { GovernanceTransaction } from "../../consensus/types.ts";
import type { ChainState } from "../chain-state.ts";
import { canonicalJson } from "../genesis.ts";
import {
  buildProposalTransaction,
  closesEpoch,
  type Decision,
  type Governance,
  type OpenProposal,
  type ProposalTransaction,
} from "./transaction.ts";

export const maxProposalLifetimeMs = 7 * 86_400_000;
/** Pools open no proposal that ends sooner. A key could otherwise reuse its room as fast as blocks come. */
export const minProposalLifetimeMs = 10 * 60_000;
/** Room of each key for the proposals that it has opened, so that no key can take another's. */
const maxOpenPerKey = 8;
const maxOpenBytesPerKey = 64 * 1024;
/** Open proposals that a hybrid key may have approved. Each adds 11 kB to the state that all operators read. */
export const maxHybridApprovals = 24;
/** Unexpired decisions that closed an epoch, and as many others. Only the threshold can fill either list. */
export const maxDecisions = 1_024;

type Proposals = Pick<Governance, "proposals" | "decisions">;

export const findOpen = ({ proposals }: Proposals, id: string) => proposals?.find((each) => each.id === id);
export const findDecision = ({ decisions }: Proposals, id: string) => decisions?.find((each) => each.id === id);

export const decidedReason = "the proposal was executed before";

/**
 * Returns why the proposal can be neither approved nor executed in a block of this time (ms); "" if it can.
 * `expiredUntil`: the time by which its expiry is judged.
 */
export function checkUndecided(
  governance: Proposals,
  { id, expiresAt, action }: ProposalTransaction,
  time: number,
  expiredUntil = time,
): string {
  if (findDecision(governance, id)) return decidedReason;
  if (expiresAt <= expiredUntil) return "the proposal has expired";
  if (expiresAt > time + maxProposalLifetimeMs) return "the proposal would be open for more than a week";
  const alike = governance.decisions?.filter(({ closedEpoch }) => closedEpoch === closesEpoch(action)) ?? [];
  return alike.length < maxDecisions ? "" : `${maxDecisions} executed proposals have not expired yet`;
}

/** Returns the transaction's approvals that the chain lacks. */
export function newApprovals(governance: Proposals, { id, approvals }: ProposalTransaction) {
  const known = findOpen(governance, id)?.approvals ?? [];
  return approvals.filter(({ key }) => !known.some((each) => each.key === key));
}

/** Records verified approvals, the first of which opens the proposal. Returns the reason if they are refused. */
export function recordApprovals(governance: Governance, transaction: ProposalTransaction): Governance | string {
  const { proposals = [] } = governance;
  const { id, action, expiresAt, nonce } = transaction;
  const approvals = newApprovals(governance, transaction).map(({ key, signature }) => ({
    key,
    signature: bytesToHex(signature),
  }));
  if (approvals.length === 0) return "the chain has these approvals";
  const approvedBy = (key: string) => proposals.filter((each) => each.approvals.some((one) => one.key === key)).length;
  if (approvals.some(({ key }) => hasSecondKey(key) && approvedBy(key) >= maxHybridApprovals))
    return `its key has approved ${maxHybridApprovals} proposals that are still open`;
  const open = findOpen(governance, id);
  if (open) {
    const approved = { ...open, approvals: [...open.approvals, ...approvals] };
    return { ...governance, proposals: proposals.with(proposals.indexOf(open), approved) };
  }
  const all = [...proposals, { id, action, expiresAt, nonce, approvals }];
  const own = all.filter((each) => each.approvals[0]?.key === approvals[0]?.key);
  if (own.length > maxOpenPerKey)
    return `its key has ${maxOpenPerKey} open proposals: another key has to open this one`;
  if (utf8ToBytes(canonicalJson(own.map((each) => each.action))).length > maxOpenBytesPerKey)
    return `its key's open proposals would exceed ${maxOpenBytesPerKey} bytes: another key has to open this one`;
  return { ...governance, proposals: all };
}

/** Closes an executed proposal, and drops the approvals of keys that it has removed. */
export function recordDecision(governance: Governance, decision: Decision): Governance {
  const { proposals = [], decisions = [], keys } = governance;
  const open = proposals
    .map((each) => ({ ...each, approvals: each.approvals.filter(({ key }) => keys.includes(key)) }))
    .filter(({ id, approvals }) => id !== decision.id && approvals.length > 0);
  return { ...governance, proposals: open, decisions: [...decisions, decision] };
}

/**
 * Forgets what has expired by the end of a block. Blocks are judged by the decisions that closed an epoch, so these
 * change only with an epoch's last block.
 */
export function dropExpiredProposals(
  state: ChainState,
  block: { readonly time: number; readonly closing: boolean },
): ChainState {
  const { proposals = [], decisions = [] } = state.governance;
  const isOpen = ({ expiresAt }: OpenProposal | Decision) => expiresAt > block.time;
  const isKept = (each: Decision) => isOpen(each) || (each.closedEpoch && !block.closing);
  if (proposals.every(isOpen) && decisions.every(isKept)) return state;
  return {
    ...state,
    governance: { ...state.governance, proposals: proposals.filter(isOpen), decisions: decisions.filter(isKept) },
  };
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
