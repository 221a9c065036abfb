/** Changes a bank's access and controls, and lets announced changes take effect when their delay has passed. */

import type { ChainState, InstitutionState } from "../../state/chain-state.ts";
import type { ActionOf } from "../../state/governance/action.ts";
import type { PolicyAction } from "../../state/governance/policy-actions.ts";
import {
  type Access,
  checkAccess,
  credentialsOf,
  issuersOf,
  maxRevokedSerials,
  type Principal,
  usesLists,
} from "../../state/institutions/access.ts";
import {
  type Announcement,
  type ControlName,
  type Controls,
  controlOf,
  controlsOf,
  isGovernedControl,
  namesIn,
  type SomeControls,
  weakens,
} from "../../state/institutions/controls.ts";
import { findInstitution } from "../../state/lookup.ts";
import { type ActionContext, type ActionResult, grant, refuse } from "../action-result.ts";
import { nextRequestTime, requestRates } from "../request-rate-limit.ts";
import { checkSigningTime } from "./signing-time.ts";

type Now = Pick<ActionContext, "authority" | "time">;
/** The bank after a change, or why it is refused. */
type Changed = InstitutionState | string;

/** Executes an authorized action. It does not look at the bank's rate limit: see `earliestPolicyTime`. */
export function changePolicy(state: ChainState, action: PolicyAction, now: Now): ActionResult {
  const { bic, signedAt = now.time } = action;
  if (bic !== undefined && findInstitution(state, bic) < 0) return refuse(`${bic} is not on the chain`);
  const untimely = checkSigningTime(signedAt, now.time);
  if (untimely !== "") return refuse(untimely);
  const results = state.institutions.map((bank) =>
    bic === undefined || bank.bic === bic ? changeBank(state, bank, action, now) : bank,
  );
  const fault = results.find((result) => typeof result === "string");
  if (fault !== undefined) return refuse(fault);
  if (results.every((result, index) => result === state.institutions[index])) return refuse(whyUnchanged[action.kind]);
  const institutions = state.institutions.map((before, index) => {
    const after = results[index] as InstitutionState;
    if (after === before) return before;
    const isCounted = now.authority === "institution" && isRateLimited(action);
    const notBefore = isCounted
      ? nextRequestTime(requestRates.institution, now.time, before.notBefore)
      : before.notBefore;
    return {
      ...revise(stampPrincipals(before, after, now.time)),
      notBefore,
      policyAt: Math.max(signedAt, before.policyAt ?? 0),
    };
  });
  return grant({ ...state, institutions });
}

/** By this count a gateway tells a lagging validator's policies from newer ones. */
const revise = (bank: InstitutionState): InstitutionState => ({
  ...bank,
  policyRevision: (bank.policyRevision ?? 0) + 1,
});

/** Returns whether a certificate that counted for the principal may no longer do so. */
function losesCertificate(from: Access, former: Principal, to: Access, principal: Principal): boolean {
  const issuers = issuersOf(to, principal).map(({ certificate }) => certificate);
  const formerIssuers = former.subjects?.length ? issuersOf(from, former) : [];
  return (
    credentialsOf(former).some((each) => !credentialsOf(principal).includes(each)) ||
    formerIssuers.some(({ certificate }) => !issuers.includes(certificate)) ||
    (principal.revokedSerials ?? []).some((serial) => !former.revokedSerials?.includes(serial))
  );
}

/** Returns `after` with a new `since` for each principal that is new or has lost a certificate. The others keep theirs. */
function stampPrincipals(before: InstitutionState, after: InstitutionState, time: number): InstitutionState {
  const { access: from = {} } = before;
  const { access: to } = after;
  if (to?.principals === undefined || to === from) return after;
  const formers = new Map(from.principals?.map((each) => [each.name, each]));
  const principals = to.principals.map((principal) => {
    const former = formers.get(principal.name);
    const isSame = former !== undefined && !losesCertificate(from, former, to, principal);
    const since = isSame ? former.since : Math.max(time, (former?.since ?? 0) + 1);
    return since === undefined ? principal : { ...principal, since };
  });
  return { ...after, access: { ...to, principals } };
}

const whyUnchanged: Readonly<Record<PolicyAction["kind"], string>> = {
  "grant-access": "it names no authority, system or person",
  "revoke-access": "none of these names has access, or a certificate from an authority that is not revoked yet",
  "set-controls": "the chain has no banks",
  "cancel-changes": "no such change is announced: it has taken effect, or was cancelled",
};

/** A revocation or cancellation never waits. Each removes something that a limited action added, which bounds them. */
const isRateLimited = ({ kind }: PolicyAction) => kind === "grant-access" || kind === "set-controls";

/** Returns the first block time at which the bank's own order may execute, ms since the Unix epoch. */
export const earliestPolicyTime = ({ notBefore = 0 }: InstitutionState, action: PolicyAction): number =>
  isRateLimited(action) ? notBefore : 0;

/** Returns whether the bank's own order was executed, or a later change of its policy was. */
export const isSupersededPolicyOrder = ({ policyAt = 0 }: InstitutionState, { signedAt = 0 }: PolicyAction): boolean =>
  signedAt <= policyAt;

