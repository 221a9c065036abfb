/** Changes an institution's key and delegate. Nothing that a key has done keeps the governance set from revoking it. */

import type { InstitutionState } from "../../state/chain-state.ts";
import { maxRetiredKeys } from "../../state/genesis.ts";
import type { Action, Authority } from "../../state/governance/action.ts";
import { recordStop } from "../../state/institutions/stops.ts";
import { hasWeakerDelegate } from "../../state/second-keys.ts";
import { nextRequestTime, requestRates } from "../request-rate-limit.ts";
import { dropOwnOrders } from "./policy-changes.ts";
import { checkSigningTime } from "./signing-time.ts";

type Rotation = Extract<Action, { kind: "rotate-institution" }>;
type Delegation = Extract<Action, { kind: "delegate-institution" }>;
export type KeyChange = Rotation | Delegation;

export const isKeyChange = (action: Action): action is KeyChange =>
  action.kind === "rotate-institution" || action.kind === "delegate-institution";

/** Earlier keys that may be valid at once. A forged message costs every validator one signature check for each. */
const maxOverlappingKeys = 2;

/** Returns the institution after an authorized change at this block time (ms), or why the change is refused. */
export function changeInstitutionKeys(
  institution: InstitutionState,
  action: KeyChange,
  authority: Authority,
  time: number,
): InstitutionState | string {
  const isOwn = authority === "institution";
  const changed =
    action.kind === "rotate-institution"
      ? rotate(institution, action, isOwn, time)
      : delegate(institution, action, time);
  if (typeof changed === "string") return changed;
  return {
    ...changed,
    notBefore: isOwn ? nextRequestTime(requestRates[authority], time, institution.notBefore) : undefined,
  };
}

function rotate(
  institution: InstitutionState,
  action: Rotation,
  isOwn: boolean,
  time: number,
): InstitutionState | string {
  const { key, overlapSeconds } = action;
  // A thief who sees the revocation coming can name its key first, with a long overlap for the stolen one.
  const confirms = !isOwn && institution.selfRotated === true && key === institution.key;
  const until = time + 1_000 * overlapSeconds;
  const earlier = [...(institution.retired ?? []), ...(confirms ? [] : [{ key: institution.key, until }])];
  if (earlier.some((each) => each.key === key)) return "a key is never used again";
  const retired = earlier
    .map((each, i) => ({
      ...each,
      until: Math.min(each.until, i < earlier.length - maxOverlappingKeys ? time : until),
    }))
    .slice(-maxRetiredKeys);
  const hasOverlap = retired.some((each) => each.until > time);
  const stoppedAt = hasOverlap ? institution.stoppedAt : recordStop(institution, "key", time);
  const rotated = { ...institution, key, retired, stoppedAt, selfRotated: isOwn || undefined };
  const isRevocation = !isOwn || overlapSeconds === 0;
  if (!isRevocation) return hasWeakerDelegate(rotated) ? { ...rotated, delegate: undefined } : rotated;
  // An order that the revoked key dated ahead must not hold up its successor's.
  const delegatedAt = Math.min(institution.delegatedAt ?? 0, time);
  // A planned rotation must not lock out all of the bank's systems and people.
  const cleared = overlapSeconds === 0 ? dropOwnOrders(rotated, time) : rotated;
  return { ...cleared, delegate: undefined, delegatedAt };
}

function delegate(institution: InstitutionState, action: Delegation, time: number): InstitutionState | string {
  const { signedAt = time } = action;
  const untimely = checkSigningTime(signedAt, time);
  if (untimely !== "") return untimely;
  const delegatedAt = Math.max(signedAt, institution.delegatedAt ?? 0);
  // Also without a delegate: a rotation with an overlap may have dropped it, and left its pending payments.
  const stoppedAt = action.delegate ? institution.stoppedAt : recordStop(institution, "delegate", time);
  return { ...institution, delegate: action.delegate, delegatedAt, stoppedAt };
}

/** Returns whether the institution's own request was executed, or a later one was. */
export function isSupersededKeyChange({ retired = [], delegatedAt = 0 }: InstitutionState, action: KeyChange): boolean {
  if (action.kind === "rotate-institution") return retired.some(({ key }) => key === action.currentKey);
  return action.signedAt !== undefined && action.signedAt <= delegatedAt;
}
