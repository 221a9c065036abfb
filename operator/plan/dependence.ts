/**
 * Says which actions of a plan depend on which. All rest on the same snapshot, so most are independent: one that is not
 * done holds up only those named here. The reconciler and the model checker both follow these rules.
 */
import type { Action } from "./actions.ts";

/** A write that the reconciler makes before the plan's actions. */
export type Preparation =
  | { readonly kind: "record-revision"; readonly revision: string }
  | { readonly kind: "create-network-policy" }
  | { readonly kind: "delete-writer-volume" };

export type Write = Action | Preparation;

/**
 * Returns the first of the round's earlier writes that the action has to wait for; undefined if it may be performed.
 * `undone` has those that were refused, have an unknown outcome, or were held up themselves.
 */
export const findBlocker = (action: Action, undone: readonly Write[]): Write | undefined =>
  undone.find((earlier) => dependsOn(action, earlier));

function dependsOn(action: Action, earlier: Write): boolean {
  switch (earlier.kind) {
    // Only the finalizer applies the retain policy.
    case "add-finalizer":
      return action.kind === "create-volume";
    case "create-network-policy":
      return action.kind === "create-pod";
    // Without its record no pod of the revision could be made again.
    case "record-revision":
      return action.kind === "create-pod" ? action.revision === earlier.revision : restartPower(action) !== undefined;
    // Evictions must not take the same power. The budgets change in an order that leaves no seat uncovered.
    case "ensure-budget":
      if (action.kind === "ensure-budget" || action.kind === "delete-budget") return true;
      return takesPower(action) || admitsLearners(action);
    // A voter that is stopped now might not come back: under a quota, the waiting pod would even take its place.
    case "create-pod":
    case "release-pod":
      return restartsVoter(action);
    case "create-service":
      return earlier.role === "peers" && restartsVoter(action);
    // A later swarm would start another chain on a volume that has outlived its genesis.
    case "delete-volume":
      return action.kind === "delete-genesis";
    case "delete-writer-volume":
      return action.kind === "remove-finalizer";
    // Whatever follows from these is planned only once a snapshot shows them.
    case "acquire-lock":
    case "create-volume":
    case "delete-budget":
    case "delete-genesis":
    case "delete-pod":
    case "delete-service":
    case "provide-genesis":
    case "record-keys":
    case "release-lock":
    case "remove-finalizer":
    case "request-checkpoint":
    case "submit-governance":
    case "write-genesis":
      return false;
  }
}

/** Power that the action takes for a restart under the lock; undefined for any other action. */
function restartPower(action: Action): number | undefined {
  if (action.kind === "delete-pod") return action.power;
  return action.kind === "acquire-lock" && action.claim.purpose === "restart" ? action.claim.power : undefined;
}

const restartsVoter = (action: Action) => (restartPower(action) ?? 0) > 0;

function takesPower(action: Action): boolean {
  if (action.kind !== "acquire-lock" && action.kind !== "submit-governance") return restartsVoter(action);
  const { transaction } = action.kind === "acquire-lock" ? action.claim : action;
  const change = transaction?.body.kind;
  return change === "rotate-seat" || change === "set-members" || restartsVoter(action);
}

/** An admitted learner becomes ready, and would count as a seat in a budget that does not leave it out yet. */
function admitsLearners(action: Action): boolean {
  if (action.kind !== "acquire-lock" && action.kind !== "submit-governance") return false;
  const body = (action.kind === "acquire-lock" ? action.claim : action).transaction?.body;
  return body?.kind === "change-learners" && body.admit.length > 0;
}
