/** Executes the governance actions that change the capacity or its division. */

import type { ChainState } from "../../state/chain-state.ts";
import type { ActionOf } from "../../state/governance/action.ts";
import { isMoving } from "../../state/links/homes.ts";
import { findInstitution } from "../../state/lookup.ts";
import { dayMs } from "../../state/remembered-ids/duplicate-window.ts";
import { resources } from "../../state/share-limits.ts";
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
  const bank = state.institutions[findInstitution(state, bic)];
  if (!bank) return refuse(`${bic} is not on the chain`);
  // The share that it takes along may be on its way already.
  if (isMoving(bank)) return refuse(`${bic} is moving: set its share in its new home afterwards`);
  const next = { ...state, shares: { ...state.shares, byBic: { ...state.shares.byBic, [bic]: share } } };
  // A hub that shortens the window can leave a shard's shares above its capacity, by more than any one of them.
  const isLower = resources.every((each) => (share[each] ?? 0) <= (state.shares.byBic[bic]?.[each] ?? 0));
  return isLower ? grant(next) : grantIfCarried(next);
}

function grantIfCarried(state: ChainState): ActionResult {
  const fault = checkShares(state);
  return fault === "" ? grant(state) : refuse(fault);
}
