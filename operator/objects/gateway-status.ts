/** Reads the gateways' workloads and pods: how many accept payments, and which revision they run. */
import { inProgress, type Progress } from "../api/progress.ts";
import type { ValidatorSwarmSpec } from "../api/validator-swarm.ts";
import { numberAt, type StoredObject } from "../kube/object-types-and-accessors.ts";
import type { Gateways, GreenGateway } from "../plan/observed-state-types.ts";
import { unservedZones } from "./gateway-placement.ts";
import { type Component, gatewayName, greenGatewayName, revisionAnnotation, swarmLabels } from "./names.ts";
import { historyOf, isOnLostNode, isReady } from "./pod.ts";
import { type Surroundings, workloadProgress } from "./workload-progress.ts";

/** `workloads`: the swarm's StatefulSets and Deployments. */
export function readGateways(
  swarm: string,
  spec: ValidatorSwarmSpec,
  workloads: readonly StoredObject[],
  around: Surroundings,
): Gateways {
  const { pods } = around;
  const named = (name: string) => workloads.find(({ metadata }) => metadata.name === name);
  const serving = named(gatewayName(swarm));
  const green = named(greenGatewayName(swarm));
  const scaled = numberAt(serving?.["spec"], "replicas");
  // The cluster deletes a pod on a lost node after some minutes, but keeps it until its end is confirmed.
  const unready = podsIncludingTerminating(swarm, "gateway", pods).filter((pod) => !isReady(pod));
  const progress = serving && servingProgress(serving, scaled, around);
  return {
    // An external scaler may own the replica count, but zero counts as a fault when the spec requests gateways.
    wanted: scaled || spec.gateway.replicas,
    unservedZones: unservedZones(spec),
    ready: numberAt(serving?.["status"], "availableReplicas") ?? 0,
    revision: serving ? revisionOf(serving) : "",
    replaced: serving !== undefined && isReplaced(serving),
    stopped: scaled === 0,
    nodeLost: unready.length > 0 && unready.every(isOnLostNode),
    progress,
    message: obstacleIn(progress),
    ...(green ? { green: readGreen(green, podsOf(swarm, "green-gateway", pods), around) } : {}),
  };
}

const revisionOf = ({ metadata }: StoredObject) => metadata.annotations?.[revisionAnnotation] ?? "";

const podsIncludingTerminating = (swarm: string, component: Component, pods: readonly StoredObject[]) =>
  pods.filter(({ metadata: { labels } }) =>
    Object.entries(swarmLabels(swarm, component)).every(([label, value]) => labels?.[label] === value),
  );

const podsOf = (swarm: string, component: Component, pods: readonly StoredObject[]) =>
  podsIncludingTerminating(swarm, component, pods).filter(({ metadata }) => metadata.deletionTimestamp === undefined);

/** Whether the controller has seen the template and no pod of another one is left. A server omits zeros. */
const isReplaced = ({ metadata, status }: StoredObject): boolean =>
  (numberAt(status, "observedGeneration") ?? 0) >= (metadata.generation ?? 0) &&
  (numberAt(status, "updatedReplicas") ?? 0) === (numberAt(status, "replicas") ?? 0);

function readGreen(deployment: StoredObject, pods: readonly StoredObject[], around: Surroundings): GreenGateway {
  const progress = workloadProgress(deployment, around);
  const lastEnd = pods.map((pod) => historyOf(pod).lastEnd).find((each) => each !== undefined);
  return {
    revision: revisionOf(deployment),
    ready: isReplaced(deployment) && pods.some(isReady),
    progress,
    message: obstacleIn(progress),
    ...(lastEnd ? { lastEnd } : {}),
  };
}

/** An external scaler may own the number of replicas, but banks need one. */
const servingProgress = (set: StoredObject, replicas: number | undefined, around: Surroundings): Progress =>
  replicas === 0
    ? inProgress("ScaledToZero", `${set.kind} ${set.metadata.name} is scaled to zero.`)
    : workloadProgress(set, around);

const obstacleIn = (progress: Progress | undefined) =>
  progress && progress.state !== "Current" ? progress.message : "";
