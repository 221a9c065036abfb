/** Closes a site's disruption budget when no reconcile may follow to close it at the end of its turn. */
import { type Clock, sleep } from "../kube/clock.ts";
import type { Run } from "../kube/controller-runtime.ts";
import { podDisruptionBudgets, validatorSwarms } from "../kube/kinds.ts";
import { idOf, isRecord, numberAt, type ObjectId, type StoredObject } from "../kube/object-types-and-accessors.ts";
import { readBudget } from "../objects/disruption-budget.ts";
import type { Turn } from "../plan/disruption/turns.ts";

/** Best effort: an API server that takes no write takes no eviction either. */
export async function closeTurn({ objects, writer }: Pick<Run, "objects" | "writer">, swarm: StoredObject) {
  const { status } = swarm;
  const budget = objects.get(podDisruptionBudgets, idOf(swarm));
  if (!budget || !isRecord(status) || status["turn"] === undefined) return;
  const minAvailable = (numberAt(status, "replicas") ?? 0) - readBudget(budget).held.length;
  if (minAvailable > 0) await writer.merge(podDisruptionBudgets, budget, { spec: { minAvailable } });
}

/**
 * Returns a function that closes the budget at an open turn's deadline, and resolves then. It runs beside the
 * reconciles, which may hang or fail before they get to the budget.
 */
export function createTurnWatchdog(clock: Clock) {
  const deadlines = new Map<ObjectId, number>();
  return async (run: Pick<Run, "id" | "objects" | "writer" | "signal">, { deadline }: Pick<Turn, "deadline"> = {}) => {
    if (deadline === undefined || deadlines.get(run.id) === deadline) return;
    deadlines.set(run.id, deadline);
    await sleep(clock, deadline - clock.wall(), run.signal);
    deadlines.delete(run.id);
    const swarm = !run.signal.aborted && run.objects.get(validatorSwarms, run.id);
    if (swarm) await closeTurn(run, swarm);
  };
}
