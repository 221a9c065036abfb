/** Performs a plan's actions in order. One that is not done holds up only those that depend on it. */
import { type ActionResult, type PerformContext, performAction } from "../apply/perform-action.ts";
import type { Action } from "../plan/actions.ts";
import { findBlocker, type Preparation, type Write } from "../plan/dependence.ts";
import { describeAction } from "../plan/explain.ts";
import type { Plan } from "../plan/plan.ts";
import { recordAction, recordRefusal } from "./action-events.ts";
import type { ReconcileContext } from "./context.ts";
import type { RefusalCollector } from "./update-status.ts";

/** Actions of one kind that may stay unanswered in a round. Each can take a request's whole deadline. */
const maxUnanswered = 3;

export type Round =
  /** `failures` is empty if every action was done or held up. */
  | { readonly kind: "ended"; readonly failures: readonly ActionResult[] }
  /** The operator stops leading, or the site's turn is over. */
  | { readonly kind: "interrupted" };

export interface RoundInput {
  readonly planned: Plan;
  /** Preparations that were not done. */
  readonly unprepared: readonly Preparation[];
  readonly perform: PerformContext;
  readonly refused: RefusalCollector;
}

export async function performActions(context: ReconcileContext, input: RoundInput): Promise<Round> {
  const { run, options } = context;
  const { planned, unprepared, perform, refused } = input;
  const { deadline = Number.POSITIVE_INFINITY } = planned.status.turn ?? {};
  const undone: Write[] = [...unprepared];
  const failures = new Map<Action, ActionResult>();
  const unanswered: Action["kind"][] = [];
  for (const action of planned.actions) {
    // The next site would not notice so late a disruption before it begins its own.
    if (run.signal.aborted || options.clock.wall() >= deadline) return { kind: "interrupted" };
    const isFutile = unanswered.filter((kind) => kind === action.kind).length >= maxUnanswered;
    if (isFutile || findBlocker(action, undone)) {
      undone.push(action);
      continue;
    }
    const result = await performAction(action, perform);
    options.onAction?.(run.id, action, result);
    if (result.kind === "done") {
      recordAction(context, action);
      continue;
    }
    undone.push(action);
    failures.set(action, result);
    if (result.kind !== "failed") continue;
    // The server has asked for a pause.
    if (result.retryAfterMs > 0) break;
    unanswered.push(action.kind);
  }
  for (const [action, result] of failures) {
    if (!isRefusal(result)) continue;
    recordRefusal(context, action, result.message);
    const later = planned.actions.slice(planned.actions.indexOf(action) + 1);
    const heldUp = later.filter((each) => findBlocker(each, undone) === action).map(describeAction);
    const effect = heldUp.length > 0 ? ` (this holds up: ${heldUp.join("; ")})` : "";
    refused.add({ reason: "Refused", message: `Refused: ${describeAction(action)}: ${result.message}${effect}` });
  }
  return { kind: "ended", failures: [...failures.values()] };
}

/** An admission webhook that is down refuses as lastingly as a policy, but the server calls that an internal error. */
const isRefusal = (result: ActionResult): result is Extract<ActionResult, { kind: "refused" | "failed" }> =>
  result.kind === "refused" || (result.kind === "failed" && result.message.includes("failed calling webhook"));
