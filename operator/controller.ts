/**
 * Runs the operator against any API server: declares the watched kinds, maps each object to its swarm, and reconciles
 * each swarm.
 */

import { closeTurn } from "./apply/close-turn.ts";
import { createExtensionController } from "./extensions/controller.ts";
import { type Controller, type ControllerOptions, runController } from "./kube/controller-runtime.ts";
import type { WatchedKind } from "./kube/informers.ts";
import { childKinds, extensionKinds, nodes, swarmCheckpoints, validatorSwarms } from "./kube/kinds.ts";
import { idOf, type ObjectId, objectId, type StoredObject } from "./kube/object-types-and-accessors.ts";
import { collidingNames, managedSelector, namedSwarmOf, operatorName, swarmOf } from "./objects/names.ts";
import { hubIdOf } from "./observe/hub-and-shards.ts";
import { createRouteReader } from "./observe/outgoing-route.ts";
import { createWarningLookup } from "./observe/warning-events.ts";
import type { ReconcileOptions } from "./reconcile/context.ts";
import { createReconciler } from "./reconciler.ts";
import { updateSwarmMetrics } from "./swarm-metrics.ts";

export interface OperatorOptions
  extends Omit<ReconcileOptions, "seesNodes">,
    Omit<ControllerOptions, "kinds" | "reconcile" | "name" | "clock" | "onScrape" | "onShutdown"> {}

/** Starts at once. Only an operator of the whole cluster watches nodes, because no namespace holds them. */
export function startOperator(options: OperatorOptions): Controller {
  const seesNodes = options.scope.kind === "cluster";
  const warningOf = createWarningLookup(options.api, () => options.clock.wall());
  const reconcileSwarm = createReconciler({
    ...options,
    seesNodes,
    routeOf: createRouteReader(options.api),
    warningOf,
  });
  const extensions = createExtensionController({ ...options, warningOf });
  const swarms = new Set<string>();
  const swarmIdOf = (object: StoredObject): ObjectId | undefined => {
    const swarm = swarmOf(object);
    return swarm === undefined ? undefined : objectId(object.metadata.namespace, swarm);
  };
  const swarmIdsOf = (object: StoredObject) => {
    const swarm = swarmIdOf(object);
    return swarm === undefined ? [] : [swarm, ...extensions.idsOfSwarm(swarm)];
  };
  const managed = childKinds.map(
    (kind): WatchedKind => ({ kind, labelSelector: managedSelector, ids: swarmIdsOf, part: swarmIdOf }),
  );
  const kinds: WatchedKind[] = [
    {
      kind: validatorSwarms,
      ids: (object) => {
        const { name } = object.metadata;
        const idOfSwarm = (each: string) => idOf({ metadata: { ...object.metadata, name: each } });
        swarms.add(idOf(object));
        // A swarm that is refused because of this one's name can start once this one is gone.
        const affected = [name, ...collidingNames(name)].map(idOfSwarm).filter((id) => swarms.has(id));
        // A hub's gateways and status follow its shards. Those look at their hub whenever they poll their relayer.
        const hub = hubIdOf(object);
        return [...affected, ...(hub ? [hub] : []), ...extensions.idsOfSwarm(idOf(object))];
      },
      part: hubIdOf,
    },
    ...managed,
    { kind: swarmCheckpoints, ids: (object) => [namedSwarmOf(object)], part: namedSwarmOf },
    ...extensionKinds.map((kind) => ({ kind, ids: extensions.idsOf, part: namedSwarmOf })),
    // Any swarm's pods may run on a node, so a node event enqueues every swarm.
    ...(seesNodes ? [{ kind: nodes, ids: () => [...swarms] }] : []),
  ];
  return runController({
    ...options,
    name: operatorName,
    kinds,
    reconcile: (run) => (extensions.isOwn(run.id) ? extensions.reconcile(run) : reconcileSwarm(run)),
    onShutdown: (tools) => Promise.all(tools.objects.list(validatorSwarms).map((swarm) => closeTurn(tools, swarm))),
    onScrape: (objects, leads) =>
      updateSwarmMetrics(options.metrics, leads ? objects : undefined, options.validators, options.certificates),
  });
}
