/** Puts one person's word on a payment under review on the chain: as a step, or as the decision if it is the last. */

import type { Policy } from "../../protocol/ledger/state/institutions/policy.ts";
import type { Duty } from "../iso20022/private-fields.ts";
import type { Writer } from "../submission/own-records.ts";
import { type Case, entryOf, reviewOf } from "./cases.ts";
import { MAX_STEPS, readSteps, writeDecision, writeStep } from "./records.ts";
import { type Consent, judgeConsent } from "./rules.ts";
import type { ReviewDecision, ReviewStep } from "./schema.ts";

export interface Refused {
  readonly kind: "refused";
  readonly status: 400 | 401 | 403 | 404 | 409 | 410 | 429 | 503;
  readonly detail: string;
}

export type Acted =
  /** A block has a decision. If people have raced, it may be another one. */
  | { readonly kind: "decided" }
  /** The person's step is on the chain, and these duties are still open. */
  | { readonly kind: "waiting"; readonly record: ReviewDecision; readonly awaits: readonly Duty[] }
  | Refused;

export const refused = (status: Refused["status"], detail: string): Refused => ({ kind: "refused", status, detail });

export const UNKNOWN = refused(503, "the answer is not known yet: repeat the request");
const UNREADABLE = refused(503, "nothing was decided: the payment's details or earlier steps cannot be read now");
const TOO_MANY_STEPS = refused(409, "too many people have acted on this payment: reject it, and send it again");

export interface Desk extends Writer {
  /** Returns the bank's policy as it is now, or why the caller may no longer act. */
  readonly policy: () => Policy | Refused;
}

const failureOf = (result: "unknown" | { readonly refusal: string }): Refused =>
  result === "unknown" ? UNKNOWN : refused(409, result.refusal);

async function decide(desk: Desk, one: Case, step: ReviewStep, earlier: readonly ReviewStep[] = []): Promise<Acted> {
  const decision = { ...step, entry: entryOf(one), earlier: earlier.length > 0 ? [...earlier] : undefined };
  const result = await writeDecision(desk, one.payment, decision);
  return result === "written" ? { kind: "decided" } : failureOf(result);
}

/** Needs neither another person, nor the service, nor the payment's details. */
export async function reject(desk: Desk, one: Case, step: ReviewStep & { readonly action: "reject" }): Promise<Acted> {
  const policy = desk.policy();
  return "kind" in policy ? policy : decide(desk, one, step);
}

/** `one` has been screened. Judges again after each step, since another person's may have taken its number. */
export async function consent(desk: Desk, one: Case, step: Consent): Promise<Acted> {
  for (let round = 0; round <= MAX_STEPS; round++) {
    const read = await readSteps(desk.view, one.payment);
    const review = reviewOf(desk.client, one, read);
    if (review === undefined || read === undefined) return UNREADABLE;
    const policy = desk.policy();
    if ("kind" in policy) return policy;
    const judged = judgeConsent(review, policy, step);
    if (judged.kind === "refused") return judged;
    if (judged.kind === "final") return decide(desk, one, step, judged.earlier);
    const { recorded, earlier, awaits } = judged;
    if (recorded)
      return { kind: "waiting", record: { ...recorded, entry: entryOf(one), earlier: [...earlier] }, awaits };
    if (read.next === MAX_STEPS) return TOO_MANY_STEPS;
    const result = await writeStep(desk, one.payment, read.next, step);
    if (result !== "written") return failureOf(result);
  }
  return UNKNOWN;
}