/** Returns the same object if the action finds nothing to change. */
function changeBank(state: ChainState, bank: InstitutionState, action: PolicyAction, now: Now): Changed {
  switch (action.kind) {
    case "grant-access":
      return grantAccess(state, bank, action, now.authority === "institution");
    case "revoke-access":
      if (action.serials) return revokeCertificates(bank, action.names, action.serials);
      return removeAccess(bank, ({ name }) => action.names.includes(name));
    case "set-controls":
      return setControls(bank, action.controls, now);
    case "cancel-changes":
      return cancelChanges(bank, action.controls, now.authority === "institution");
  }
}

/** Returns `next` with what the chain remembers of the access that it replaces. */
const succeed = (former: Access | undefined, next: Access): Access =>
  usesLists(former) ? { ...next, hadLists: true } : next;

function grantAccess(
  state: ChainState,
  bank: InstitutionState,
  action: ActionOf<"grant-access">,
  isOwn: boolean,
): Changed {
  const { authorities = [], principals = [] } = action;
  if (authorities.length + principals.length === 0) return bank;
  // A certificate that two banks name must say for which it speaks, so one bank could break another's requests.
  // That includes adding the other's authority to a subject that governance has let both name.
  const vouched = authorities.length > 0 ? (bank.access?.principals ?? []) : [];
  const named = new Set([...principals.flatMap(credentialsOf), ...vouched.flatMap(({ subjects = [] }) => subjects)]);
  const names = ({ access }: InstitutionState) =>
    access?.principals?.flatMap(credentialsOf).some((each) => named.has(each));
  const rival = isOwn && state.institutions.find((other) => other !== bank && names(other));
  if (rival) return `${rival.bic} names one of these subjects or keys: only the governance set lets banks share one`;
  // An omission must not turn a list off. Nor can it keep the former addresses, which a thief may have named.
  const silent = usesLists(bank.access) && authorities.find(({ revocationLists }) => revocationLists === undefined);
  if (silent)
    return `${bank.bic} has used revocation lists, so the authority ${silent.name} needs revocationLists: its addresses, or [] for none`;
  const merge = <Entry extends { name: string }>(kept: readonly Entry[] = [], given: readonly Entry[]) => [
    ...kept.filter(({ name }) => !given.some((entry) => entry.name === name)),
    ...given.map((entry) => (isOwn ? { ...entry, selfGranted: true as const } : entry)),
  ];
  // A change of roles must not bring a stolen certificate back.
  const keepRevocations = (given: (typeof principals)[number]) => {
    const former = bank.access?.principals?.find(({ name }) => name === given.name);
    const { revokedSerials = former?.revokedSerials } = given;
    return revokedSerials ? { ...given, revokedSerials } : given;
  };
  const access = succeed(bank.access, {
    authorities: merge(bank.access?.authorities, authorities),
    principals: merge(bank.access?.principals, principals.map(keepRevocations)),
  });
  const unknown = principals
    .flatMap((principal) => principal.authorities ?? [])
    .find((wanted) => !access.authorities?.some(({ name }) => name === wanted));
  if (unknown !== undefined) return `${bank.bic} has no authority ${unknown}`;
  return checkAccess(access) || { ...bank, access };
}

function revokeCertificates(bank: InstitutionState, names: readonly string[], serials: readonly string[]): Changed {
  const before = bank.access?.principals ?? [];
  const principals = before.map((principal) => {
    const { name, subjects = [], revokedSerials = [] } = principal;
    const all = [...new Set([...revokedSerials, ...serials])];
    const grows = names.includes(name) && subjects.length > 0 && all.length > revokedSerials.length;
    return grows ? { ...principal, revokedSerials: all } : principal;
  });
  if (principals.every((principal, at) => principal === before[at])) return bank;
  const access = { ...bank.access, principals };
  const isFull = principals.some(({ revokedSerials = [] }) => revokedSerials.length > maxRevokedSerials);
  return isFull || checkAccess(access) !== ""
    ? "there is no room for more serial numbers: revoke the name itself, and grant it another subject"
    : { ...bank, access };
}

type AccessEntry = { readonly name: string; readonly selfGranted?: true | undefined };

function removeAccess(bank: InstitutionState, ends: (entry: AccessEntry) => boolean): InstitutionState {
  const { authorities = [], principals = [] } = bank.access ?? {};
  if (!authorities.some(ends) && !principals.some(ends)) return bank;
  const stays = (entry: AccessEntry) => !ends(entry);
  const left = { authorities: authorities.filter(stays), principals: principals.filter(stays) };
  return revise({ ...bank, access: succeed(bank.access, left) });
}

