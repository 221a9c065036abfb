/** Overrides the planner's `Reconciling` and `Stalled` with what only the rest of a reconcile knows. */
import { type Progress, progressAsConditions, progressConditions } from "../api/progress.ts";
import type { Condition, ValidatorSwarmStatus } from "../api/status.ts";
import { conditionOf } from "../plan/checkpoints/status.ts";

/** `before`: the status in the API, whose transition times stay where nothing changes. */
export function replaceProgress(
  status: ValidatorSwarmStatus,
  progress: Progress,
  before: ValidatorSwarmStatus | undefined,
  now: number,
): ValidatorSwarmStatus {
  const replaced = progressAsConditions(progress).map(
    (each): Condition => conditionOf(before?.conditions ?? [], each, status.observedGeneration, now),
  );
  const others = status.conditions.filter(({ type }) => !(type in progressConditions));
  return { ...status, conditions: [...replaced, ...others] };
}
