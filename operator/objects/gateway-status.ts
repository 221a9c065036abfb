/** Reads the gateways' workloads and pods: how many accept payments, and which revision they run. */
import { inProgress, type Progress, worstOf } from "../api/progress.ts";
import type { GatewayGroupStatus } from "../api/spec/gateway-groups.ts";
import type { ValidatorSwarmSpec } from "../api/validator-swarm.ts";
import { numberAt, type StoredObject, textAt } from "../kube/object-types-and-accessors.ts";
import type { Gateways, GreenGateway } from "../plan/observed-state-types.ts";
import { banksOfGroup, groupsOf, hasGroups, isIdle, specOfGroup } from "./gateway-groups.ts";
import { unservedZones } from "./gateway-placement.ts";
import {
  type Component,
  componentOf,
  gatewayName,
  greenGatewayName,
  revisionAnnotation,
  servingComponents,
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
  const isLost = (pod: StoredObject) => pod.metadata.deletionTimestamp !== undefined && isOnLostNode(pod);
  const pods = around.pods.filter(
    (pod) => !(servingComponents.some((each) => each === componentOf(pod)) && isLost(pod)),
  );
  const named = (name: string) => workloads.find(({ metadata }) => metadata.name === name);
  const green = named(greenGatewayName(swarm));
  const writer = named(writerName(swarm));
  const groups = groupsOf(spec).map((name) => {
    const own = specOfGroup(spec, name);
    const deployment = isIdle(spec, name) ? undefined : named(gatewayName(swarm, name));
    const service = services.find(({ metadata }) => metadata.name === gatewayName(swarm, name));
    const scaled = numberAt(deployment?.["spec"], "replicas");
    const ready = numberAt(deployment?.["status"], "availableReplicas") ?? 0;
    // An external scaler may own the replica count, but zero counts as a fault when the spec requests gateways.
    return { name, own, deployment, service, scaled, ready, wanted: scaled || own.gateway.replicas };
  });
  // A group that nobody wants to run must not hold up the others' status or a rollout.
  const active = hasGroups(spec) ? groups.filter(({ wanted }) => wanted > 0) : groups;
  const serving = active.flatMap(({ deployment }) => deployment ?? []);
  const unready = [...servingComponents, "netting-writer" as const]
    .flatMap((component) => podsIncludingTerminating(swarm, component, pods))
    // A Deployment keeps the pods that a node has evicted.
    .filter((pod) => !isReady(pod) && !hasEnded(pod));
  const ofServing = active.map(({ name, deployment }) =>
    deployment
      ? servingProgress(webhooksName(swarm, name), deployment, { ...around, pods })
      : inProgress("PodsMissing", `Deployment ${gatewayName(swarm, name)} does not exist yet.`),
  );
  const progress = serving[0] && (worstOf([...ofServing, writer && writerProgress(writer, around)]) ?? ofServing[0]);
  // A group that takes the place of all others inherits their revision, or it would get one that seats have yet to prove.
  const former = workloads.filter((each) => servingComponents.some((component) => component === componentOf(each)));
  const [revision = ""] = [...serving, ...former].map(revisionOf);
  const runsIt = (workload: StoredObject) => isReplaced(workload) && revisionOf(workload) === revision;
  const isComplete = serving.length > 0 && serving.length === active.length;
  const describe = ({ name, service, wanted, ready }: (typeof groups)[number]): GatewayGroupStatus => {
    const [address] = loadBalancerHosts(service);
    const banks = banksOfGroup(spec, name).length;
    return { name, banks, replicas: wanted, readyReplicas: ready, ...(address !== undefined && { address }) };
  };
  return {
    wanted: active.reduce((sum, { wanted }) => sum + wanted, 0),
    unservedZones: [...new Set(active.flatMap(({ own }) => unservedZones(own)))],
    ready: active.reduce((sum, { ready }) => sum + ready, 0),
    revision,
    replaced: isComplete && serving.every(runsIt) && (!writer || (runsIt(writer) && isAvailable(writer))),
    stopped: isComplete && active.every(({ scaled }) => scaled === 0),
    nodeLost: unready.length > 0 && unready.every(isOnLostNode),
    awaitsAddress: active.some(
      ({ service }) => textAt(service?.["spec"], "type") === "LoadBalancer" && loadBalancerHosts(service).length === 0,
    ),
    progress,
    message: obstacleIn(progress),
    ...(hasGroups(spec) && { groups: groups.map(describe) }),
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

/** An external scaler may own the number of replicas, but banks need one. `account`: that of its webhooks. */
function servingProgress(account: string, deployment: StoredObject, around: Surroundings): Progress {
  if (numberAt(deployment["spec"], "replicas") === 0)
    return inProgress("ScaledToZero", `Deployment ${deployment.metadata.name} is scaled to zero.`);
  const progress = workloadProgress(deployment, around);
  // The cluster refuses pods whose account is missing, and the operator may not create one.
  const lacksAccount = progress.message.includes(`serviceaccount "${account}" not found`);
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
