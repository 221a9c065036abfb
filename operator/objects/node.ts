/** Reads nodes for the planner. */
import type { ValidatorSwarmSpec } from "../api/validator-swarm.ts";
import { arrayAt, isRecord, type StoredObject, textAt } from "../kube/object-types-and-accessors.ts";
import type { Node } from "../plan/observed-state-types.ts";
import { nodeSelectorOf } from "./pod.ts";

/** Set by an administrator who knows that the machine is off, and so confirms that its pods have ended (KEP-2268). */
const outOfServiceTaint = "node.kubernetes.io/out-of-service";

/** Reads what does not depend on a swarm's spec. */
export function readReachability(object: StoredObject): Pick<Node, "name" | "reachable" | "unreachableSince"> {
  const ready = arrayAt(object["status"], "conditions").find((each) => textAt(each, "type") === "Ready");
  const reachable = textAt(ready, "status") === "True";
  const since = Date.parse(textAt(ready, "lastTransitionTime"));
  return {
    name: object.metadata.name,
    reachable,
    unreachableSince: reachable || Number.isNaN(since) ? undefined : since,
  };
}

export function readNode(object: StoredObject, spec: ValidatorSwarmSpec): Node {
  const { labels = {} } = object.metadata;
  const region = spec.regions.find((each) =>
    Object.entries({ ...spec.podTemplate.nodeSelector, ...nodeSelectorOf(spec, each.name) }).every(
      ([label, value]) => labels[label] === value,
    ),
  );
  const own = object["spec"];
  return {
    ...readReachability(object),
    region: region?.name,
    // A pod can only select a label that the node has.
    zone: labels[spec.placement.topologyKey] ?? "",
    cordoned: isRecord(own) && own["unschedulable"] === true,
  };
}

/** The names of the nodes that are declared out of service. */
export const outOfServiceAmong = (nodes: readonly StoredObject[]): ReadonlySet<string> =>
  new Set(nodes.filter(isOutOfService).map(({ metadata }) => metadata.name));

function isOutOfService(object: StoredObject): boolean {
  return arrayAt(object["spec"], "taints").some((taint) => textAt(taint, "key") === outOfServiceTaint);
}
