/** Reads the gateways' workloads and pods: how many accept payments, and which revision they run. */
import type { ValidatorSwarmSpec } from "../api/validator-swarm.ts";
import { arrayAt, isRecord, numberAt, type StoredObject, textAt } from "../kube/object-types-and-accessors.ts";
import type { Gateways, GreenGateway } from "../plan/observed-state-types.ts";
import { mainContainerStatus } from "./containers.ts";
import { unservedZones } from "./gateway-placement.ts";
import { type Component, gatewayName, greenGatewayName, revisionAnnotation, swarmLabels } from "./names.ts";
import { historyOf, isOnLostNode, isReady } from "./pod.ts";

/** `workloads`: the swarm's StatefulSets and Deployments. */
export function readGateways(
  swarm: string,
  spec: ValidatorSwarmSpec,
  workloads: readonly StoredObject[],
  pods: readonly StoredObject[],
): Gateways {
  const named = (name: string) => workloads.find(({ metadata }) => metadata.name === name);
  const serving = named(gatewayName(swarm));
  const green = named(greenGatewayName(swarm));
  const scaled = numberAt(serving?.["spec"], "replicas");
  // The cluster deletes a pod on a lost node after some minutes, but keeps it until its end is confirmed.
  const unready = podsIncludingTerminating(swarm, "gateway", pods).filter((pod) => !isReady(pod));
  const lost = unready.every(isOnLostNode) ? unready[0] : undefined;
  return {
    // An external scaler may own the replica count, but zero counts as a fault when the spec requests gateways.
    wanted: scaled || spec.gateway.replicas,
    unservedZones: unservedZones(spec),
    ready: numberAt(serving?.["status"], "availableReplicas") ?? 0,
    revision: serving ? revisionOf(serving) : "",
    replaced: serving !== undefined && isReplaced(serving),
    stopped: scaled === 0,
    nodeLost: lost !== undefined,
    message: lost
      ? `The node of ${lost.metadata.name} does not answer. Bring it back, or declare it out of service.`
      : whyNotReady(podsOf(swarm, "gateway", pods)) || whyStuck(serving, scaled),
    ...(green ? { green: readGreen(green, podsOf(swarm, "green-gateway", pods)) } : {}),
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

function readGreen(deployment: StoredObject, pods: readonly StoredObject[]): GreenGateway {
  const lastEnd = pods.map((pod) => historyOf(pod).lastEnd).find((each) => each !== undefined);
  return {
    revision: revisionOf(deployment),
    ready: isReplaced(deployment) && pods.some(isReady),
    message: whyNotReady(pods),
    ...(lastEnd ? { lastEnd } : {}),
  };
}

/** Why there are fewer pods than wanted: no pod can say that. */
function whyStuck(set: StoredObject | undefined, scaled = 1): string {
  if (!set) return "";
  const { kind, metadata, status } = set;
  if (scaled === 0) return `${kind} ${metadata.name} is scaled to zero.`;
  const there = numberAt(status, "replicas") ?? 0;
  return there < scaled ? `${kind} ${metadata.name} has ${there} of ${scaled} pods. Its events say why.` : "";
}

/** The kubelet's or scheduler's message about the first pod that is not ready. */
export function whyNotReady(pods: readonly StoredObject[]): string {
  const pod = pods.find((each) => !isReady(each));
  const container = pod && mainContainerStatus(pod);
  const state = isRecord(container) && isRecord(container["state"]) ? container["state"]["waiting"] : undefined;
  const unscheduled = arrayAt(pod?.["status"], "conditions").find(
    (each) => textAt(each, "type") === "PodScheduled" && textAt(each, "status") === "False",
  );
  const cause = [state, unscheduled].find((each) => textAt(each, "reason") !== "");
  if (!pod || cause === undefined) return "";
  return `${pod.metadata.name}: ${textAt(cause, "reason")} ${textAt(cause, "message")}`.trimEnd().slice(0, 500);
}
