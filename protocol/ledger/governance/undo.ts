/**
 * Taking proposals back. A signature is public and never becomes invalid, so the chain remembers what was withdrawn or
 * cancelled, also for a proposal that it has not seen yet.
 */
import type { ChainState } from "../state/chain-state.ts";
import type { ActionOf } from "../state/governance/action.ts";
import { maxProposalLifetimeMs } from "../state/governance/memory.ts";
import { shortId } from "../state/governance/transaction.ts";
import { type ActionResult, grant, refuse } from "./action-result.ts";
import { checkNotEnded, checkUndecided, endProposal, findOpen, isWithdrawn } from "./proposals.ts";

/** Within a week. One key alone adds them to the state that all operators read. */
export const maxWithdrawalsPerKey = 128;

/** Ends a key's approval for good. A proposal without any approval is no longer open. `time`: the block's, ms. */
export function withdrawApproval(state: ChainState, action: ActionOf<"withdraw-approval">, time: number): ActionResult {
  const { governance } = state;
  const { proposals = [], withdrawals = [] } = governance;
  const { key, expiresAt } = action;
  const id = shortId(action.proposal);
  if (isWithdrawn(governance, id, key)) return refuse("the approval was withdrawn before");
  const ended = checkUndecided(state, { id, expiresAt }, time);
  if (ended !== "") return refuse(ended);
  if (withdrawals.filter((each) => each.key === key).length >= maxWithdrawalsPerKey)
    return refuse(`its key has withdrawn ${maxWithdrawalsPerKey} approvals within a week: cancel the proposal instead`);
  const open = findOpen(governance, id);
  const remaining = proposals
    .map((each) => (each === open ? { ...each, approvals: each.approvals.filter((one) => one.key !== key) } : each))
    .filter(({ approvals }) => approvals.length > 0);
  // It outlasts every proposal that is valid now, whatever expiry the action names.
  const withdrawal = { id, key, expiresAt: time + maxProposalLifetimeMs };
  return grant({
    ...state,
    governance: { ...governance, proposals: remaining, withdrawals: [...withdrawals, withdrawal] },
  });
}

/** `time`: the block's, ms. */
export function cancelProposal(
  state: ChainState,
  { proposal }: ActionOf<"cancel-proposal">,
  time: number,
): ActionResult {
  const ended = checkNotEnded(state, proposal);
  return ended === "" ? grant(endProposal(state, proposal, "cancelled", time)) : refuse(ended);
}
