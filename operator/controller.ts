/**
 * Runs the operator against any API server: the kinds it watches, the swarm that each object belongs to, and one visit
 * per swarm.
 */

import {
  configMaps,
  deployments,
  networkPolicies,
  nodes,
  persistentVolumeClaims,
  podDisruptionBudgets,
  pods,
  services,
  statefulSets,
  swarmCheckpoints,
  validatorSwarms,
} from "./kube/kinds.ts";
import { keyOf, type ObjectKey, type StoredObject, textAt } from "./kube/objects.ts";
import { type Controller, type ControllerOptions, runController } from "./kube/runtime.ts";
import type { WatchedKind } from "./kube/watched.ts";
import { managedSelector, namesakes, operatorName, swarmOf } from "./objects/names.ts";
import type { ReconcileOptions } from "./reconcile/visit.ts";
import { createReconcile } from "./reconcile.ts";
import { showSwarms } from "./swarm-metrics.ts";

export interface OperatorOptions
  extends Omit<ReconcileOptions, "seesNodes">,
    Omit<ControllerOptions, "kinds" | "reconcile" | "name" | "clock" | "onScrape"> {}

/** Starts at once. Only an operator of the whole cluster watches nodes, because no namespace holds them. */
export function startOperator(options: OperatorOptions): Controller {
  const seesNodes = options.scope.kind === "cluster";
  const swarms = new Set<string>();
  const part = (object: StoredObject): ObjectKey | undefined => {
    const swarm = swarmOf(object);
    const { namespace } = object.metadata;
    return swarm === undefined || namespace === undefined ? swarm : `${namespace}/${swarm}`;
  };
  const own = (object: StoredObject) => [part(object) ?? []].flat();
  const checkpointOf = ({ metadata: { namespace }, spec }: StoredObject): ObjectKey | undefined =>
    namespace === undefined ? textAt(spec, "swarm") : `${namespace}/${textAt(spec, "swarm")}`;
  const ownCheckpoint = (object: StoredObject) => [checkpointOf(object) ?? []].flat();
  const parts = [
    pods,
    persistentVolumeClaims,
    services,
    configMaps,
    podDisruptionBudgets,
    deployments,
    statefulSets,
    networkPolicies,
  ];
  const managed = parts.map((kind): WatchedKind => ({ kind, labelSelector: managedSelector, keys: own, part }));
  const kinds: WatchedKind[] = [
    {
      kind: validatorSwarms,
      keys: (object) => {
        const { name } = object.metadata;
        const keyOfSwarm = (each: string) => keyOf({ metadata: { ...object.metadata, name: each } });
        swarms.add(keyOf(object));
        // A swarm that is refused because of this one's name can start once this one is gone.
        return [name, ...namesakes(name)].map(keyOfSwarm).filter((key) => swarms.has(key));
      },
    },
    ...managed,
    { kind: swarmCheckpoints, keys: ownCheckpoint, part: checkpointOf },
    // A node does not say which swarms' pods it may run, so it concerns all of them.
    ...(seesNodes ? [{ kind: nodes, keys: () => [...swarms] }] : []),
  ];
  return runController({
    ...options,
    name: operatorName,
    kinds,
    reconcile: createReconcile({ ...options, seesNodes }),
    onScrape: (objects, leads) => showSwarms(options.metrics, leads ? objects : undefined, options.validators),
  });
}
