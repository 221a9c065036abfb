/**
 * Applies a changed spec to running validator pods: labels, annotations, and resources where cluster and node can
 * resize pods in place. A pod that cannot be resized is marked, and restarted when the planner can spare it.
 */
import { podResources } from "../api/capacity.ts";
import type { ValidatorSwarmSpec } from "../api/validator-swarm.ts";
import { pods } from "../kube/kinds.ts";
import { arrayAt, isRecord, keyOf, type StoredObject } from "../kube/object-types-and-accessors.ts";
import type { WriteResult } from "../kube/writer.ts";
import {
  annotationsAnnotation,
  identityOf,
  labelsAnnotation,
  refusedResources,
  resourcesAnnotation,
  userPodMetadata,
} from "../objects/names.ts";
import { resourcesOf } from "../plan/rollout/revision.ts";
import { type EnsureResult, ensured } from "./ensure-result.ts";
import { type ConfigurationContext, ensureConfiguration } from "./validator-config.ts";

export async function updateRunningPods(context: ConfigurationContext): Promise<EnsureResult> {
  const { swarm, objects, writes } = context;
  const key = keyOf(swarm);
  let refused: EnsureResult = ensured;
  for (const pod of objects.childrenOf(pods, key)) {
    if (!identityOf(pod) || pod.metadata.deletionTimestamp !== undefined) continue;
    const configured = await ensureConfiguration(context, pod);
    if (configured.kind === "failed") return configured;
    if (configured.kind === "refused") refused = configured;
    const result = await updatePod(context, pod);
    if (result?.kind === "unavailable") return { kind: "failed", retryAfterMs: result.retryAfterMs };
    if (result?.kind === "applied" || result?.kind === "unchanged") writes.expectWrite(key, pods, result.object);
    if (result?.kind === "invalid" || result?.kind === "forbidden")
      refused = { kind: "refused", message: `Pod ${pod.metadata.name}: ${result.message}` };
  }
  return refused;
}

/** Updates one pod; undefined when nothing has to change. */
async function updatePod({ spec, writer }: ConfigurationContext, pod: StoredObject): Promise<WriteResult | undefined> {
  const { labels = {}, annotations = {} } = pod.metadata;
  const given = userPodMetadata(spec);
  const wanted = resourcesOf(spec);
  let has = annotations[resourcesAnnotation] ?? "";
  if (has !== wanted && has !== refusedResources(wanted)) {
    const resize = { spec: { containers: withResources(pod, podResources(spec).validator) } };
    const resized = await writer.merge(pods, pod, resize, { subresource: "resize" });
    if (resized.kind === "unavailable" || resized.kind === "conflict") return resized;
    has = resized.kind === "applied" || resized.kind === "unchanged" ? wanted : refusedResources(wanted);
  }
  const desired = { ...given.annotations, [resourcesAnnotation]: has };
  const metadata = {
    labels: diffMetadata(labels, given.labels, annotations[labelsAnnotation]),
    annotations: diffMetadata(annotations, desired, annotations[annotationsAnnotation]),
  };
  const isSame = Object.keys({ ...metadata.labels, ...metadata.annotations }).length === 0;
  return isSame ? undefined : writer.merge(pods, pod, { metadata });
}

/**
 * A merge patch replaces lists as a whole; a resize uses only the resources in them. Containers that a service mesh has
 * added keep theirs.
 */
const withResources = ({ spec }: StoredObject, resources: ValidatorSwarmSpec["resources"]) =>
  arrayAt(spec, "containers").map((container) =>
    isRecord(container) && container["name"] === "validator" ? { ...container, resources } : container,
  );

type Values = Readonly<Record<string, string>>;

/**
 * Changes to write. Null removes a value that the spec gave before (`names`, separated by spaces) and no longer gives.
 */
function diffMetadata(current: Values, desired: Values, names = ""): Readonly<Record<string, string | null>> {
  const gone = names.split(" ").filter((name) => name in current && !(name in desired));
  const changed = Object.entries(desired).filter(([name, value]) => current[name] !== value);
  return Object.fromEntries([...gone.map((name) => [name, null] as const), ...changed]);
}