function setControls(bank: InstitutionState, wanted: SomeControls, { authority, time }: Now): Changed {
  const names = namesIn(wanted);
  const by = authority === "institution" ? "bank" : "governance";
  const governed = by === "bank" && names.find(isGovernedControl);
  if (governed) return `only the governance set changes ${governed}`;
  const [from, to] = [controlsOf(bank), controlsOf({ controls: wanted })];
  let { controls, announced = [] } = removeAnnounced(bank, (each) => names.includes(controlOf(each)));
  for (const name of names) {
    const change = { [name]: wanted[name] };
    const waits = weakens(name, from, to) || (by === "bank" && needsSites(name, from, to));
    if (waits) announced = [...announced, { change, by, dueAt: time + 1_000 * from.delaySeconds }];
    else controls = { ...controls, ...change };
  }
  return { ...bank, controls, announced: announced.length > 0 ? announced : undefined };
}

/** The controls that gateways' settings must match. */
const controlsOfGateways = ["screening", "zones", "headerSigners", "webhooks"] as const;

/**
 * Returns whether the change names a new zone, or a first service or signer. Gateways sign nothing for the bank until they have
 * it, and taking it back would wait. So one wrong order would stop the bank for the whole delay.
 */
const needsSites = (name: ControlName, from: Controls, to: Controls): boolean =>
  name === "zones"
    ? to.zones.some((zone) => !from.zones.includes(zone))
    : controlsOfGateways.some((each) => each === name) && from[name] === null && to[name] !== null;

/**
 * Cancels announced changes. Some of governance's are final, or one bank could bind all others for good, with a hold or
 * with a control of which the strictest counts.
 */
function cancelChanges(bank: InstitutionState, names: readonly ControlName[], isOwn: boolean): Changed {
  const isNamed = (each: Announcement) => names.includes(controlOf(each));
  const isFinal = (each: Announcement) =>
    each.by === "governance" && (bank.suspended || isGovernedControl(controlOf(each)));
  const final = isOwn && bank.announced?.find((each) => isNamed(each) && isFinal(each));
  return final ? `only the governance set cancels its change of ${controlOf(final)}` : removeAnnounced(bank, isNamed);
}

/** Returns the bank without some of its announced changes; the same object if it has none of them. */
export function removeAnnounced(bank: InstitutionState, ends: (change: Announcement) => boolean): InstitutionState {
  if (!bank.announced?.some(ends)) return bank;
  const left = bank.announced.filter((each) => !ends(each));
  return revise({ ...bank, announced: left.length > 0 ? left : undefined });
}

/**
 * Returns the bank without what its own keys have granted and announced. A thief could otherwise go on paying through a
 * gateway after the revocation of a stolen key, with a certificate that they had registered.
 */
export function dropOwnOrders(bank: InstitutionState, time: number): InstitutionState {
  const cleared = removeAnnounced(
    stampPrincipals(
      bank,
      removeAccess(bank, ({ selfGranted }) => selfGranted === true),
      time,
    ),
    ({ by }) => by === "bank",
  );
  // An order that the revoked key dated ahead must not hold up its successor's.
  return bank.policyAt === undefined ? cleared : { ...cleared, policyAt: Math.min(bank.policyAt, time) };
}

/** Returns the controls with which a bank joins: those given, and the governed ones that the first bank has. */
export function inheritControls(
  { institutions }: ChainState,
  given: SomeControls | undefined,
): SomeControls | undefined {
  const { delaySeconds, retentionDays, lock, backupLock, trailGigabytes } = institutions[0]?.controls ?? {};
  const controls = { delaySeconds, retentionDays, lock, backupLock, trailGigabytes, ...given };
  return namesIn(controls).length > 0 ? controls : undefined;
}

/** Every block asks, and the ledger makes a new list whenever it changes a bank. */
const firstDue = new WeakMap<ChainState["institutions"], number>();

/** Returns when the next announced change is due, ms since the Unix epoch; infinite if none is. */
export function nextChangeDue({ institutions, links }: ChainState): number {
  // A shard waits for its hub, which may have cancelled the change.
  if (links?.shard) return Number.POSITIVE_INFINITY;
  let due = firstDue.get(institutions);
  if (due === undefined) {
    due = Number.POSITIVE_INFINITY;
    for (const { announced = [] } of institutions) for (const { dueAt } of announced) due = Math.min(due, dueAt);
    firstDue.set(institutions, due);
  }
  return due;
}

/** Applies the changes that are due. It follows a block's transactions, so a cancellation in that block is in time. */
export function applyDueChanges(state: ChainState, time: number): ChainState {
  return nextChangeDue(state) > time ? state : applyAnnounced(state, ({ dueAt }) => dueAt <= time);
}

/**
 * Applies what a restore's corrections have announced about gateways' settings. Those changes had taken effect on the
 * lost chain, and gateways that have followed them would otherwise sign nothing for another delay.
 */
export const applyCorrectedSettings = (state: ChainState): ChainState =>
  applyAnnounced(state, (each) => controlsOfGateways.some((name) => name === controlOf(each)));

function applyAnnounced(state: ChainState, isDue: (change: Announcement) => boolean): ChainState {
  const institutions = state.institutions.map((bank) => {
    const changes = bank.announced?.filter(isDue).map(({ change }) => change) ?? [];
    if (changes.length === 0) return bank;
    return { ...removeAnnounced(bank, isDue), controls: Object.assign({}, bank.controls, ...changes) };
  });
  return { ...state, institutions };
}
