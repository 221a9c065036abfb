/** Executes the governance actions that change the capacity or its division. */

import type { ChainState } from "../../state/chain-state.ts";
import type { ActionOf } from "../../state/governance/action.ts";
import { findInstitution } from "../../state/lookup.ts";
import { dayMs } from "../../state/remembered-ids/duplicate-window.ts";
import { checkShares, type ShareTerms } from "../../state/shares/allocation.ts";
import { type ActionResult, grant, refuse } from "../action-result.ts";

export function changeShares(
  state: ChainState,
  action: ActionOf<"set-duplicate-window" | "set-capacity" | "set-share">,
): ActionResult {
  const withTerms = (change: Partial<ShareTerms>) =>
    grantIfCarried({ ...state, shares: { ...state.shares, ...change } });
  if (action.kind === "set-duplicate-window") return grantIfCarried({ ...state, duplicateWindow: action.days * dayMs });
  if (action.kind === "set-capacity") return withTerms({ paymentsPerDay: action.paymentsPerDay });
  const { bic, share } = action;
  if (bic === undefined) return withTerms({ defaultShare: share });
  if (findInstitution(state, bic) < 0) return refuse(`${bic} is not on the chain`);
  return withTerms({ byBic: { ...state.shares.byBic, [bic]: share } });
}

function grantIfCarried(state: ChainState): ActionResult {
  const fault = checkShares(state);
  return fault === "" ? grant(state) : refuse(fault);
}
