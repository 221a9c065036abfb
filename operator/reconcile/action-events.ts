/**
 * Decides which of the operator's actions become Events, and on which object. The swarm gets what changes the chain or
 * takes a seat's vote, and every refusal. A pod or a volume claim gets the reason for its deletion. The other actions
 * are bookkeeping, and appear only in the operator's log.
 */
import { persistentVolumeClaims, pods } from "../kube/kinds.ts";
import { objectId } from "../kube/object-types-and-accessors.ts";
import type { Action } from "../plan/actions.ts";
import { describeAction } from "../plan/explain.ts";
import type { ReconcileContext } from "./context.ts";

type Context = Pick<ReconcileContext, "run" | "object">;

const camelCase = (words: string) => words.replaceAll(/(^|-)([a-z])/g, (_, __, letter: string) => letter.toUpperCase());

export function recordAction({ run, object }: Context, action: Action): void {
  const event = {
    type: "Normal",
    reason: action.reason,
    action: camelCase(action.kind),
    note: action.message,
  } as const;
  if (action.kind === "delete-pod" || action.kind === "delete-volume") {
    const kind = action.kind === "delete-pod" ? pods : persistentVolumeClaims;
    const deleted = run.objects.get(kind, objectId(object.metadata.namespace, action.identity));
    run.events.report(deleted ?? object, event);
  } else if (action.kind === "acquire-lock" && action.claim.purpose === "restart") {
    const note = `Restarting the validator of seat ${action.claim.seats.join(", ")}. ${action.message}`;
    run.events.report(object, { ...event, reason: "RestartingSeat", note, isMilestone: true });
  } else if (isMilestone(action)) run.events.report(object, { ...event, isMilestone: true });
}

function isMilestone(action: Action): boolean {
  if (action.kind === "create-volume") return action.reason === "IdentityLost";
  if (action.kind !== "acquire-lock") return action.kind === "write-genesis";
  // A seat's move is announced once it has happened (`../plan/milestones.ts`), and learners only prepare for one.
  const change = action.claim.transaction?.body.kind;
  return change !== "rotate-seat" && change !== "change-learners";
}

export function recordRefusal({ run, object }: Context, action: Action, refusal: string): void {
  const note = `The operator could not ${describeAction(action)}: ${refusal}`;
  run.events.report(object, { type: "Warning", reason: "Refused", action: camelCase(action.kind), note });
}
