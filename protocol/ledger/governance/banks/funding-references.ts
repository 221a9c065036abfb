/** Each funding and withdrawal names the movement outside the chain that it books. No movement is booked twice. */
import type { ChainState } from "../../state/chain-state.ts";
import type { Action } from "../../state/governance/action.ts";
import { remember, remembers } from "../../state/governance/memory.ts";

/** People copy references by hand, so case and spaces make no new one. */
const normalize = (reference: string) => reference.toUpperCase().replaceAll(" ", "");

/** Returns why the action's reference cannot be used; "" if it can, or if the action has none. */
export function checkReferenceUnused(state: ChainState, action: Action): string {
  if (action.kind !== "fund" && action.kind !== "withdraw") return "";
  const isUsed = remembers(state, "references", normalize(action.reference));
  return isUsed ? `the reference ${action.reference} was booked before` : "";
}

/** `time`: the block's, ms. */
export const recordReference = (state: ChainState, reference: string, time: number): ChainState =>
  remember(state, "references", normalize(reference), time);
