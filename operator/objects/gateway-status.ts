/** Reads the gateways' workloads and pods: how many accept payments, and which revision they run. */
import { inProgress, type Progress, worstOf } from "../api/progress.ts";
import type { ValidatorSwarmSpec } from "../api/validator-swarm.ts";
import { numberAt, type StoredObject, textAt } from "../kube/object-types-and-accessors.ts";
import type { Gateways, GreenGateway } from "../plan/observed-state-types.ts";
import { unservedZones } from "./gateway-placement.ts";
import {
  type Component,
  componentOf,
  gatewayName,
  greenGatewayName,
  revisionAnnotation,
  swarmLabels,
  webhooksName,
  writerName,
} from "./names.ts";
import { historyOf, isOnLostNode, isReady } from "./pod.ts";
import { loadBalancerHosts } from "./seat-endpoints.ts";
import { hasEnded, isReplaced, type Surroundings, workloadProgress } from "./workload-progress.ts";

/** `workloads`: the swarm's StatefulSets and Deployments. `services`: its Services. */
export function readGateways(
  swarm: string,
  spec: ValidatorSwarmSpec,
  workloads: readonly StoredObject[],
  around: Surroundings,
  services: readonly StoredObject[] = [],
): Gateways {
  // The cluster deletes a pod on a lost node after some minutes, but keeps it until its end is confirmed. Only the
  // writer's successor waits for that.
  const pods = around.pods.filter(
    (pod) => !(componentOf(pod) === "gateway" && pod.metadata.deletionTimestamp !== undefined && isOnLostNode(pod)),
  );
  const named = (name: string) => workloads.find(({ metadata }) => metadata.name === name);
  const serving = named(gatewayName(swarm));
  const green = named(greenGatewayName(swarm));
  const writer = named(writerName(swarm));
  const scaled = numberAt(serving?.["spec"], "replicas");
  const unready = (["gateway", "netting-writer"] as const)
    .flatMap((component) => podsIncludingTerminating(swarm, component, pods))
    // A Deployment keeps the pods that a node has evicted.
    .filter((pod) => !isReady(pod) && !hasEnded(pod));
  const ofServing = serving && servingProgress(swarm, serving, { ...around, pods });
  const progress = ofServing && (worstOf([ofServing, writer && writerProgress(writer, around)]) ?? ofServing);
  const service = services.find(({ metadata }) => metadata.name === gatewayName(swarm));
  return {
    // An external scaler may own the replica count, but zero counts as a fault when the spec requests gateways.
    wanted: scaled || spec.gateway.replicas,
    unservedZones: unservedZones(spec),
    ready: numberAt(serving?.["status"], "availableReplicas") ?? 0,
    revision: serving ? revisionOf(serving) : "",
    replaced:
      serving !== undefined &&
      isReplaced(serving) &&
      (!writer || (isReplaced(writer) && isAvailable(writer) && revisionOf(writer) === revisionOf(serving))),
    stopped: scaled === 0,
    nodeLost: unready.length > 0 && unready.every(isOnLostNode),
    awaitsAddress: textAt(service?.["spec"], "type") === "LoadBalancer" && loadBalancerHosts(service).length === 0,
    progress,
    message: obstacleIn(progress),
    ...(green ? { green: readGreen(green, podsOf(swarm, "green-gateway", pods), around) } : {}),
  };
}

/** The green gateway runs no writer, so a release may fail only here. */
const isAvailable = ({ spec, status }: StoredObject) =>
  (numberAt(status, "availableReplicas") ?? 0) >= (numberAt(spec, "replicas") ?? 1);

const revisionOf = ({ metadata }: StoredObject) => metadata.annotations?.[revisionAnnotation] ?? "";

const podsIncludingTerminating = (swarm: string, component: Component, pods: readonly StoredObject[]) =>
  pods.filter(({ metadata: { labels } }) =>
    Object.entries(swarmLabels(swarm, component)).every(([label, value]) => labels?.[label] === value),
  );

const podsOf = (swarm: string, component: Component, pods: readonly StoredObject[]) =>
  podsIncludingTerminating(swarm, component, pods).filter(({ metadata }) => metadata.deletionTimestamp === undefined);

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
function servingProgress(swarm: string, deployment: StoredObject, around: Surroundings): Progress {
  if (numberAt(deployment["spec"], "replicas") === 0)
    return inProgress("ScaledToZero", `Deployment ${deployment.metadata.name} is scaled to zero.`);
  const progress = workloadProgress(deployment, around);
  // The cluster refuses pods whose account is missing, and the operator may not create one.
  const lacksAccount = progress.message.includes(`serviceaccount "${webhooksName(swarm)}" not found`);
  const advice = "Webhooks keep their cursors in a Lease: have an administrator apply manifests/webhooks.yaml.";
  return lacksAccount ? { ...progress, message: `${progress.message} ${advice}` } : progress;
}

function writerProgress(writer: StoredObject, around: Surroundings): Progress {
  const progress = workloadProgress(writer, around);
  if (isAvailable(writer)) return progress;
  return { ...progress, message: `${progress.message} Until it runs, banks in a netting group cannot pay.` };
}

const obstacleIn = (progress: Progress | undefined) =>
  progress && progress.state !== "Current" ? progress.message : "";
