/** Closes a site's disruption budget when no reconcile may follow to close it at the end of its turn. */
import { type Clock, sleep } from "../kube/clock.ts";
import type { Run } from "../kube/controller-runtime.ts";
import { podDisruptionBudgets, validatorSwarms } from "../kube/kinds.ts";
import { isRecord, keyOf, numberAt, type ObjectKey, type StoredObject } from "../kube/object-types-and-accessors.ts";
import { readBudget } from "../objects/disruption-budget.ts";
import type { Turn } from "../plan/disruption/turns.ts";

/** Best effort: an API server that takes no write takes no eviction either. */
export async function closeTurn({ objects, writer }: Pick<Run, "objects" | "writer">, swarm: StoredObject) {
  const { status } = swarm;
  const budget = objects.get(podDisruptionBudgets, keyOf(swarm));
  if (!budget || !isRecord(status) || status["turn"] === undefined) return;
  const minAvailable = (numberAt(status, "replicas") ?? 0) - readBudget(budget).held.length;
  if (minAvailable > 0) await writer.merge(podDisruptionBudgets, budget, { spec: { minAvailable } });
}

/**
 * Returns a function that closes the budget at an open turn's deadline, and resolves then. It runs beside the
 * reconciles, which may hang or fail before they get to the budget.
 */
export function createTurnWatchdog(clock: Clock) {
  const deadlines = new Map<ObjectKey, number>();
  return async (run: Pick<Run, "key" | "objects" | "writer" | "signal">, { deadline }: Pick<Turn, "deadline"> = {}) => {
    if (deadline === undefined || deadlines.get(run.key) === deadline) return;
    deadlines.set(run.key, deadline);
    await sleep(clock, deadline - clock.wall(), run.signal);
    deadlines.delete(run.key);
    const swarm = !run.signal.aborted && run.objects.get(validatorSwarms, run.key);
    if (swarm) await closeTurn(run, swarm);
  };
}
