/** Explains a plan in words: the next actions, their reasons, and what blocks the rest. */

import { type Explanation, formatExplanation } from "../api/plan-explanation-config-map.ts";
import type { Action } from "./actions.ts";
import { describeDisruption } from "./disruption/describe.ts";
import type { Plan } from "./plan.ts";

/** Lines for a terminal, without a final line break. */
export function explainPlan(plan: Plan): string {
  return `${formatExplanation(explanationOf(plan))}\nReconciles again in ${Math.ceil(plan.requeueAfterMs / 1_000)} s, or when something changes.`;
}

/** The explanation that the operator publishes. */
export function explanationOf({ actions, decisions, status }: Plan): Explanation {
  return {
    generation: status.observedGeneration,
    epoch: status.epoch,
    power: status.power,
    underWay: status.disruption,
    next: actions.map((action) => ({ what: describeAction(action), reason: action.reason, message: action.message })),
    waits: [
      ...decisions.flatMap((each) =>
        each.kind === "wait" ? [{ topic: each.topic, reason: each.reason, message: each.message }] : [],
      ),
      // The operator does not learn of refused evictions, so the obstacle is always listed.
      ...status.conditions.flatMap(({ type, status: is, reason, message }) =>
        type === "EvictionAllowed" && is === "False" ? [{ topic: "Eviction", reason, message }] : [],
      ),
    ],
  };
}

/** The action in words, such as `create pod bank-north-0-g1`. */
export function describeAction(action: Action): string {
  const words = action.kind.replaceAll("-", " ");
  switch (action.kind) {
    case "acquire-lock":
      return `begin ${describeDisruption(action.claim)}`;
    case "submit-governance":
      return `submit ${describeDisruption({ identities: [], transaction: action.transaction })} to the chain`;
    case "release-lock":
      return "finish the disruption that is under way, so that the next may begin";
    case "create-service":
    case "delete-service":
      return `${words} ${action.service}`;
    case "ensure-budget":
      return `write PodDisruptionBudget ${action.budget}`;
    case "delete-budget":
      return `delete PodDisruptionBudget ${action.budget}`;
    case "release-pod":
      return `remove the finalizer of pod ${action.identity}`;
    case "request-checkpoint":
      return `${words} ${action.checkpoint}`;
    case "write-genesis":
      return `${words} of ${action.members.length} members`;
    case "add-finalizer":
    case "remove-finalizer":
    case "delete-genesis":
      return words;
    default:
      return `${words} ${action.identity}`;
  }
}
