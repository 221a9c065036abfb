/**
 * Finds a pod's own container by its name. A service mesh or another admission webhook may add containers, also before
 * it, and a kubelet sorts their statuses by name.
 */
import { arrayAt, isRecord, type JsonRecord, textAt } from "../kube/object-types-and-accessors.ts";
import { componentLabel, containerOfComponent, defaultContainerAnnotation } from "./names.ts";

/** A pod, or the pod template of a Deployment or StatefulSet. */
type PodLike = JsonRecord;

const containers: ReadonlyMap<string, string> = new Map(Object.entries(containerOfComponent));

/**
 * Returns the name of the pod's own container: that of its component. For a pod that is no swarm's, the default
 * container or else the only one; "" if there is neither.
 */
export function mainContainerName({ metadata, spec }: PodLike): string {
  const { labels, annotations } = isRecord(metadata) ? metadata : {};
  const [only, ...others] = arrayAt(spec, "containers");
  const named = containers.get(textAt(labels, componentLabel)) ?? textAt(annotations, defaultContainerAnnotation);
  return named || (others.length === 0 ? textAt(only, "name") : "");
}

/** Returns the pod's own entry of `spec.containers`. */
export const mainContainer = (pod: PodLike): JsonRecord | undefined => ownIn(pod, arrayAt(pod["spec"], "containers"));

/** Returns the pod's own entry of `status.containerStatuses`; undefined until its kubelet reports one. */
export const mainContainerStatus = (pod: PodLike): JsonRecord | undefined =>
  ownIn(pod, arrayAt(pod["status"], "containerStatuses"));

function ownIn(pod: PodLike, entries: readonly unknown[]): JsonRecord | undefined {
  const name = mainContainerName(pod);
  return entries.filter(isRecord).find((entry) => entry["name"] === name);
}
