/**
 * Releases deleted pods where no plan does: the swarm is gone, or its reconcile ends early. A namespace that is being
 * deleted waits for its pods before it deletes the swarm, so nothing else would ever end it.
 */
import type { Run } from "../kube/controller-runtime.ts";
import { configMaps, nodes, pods } from "../kube/kinds.ts";
import type { StoredObject } from "../kube/object-types-and-accessors.ts";
import { buildManifest } from "../kube/typed-manifest-builder.ts";
import { identityFinalizer, identityOf, operatorName } from "../objects/names.ts";
import { outOfServiceAmong, readReachability } from "../objects/node.ts";
import { readPod } from "../objects/pod.ts";
import { awaitsRelease, isStranded } from "../plan/shutdown.ts";

type PodAccess = Pick<Run, "id" | "objects" | "writer">;

export interface ReleaseOptions {
  readonly seesNodes: boolean;
  /** The answer of `probeNamespace`. */
  readonly isNamespaceTerminating: boolean;
}

/** `stranded`: a pod waits for its node or for the deletion of its namespace, which no watch event announces. */
export async function releaseEndedPods(
  run: PodAccess,
  { seesNodes, isNamespaceTerminating }: ReleaseOptions,
): Promise<"released" | "stranded" | "failed"> {
  const { found, cluster } = readPods(run, seesNodes);
  const due = found.filter(({ pod }) => awaitsRelease(pod, { ...cluster, isNamespaceTerminating }));
  let isComplete = true;
  for (const { object } of due) {
    const { kind } = await release(run, object);
    if (kind === "unavailable") return "failed";
    isComplete &&= kind === "applied" || kind === "unchanged" || kind === "gone";
  }
  if (!isComplete) return "failed";
  return found.some(({ pod }) => isStranded(pod, cluster)) ? "stranded" : "released";
}

/**
 * Whether the namespace is being deleted; false also where no pod's release depends on that. The operator may not read
 * Namespaces, but the API server names this cause when it refuses a creation, even in a dry run.
 */
export async function probeNamespace(run: PodAccess, seesNodes: boolean): Promise<boolean> {
  // A namespace deletes all its pods at once, so the loss of a node alone costs no request.
  const isSpared = (object: StoredObject) => identityOf(object) && object.metadata.deletionTimestamp === undefined;
  if (run.objects.childrenOf(pods, run.id).some(isSpared)) return false;
  const { found, cluster } = readPods(run, seesNodes);
  const namespace = found.find(({ pod }) => isStranded(pod, cluster))?.object.metadata.namespace;
  if (namespace === undefined) return false;
  const probe = buildManifest("ConfigMap", { metadata: { name: `${operatorName}-probe`, namespace } });
  const failure = await run.writer.tryCreate(configMaps, probe);
  return failure?.kind === "gone" && failure.isNamespaceTerminating === true;
}

function readPods({ id, objects }: PodAccess, seesNodes: boolean) {
  const nodeObjects = seesNodes ? objects.list(nodes) : undefined;
  const outOfService = outOfServiceAmong(nodeObjects ?? []);
  const found = objects.childrenOf(pods, id).flatMap((object) => {
    const pod = readPod(object, outOfService);
    return pod ? [{ object, pod }] : [];
  });
  return { found, cluster: { nodes: nodeObjects?.map(readReachability) } };
}

/** Takes the next of the two steps of `release-pod`. The first changes the pod, which brings the next reconcile. */
function release({ writer }: PodAccess, pod: StoredObject) {
  const { name, namespace = "", uid, finalizers } = pod.metadata;
  return finalizers?.includes(identityFinalizer)
    ? writer.setFinalizer(pods, pod, identityFinalizer, false)
    : writer.remove(pods, { name, namespace, uid }, { gracePeriodSeconds: 0 });
}
