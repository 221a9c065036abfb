/**
 * Suspensions that a shard's governors order there, so that stopping a bank never needs the hub. A bank is suspended
 * while either chain says so, and each chain lifts only its own suspension.
 */
import { type ActionResult, grant, refuse } from "../governance/action-result.ts";
import type { ChainState, InstitutionState } from "../state/chain-state.ts";
import type { ActionOf } from "../state/governance/action.ts";
import type { Links } from "../state/links/state.ts";
import { findInstitution } from "../state/lookup.ts";

type Linked = ChainState & { readonly links: Links };

/** Leaves the bank's `stoppedAt` alone, which dates the hub's stops by the hub's clock. */
export function changeOwnSuspension(
  state: Linked,
  { kind, bic }: ActionOf<"suspend-institution" | "resume-institution">,
): ActionResult {
  const index = findInstitution(state, bic);
  const bank = state.institutions[index];
  if (!bank) return refuse(`${bic} is not on the chain`);
  const { [index]: own, ...others } = state.links.suspensions ?? {};
  const byHub = own?.byHub ?? bank.suspended;
  const isStop = kind === "suspend-institution";
  if (!isStop && !own && byHub) return refuse(`the hub has suspended ${bic}: resume it there`);
  const all = isStop ? { ...others, [index]: { byHub } } : others;
  return grant({
    ...state,
    institutions: state.institutions.with(index, { ...bank, suspended: isStop || byHub }),
    links: { ...state.links, suspensions: Object.keys(all).length > 0 ? all : undefined },
  });
}

/** Returns a state that has just adopted these rows of the hub's, with the shard's own suspensions in force again. */
export function keepOwnSuspensions(
  state: Linked,
  { first, rows }: { readonly first: number; readonly rows: readonly InstitutionState[] },
): Linked {
  if (!state.links.suspensions) return state;
  const suspensions = { ...state.links.suspensions };
  const institutions = [...state.institutions];
  for (const [i, { suspended }] of rows.entries()) {
    if (!suspensions[first + i]) continue;
    suspensions[first + i] = { byHub: suspended };
    institutions[first + i] = { ...institutions[first + i]!, suspended: true };
  }
  return { ...state, institutions, links: { ...state.links, suspensions } };
}
