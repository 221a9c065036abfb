/** Metrics of extensions. Only those with a place have a series, which bounds their number. */
import type { ObjectCache } from "../kube/informers.ts";
import { validatorSwarms } from "../kube/kinds.ts";
import type { Metrics } from "../kube/metrics.ts";
import { idOf } from "../kube/object-types-and-accessors.ts";
import { assignPlaces, incumbentsOf } from "./admission.ts";
import { extensionTypes } from "./types.ts";

export const extensionMetricNames = extensionTypes.map(({ metricName }) => metricName);

export function updateExtensionMetrics(metrics: Metrics, objects: ObjectCache): void {
  for (const swarm of objects.list(validatorSwarms)) {
    if (swarm.metadata.deletionTimestamp !== undefined) continue;
    const incumbents = incumbentsOf(objects, idOf(swarm));
    for (const type of extensionTypes)
      for (const { object, refusal } of assignPlaces(objects.childrenOf(type.kind, idOf(swarm)), incumbents, type))
        if (!refusal) type.setMetric(metrics, swarm, object);
  }
}
