/**
 * Applies a changed spec to running validator pods: labels, annotations, and resources where cluster and node can
 * resize pods in place. A pod that cannot be resized is marked, and restarted when the planner can spare it.
 */
import { podResources } from "../api/capacity.ts";
import type { PodTemplate } from "../api/spec/pod-template.ts";
import { configMaps, pods } from "../kube/kinds.ts";
import { arrayAt, idOf, type StoredObject } from "../kube/object-types-and-accessors.ts";
import type { WriteResult } from "../kube/writer.ts";
import { mainContainer } from "../objects/containers.ts";
import { userMetadataPatch } from "../objects/metadata.ts";
import { configAnnotation, identityOf, refusedResources, resourcesAnnotation } from "../objects/names.ts";
import { resourcesOf } from "../plan/rollout/revision.ts";
import { type EnsureResult, ensured } from "./ensure-result.ts";
import { type ConfigurationContext, ensureConfiguration } from "./validator-config.ts";

export async function updateRunningPods(context: ConfigurationContext): Promise<EnsureResult> {
  const { swarm, objects, writes } = context;
  const id = idOf(swarm);
  let refused: EnsureResult = ensured;
  for (const pod of objects.childrenOf(pods, id)) {
    if (!identityOf(pod) || pod.metadata.deletionTimestamp !== undefined) continue;
    const configured = await ensureConfiguration(context, pod);
    if (configured.kind === "failed") return configured;
    if (configured.kind === "refused") refused = configured;
    const result = await updatePod(context, pod);
    if (result?.kind === "unavailable") return { kind: "failed", retryAfterMs: result.retryAfterMs };
    if (result?.kind === "applied" || result?.kind === "unchanged") writes.expectWrite(id, pods, result.object);
    if (result?.kind === "invalid" || result?.kind === "forbidden")
      refused = { kind: "refused", message: `Pod ${pod.metadata.name}: ${result.message}` };
  }
  return refused;
}

/** Updates one pod; undefined when nothing has to change. */
async function updatePod(
  { swarm, spec, objects, writer }: ConfigurationContext,
  pod: StoredObject,
): Promise<WriteResult | undefined> {
  const { annotations = {} } = pod.metadata;
  const wanted = resourcesOf(spec);
  let has = annotations[resourcesAnnotation] ?? "";
  if (has !== wanted && has !== refusedResources(wanted)) {
    const resize = { spec: { containers: withResources(pod, podResources(spec).validator) } };
    const resized = await writer.merge(pods, pod, resize, { subresource: "resize" });
    if (resized.kind === "unavailable" || resized.kind === "conflict") return resized;
    has = resized.kind === "applied" || resized.kind === "unchanged" ? wanted : refusedResources(wanted);
  }
  const patch = userMetadataPatch(swarm, pod, spec.podTemplate);
  // A kubelet updates a changed ConfigMap in a pod up to two minutes late, but at once when the pod itself changes.
  const config = objects.get(configMaps, idOf(pod))?.metadata.annotations?.[configAnnotation];
  const own = { [resourcesAnnotation]: has, ...(config !== undefined && { [configAnnotation]: config }) };
  if (!patch && Object.entries(own).every(([name, value]) => annotations[name] === value)) return undefined;
  const metadata = { ...patch, annotations: { ...patch?.annotations, ...own } };
  return writer.merge(pods, pod, { metadata });
}

/**
 * A merge patch replaces lists as a whole; a resize uses only the resources in them. Containers that a service mesh has
 * added keep theirs.
 */
function withResources(pod: StoredObject, resources: PodTemplate["resources"]) {
  const own = mainContainer(pod);
  return arrayAt(pod["spec"], "containers").map((each) => (each === own ? { ...own, resources } : each));
}
