/**
 * Keeps records of revisions: a pod may have to be made from a spec that the swarm no longer has. Each is a ConfigMap
 * named by its content, as a Deployment keeps ReplicaSets.
 */
import type { ValidatorSwarmSpec, ValidatorSwarmStatus } from "../api/validator-swarm.ts";
import type { ObjectCache } from "../kube/informers.ts";
import { configMaps, deployments, pods, statefulSets } from "../kube/kinds.ts";
import { keyOf, type StoredObject, objectKey } from "../kube/objects.ts";
import type { Writer } from "../kube/writer.ts";
import { revisionAnnotation, revisionName } from "../objects/names.ts";
import { readRevision, revisionObject } from "../objects/state-config-maps.ts";
import { revisionOf, specOfRevision } from "../plan/revision.ts";
import { contains } from "./compare.ts";
import type { EnsureResult } from "./ensure-result.ts";
import { type Expectations, trackWrite } from "./expectations.ts";
import { removeObject } from "./remove-object.ts";

export interface RevisionContext {
  readonly swarm: StoredObject;
  readonly spec: ValidatorSwarmSpec;
  readonly objects: ObjectCache;
  readonly writer: Writer;
  readonly writes: Expectations;
}

/**
 * Records the present spec before a status names its revision or a pod is made from it; the spec may change at any
 * moment after that.
 */
export async function recordRevision({ swarm, spec, objects, writer, writes }: RevisionContext): Promise<EnsureResult> {
  const record = revisionObject(swarm, spec);
  const known = objects.get(configMaps, keyOf(record));
  // A record that an earlier swarm of this name owns would be deleted with that swarm, so this swarm takes it over.
  if (known && contains(known, record)) return { kind: "ensured" };
  return trackWrite(writes, keyOf(swarm), configMaps, await writer.apply(configMaps, record));
}

interface ResolvedRevision {
  readonly kind: "resolved";
  readonly revision: string;
  readonly spec: ValidatorSwarmSpec;
}

/** The spec that pods of a revision are made from, or a refusal when no record has it any more. */
export function resolveRevision(
  { swarm, spec, objects }: Pick<RevisionContext, "swarm" | "spec" | "objects">,
  revision: string,
): ResolvedRevision | Extract<EnsureResult, { kind: "refused" }> {
  const { name, namespace } = swarm.metadata;
  const record = revisionName(name, revision);
  const kept = objects.get(configMaps, objectKey(namespace, record));
  const own = specOfRevision(spec, revision, readRevision(kept));
  return own
    ? { kind: "resolved", revision, spec: own }
    : {
        kind: "refused",
        message: `ConfigMap ${record}, from which its pod is made, is missing or was changed. Restore it, or set the spec back to its former values.`,
      };
}

/**
 * Removes the records that neither the spec, a pod nor any of these statuses names. The statuses include the older one
 * that the current plan was made from.
 */
export async function pruneRevisions(
  { swarm, spec, objects, writer, writes }: RevisionContext,
  statuses: readonly (ValidatorSwarmStatus | undefined)[],
): Promise<EnsureResult> {
  const key = keyOf(swarm);
  const made = [pods, deployments, statefulSets].flatMap((kind) => objects.childrenOf(kind, key));
  const run = made.flatMap(({ metadata }) => metadata.annotations?.[revisionAnnotation] ?? []);
  const named = [revisionOf(spec), ...run, ...statuses.flatMap(revisionsIn)];
  const wanted = new Set(named.map((revision) => revisionName(swarm.metadata.name, revision)));
  for (const record of objects.childrenOf(configMaps, key)) {
    if (readRevision(record) === undefined || wanted.has(record.metadata.name)) continue;
    const removed = await removeObject({ writer, writes, key }, configMaps, record);
    if (removed.kind !== "ensured") return removed;
  }
  return { kind: "ensured" };
}

function revisionsIn(status: ValidatorSwarmStatus | undefined): readonly string[] {
  const { revision, rollout } = status?.operatorState ?? {};
  return [revision, rollout?.from, rollout?.to].flatMap((each) => each ?? []);
}
