/**
 * Who must agree before a payment under review is paid (docs/integration/approvals.md). The ledger knows one hold and
 * one decision. Whether it is time for that decision follows from these facts, which every gateway reads from the chain.
 */
import type { BankRole } from "../../protocol/ledger/state/institutions/access.ts";
import type { Policy } from "../../protocol/ledger/state/institutions/policy.ts";
import { type Duty, duties } from "../iso20022/private-fields.ts";
import type { ScreeningResult } from "../iso20022/screening-result.ts";
import type { ReviewStep } from "./schema.ts";

export interface Review {
  /** Undefined if a system sent the payment. */
  readonly enteredBy: string | undefined;
  /** That person's `since` in the bank's access at that time. */
  readonly entererSince?: number | undefined;
  /** Why it was put under review. */
  readonly heldFor: readonly Duty[];
  /** What the screening service answers now; `clear` for a bank without one. */
  readonly verdict: ScreeningResult["verdict"];
  /** Whether the bank lets its desk decide in place of a service that does not answer. */
  readonly holdsInOutage: boolean;
  /** The approvals and releases on the chain, oldest first. */
  readonly steps: readonly ReviewStep[];
}

export type Consent = ReviewStep & { readonly action: "approve" | "release" };

const ROLES: Readonly<Record<Duty, BankRole>> = { approval: "approve", release: "screen" };
const dutyOf = ({ action }: ReviewStep): Duty => (action === "approve" ? "approval" : "release");

/**
 * A person's word ends with their role or with any of their certificates, since a thief may have given it. The time of
 * its block would not tell: a gateway admits the thief for a few seconds after the revocation.
 */
export const stillCounts = ({ access }: Policy, name: string, since: number | undefined, role: BankRole): boolean =>
  access.principals?.some((one) => one.name === name && one.since === since && one.roles.includes(role)) ?? false;

/** Returns how many people each duty needs. A control that was tightened since the entry counts too. */
export function peopleNeeded(review: Review, { controls }: Policy): Readonly<Record<Duty, number>> {
  const { enteredBy, heldFor, verdict, holdsInOutage, steps } = review;
  const isEntry = heldFor.includes("approval") || (enteredBy !== undefined && controls.approveEntries);
  const isHit = verdict === "outage" ? holdsInOutage : verdict !== "clear";
  // A step is recorded only while a release is missing. That hold must not lift itself when the service changes its mind.
  const isHeld = heldFor.includes("release") || isHit || steps.length > 0;
  return { approval: isEntry ? 1 : 0, release: !isHeld ? 0 : controls.approveReleases ? 2 : 1 };
}

/** Returns the steps that count. */
export const stepsInForce = ({ steps }: Review, policy: Policy): readonly ReviewStep[] =>
  steps.filter((step) => stillCounts(policy, step.officer, step.since, ROLES[dutyOf(step)]));

/** Returns one duty for each person who is still missing, given these steps. */
export function missingDuties(review: Review, policy: Policy, steps = stepsInForce(review, policy)): readonly Duty[] {
  const needed = peopleNeeded(review, policy);
  return duties.flatMap((duty) => {
    const people = new Set(steps.filter((step) => dutyOf(step) === duty).map(({ officer }) => officer));
    return Array<Duty>(Math.max(0, needed[duty] - people.size)).fill(duty);
  });
}

export type Judgement =
  | { readonly kind: "refused"; readonly status: 403 | 404 | 409 | 503; readonly detail: string }
  /** Nobody else is missing, so the ledger may pay. `earlier`: the other steps that count. */
  | { readonly kind: "final"; readonly earlier: readonly ReviewStep[] }
  /** Others are missing. `recorded`: this person's step, if the chain has it already. */
  | {
      readonly kind: "partial";
      readonly earlier: readonly ReviewStep[];
      readonly awaits: readonly Duty[];
      readonly recorded: ReviewStep | undefined;
    };

const refuse = (status: 403 | 404 | 409 | 503, detail: string): Judgement => ({ kind: "refused", status, detail });

/** Judges an approval or a release by a person who has the role for it. A rejection needs nobody else, and no rule. */
export function judgeConsent(review: Review, policy: Policy, consent: Consent): Judgement {
  const { enteredBy, entererSince, verdict } = review;
  const { action, officer } = consent;
  const needed = peopleNeeded(review, policy);
  if (needed[dutyOf(consent)] === 0)
    return refuse(404, action === "approve" ? "no such payment waits for approval" : "screening does not hold it");
  if (officer === enteredBy) return refuse(403, `${officer} entered this payment, so another person must ${action} it`);
  // This also stops a person who has been given a new name from being their own second person.
  if (enteredBy !== undefined && !stillCounts(policy, enteredBy, entererSince, "enter"))
    return refuse(
      409,
      `${enteredBy} entered this payment and has since lost that role or a certificate: reject it, and enter it again under a new MsgId`,
    );
  if (verdict === "refuse")
    return refuse(409, "your screening service now refuses this payment: it can only be rejected");
  if (verdict === "outage" && needed.release === 0)
    return refuse(503, "your screening service gives no verdict: repeat the request");

  const isOwn = (step: ReviewStep) => step.action === action && step.officer === officer;
  const steps = stepsInForce(review, policy);
  const earlier = steps.filter((step) => !isOwn(step));
  const awaits = missingDuties(review, policy, [...earlier, consent]);
  return awaits.length === 0
    ? { kind: "final", earlier }
    : { kind: "partial", earlier, awaits, recorded: steps.find(isOwn) };
}
