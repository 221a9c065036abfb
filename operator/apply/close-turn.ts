/** Closes a site's disruption budget when no reconcile may follow to close it at the end of its turn. */
import type { Run } from "../kube/controller-runtime.ts";
import { podDisruptionBudgets } from "../kube/kinds.ts";
import { isRecord, keyOf, numberAt, type StoredObject } from "../kube/object-types-and-accessors.ts";
import { readBudget } from "../objects/disruption-budget.ts";

/** Best effort: an API server that takes no write takes no eviction either. */
export async function closeTurn({ objects, writer }: Pick<Run, "objects" | "writer">, swarm: StoredObject) {
  const { status } = swarm;
  const budget = objects.get(podDisruptionBudgets, keyOf(swarm));
  if (!budget || !isRecord(status) || status["turn"] === undefined) return;
  const minAvailable = (numberAt(status, "replicas") ?? 0) - readBudget(budget).held.length;
  if (minAvailable > 0) await writer.merge(podDisruptionBudgets, budget, { spec: { minAvailable } });
}
