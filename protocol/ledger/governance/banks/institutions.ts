/** Executes the actions on institutions: adding and suspending them, changing their keys, and routing parties. */

import type { Accounts } from "../../state/accounts/accounts.ts";
import type { ChainState, InstitutionState } from "../../state/chain-state.ts";
import { type Genesis, maxInstitutions, maxReachableParties } from "../../state/genesis.ts";
import type { Action } from "../../state/governance/action.ts";
import type { PolicyAction } from "../../state/governance/policy-actions.ts";
import {
  formerReferencesAfter,
  referenceNoticeMs,
  referencePauseMs,
} from "../../state/institutions/second-reference.ts";
import { recordStop } from "../../state/institutions/stops.ts";
import { findInstitution } from "../../state/lookup.ts";
import { checkSecondKeys } from "../../state/second-keys.ts";
import { type ActionContext, type ActionResult, grant, refuse } from "../action-result.ts";
import { changeInstitutionKeys, type KeyChange } from "./institution-keys.ts";
import { changePolicy, earliestPolicyTime, inheritControls } from "./policy-changes.ts";

export function updateInstitution(state: ChainState, bic: string, change: Partial<InstitutionState>): ActionResult {
  const index = findInstitution(state, bic);
  const institution = state.institutions[index];
  if (!institution) return refuse(`${bic} is not on the chain`);
  return grant({ ...state, institutions: state.institutions.with(index, { ...institution, ...change }) });
}

/** Announces a change, which takes effect later: see `FormerReference`. Until shortly before that, it can be altered. */
export function setSecondReference(
  state: ChainState,
  { bic, secondReference }: Omit<Extract<Action, { kind: "set-second-reference" }>, "kind">,
  time: number,
): ActionResult {
  const bank = state.institutions[findInstitution(state, bic)];
  const leftMs = (bank?.formerReferences?.[0]?.until ?? Number.NEGATIVE_INFINITY) - time;
  if (leftMs <= referenceNoticeMs && leftMs >= -referencePauseMs)
    return refuse(`the last change for ${bic} is taking effect: try again in a minute`);
  const former = bank && formerReferencesAfter(bank, secondReference, { time, expiryWindow: state.expiryWindow });
  return updateInstitution(state, bic, { secondReference, ...(former && { formerReferences: former }) });
}

export function suspend(state: ChainState, bic: string, time: number): ActionResult {
  const bank = state.institutions[findInstitution(state, bic)] ?? {};
  return updateInstitution(state, bic, { suspended: true, stoppedAt: recordStop(bank, "suspension", time) });
}

export function addInstitution(
  state: ChainState,
  { reachableParties: parties = [], ...institution }: Genesis["institutions"][number],
): ActionResult {
  if (findInstitution(state, institution.bic) >= 0) return refuse(`${institution.bic} is already on the chain`);
  if (state.institutions.length >= maxInstitutions) return refuse("the chain's table of institutions is full");
  const rival = state.institutions.find(({ reachableParties }) =>
    reachableParties?.some((each) => parties.includes(each)),
  );
  if (rival) return refuse(`${institution.bic} names a party that is routed through ${rival.bic}`);
  // A bank that was reached through another institution now takes part itself.
  const others = withoutParties(state.institutions, new Set([institution.bic]));
  const controls = inheritControls(state, institution.controls);
  const next = {
    ...state,
    institutions: [...others, { ...institution, ...(controls && { controls }), suspended: false }],
  };
  return parties.length > 0
    ? routeParties(next, { kind: "route-parties", parties, through: institution.bic })
    : grant(next);
}

export function changeKeys(state: ChainState, accounts: Accounts, action: KeyChange, now: ActionContext): ActionResult {
  const index = findInstitution(state, action.bic);
  const institution = state.institutions[index];
  if (!institution) return refuse(`${action.bic} is not on the chain`);
  // Pools hold such a request back, but a leader need not.
  if (now.authority === "institution" && now.time < (institution.notBefore ?? 0))
    return refuse(`${action.bic} has changed its keys too often: submit it again later`);
  const changed = changeInstitutionKeys(institution, action, now.authority, now.time);
  if (typeof changed === "string") return refuse(changed);
  // Checked before any account changes.
  const weak = checkSecondKeys({ ...state, institutions: [changed] });
  if (weak !== "") return refuse(weak);
  if (changed.delegate?.key !== institution.delegate?.key) resetDelegated(accounts, index);
  return grant({ ...state, institutions: state.institutions.with(index, changed) });
}

export function changePolicyInTurn(state: ChainState, action: PolicyAction, now: ActionContext): ActionResult {
  const bank = state.institutions.find(({ bic }) => bic === action.bic);
  // Pools hold such a request back, but a leader need not.
  if (bank && now.authority === "institution" && now.time < earliestPolicyTime(bank, action))
    return refuse(`${bank.bic} has given too many orders: submit it again later`);
  return changePolicy(state, action, now);
}

/** What one delegate paid today does not count against the next one's limit. */
export function resetDelegated(accounts: Accounts, institution: number): void {
  for (let i = 0; i < accounts.count; i++) {
    if (accounts.columns.institution[i] !== institution) continue;
    accounts.columns.dayDelegated[i] = 0;
    accounts.touch(i);
  }
}

export function routeParties(
  state: ChainState,
  { parties, through }: Extract<Action, { readonly kind: "route-parties" }>,
): ActionResult {
  const moved = new Set(parties);
  const institutions = new Set(state.institutions.map(({ bic }) => bic));
  const own = parties.find((party) => institutions.has(party));
  if (own !== undefined) return refuse(`${own} is on the chain itself`);
  const others = withoutParties(state.institutions, moved);
  if (through === undefined) {
    const known = new Set(state.institutions.flatMap(({ reachableParties = [] }) => reachableParties));
    const unknown = parties.find((party) => !known.has(party));
    return unknown === undefined
      ? grant({ ...state, institutions: others })
      : refuse(`${unknown} is not routed through any institution`);
  }
  const index = findInstitution(state, through);
  const institution = others[index];
  if (!institution) return refuse(`${through} is not on the chain`);
  const count = others.reduce((sum, { reachableParties = [] }) => sum + reachableParties.length, moved.size);
  if (count > maxReachableParties) return refuse("the chain's table of reachable parties is full");
  const reachableParties = [...(institution.reachableParties ?? []), ...moved];
  return grant({ ...state, institutions: others.with(index, { ...institution, reachableParties }) });
}

/** Returns the institutions with these parties removed from all of them. */
function withoutParties(
  institutions: readonly InstitutionState[],
  parties: ReadonlySet<string>,
): readonly InstitutionState[] {
  return institutions.map((institution) => {
    const { reachableParties, ...rest } = institution;
    if (!reachableParties?.some((party) => parties.has(party))) return institution;
    const left = reachableParties.filter((party) => !parties.has(party));
    return left.length === 0 ? rest : { ...rest, reachableParties: left };
  });
}
