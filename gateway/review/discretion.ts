/**
 * Keeps a sanctions hold between the payment and the compliance desk. Whoever entered the payment deals with the
 * customer, who must not be tipped off, and nobody may make a hit vanish before an officer has seen it.
 */
import type { Policy } from "../../protocol/ledger/state/institutions/policy.ts";
import { peopleNeeded, type Review, stepsInForce } from "./rules.ts";
import type { ReviewDecision } from "./schema.ts";

/** Returns whether only an officer may reject it. An outage of the service is no hit, and delays no rejection. */
export const isUnseenHit = (review: Review, policy: Policy): boolean =>
  peopleNeeded({ ...review, holdsInOutage: false }, policy).release > 0 &&
  !stepsInForce(review, policy).some(({ action }) => action === "release");

/** Returns a decision as its enterer sees it, without releases and officers; undefined if nothing else is left. */
export function forEnterer(decision: ReviewDecision): ReviewDecision | undefined {
  const { action, officer, time, entry, earlier = [] } = decision;
  // If only approvers were named, a missing name would give an officer away.
  if (action === "reject") return { action, officer: officer === entry?.by ? officer : "another person", time, entry };
  const approval = [...earlier, decision].findLast((step) => step.action === "approve");
  return approval && { ...approval, entry, earlier: undefined };
}
