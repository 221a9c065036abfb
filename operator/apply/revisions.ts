/**
 * Keeps records of revisions: a pod may have to be made from a spec that the swarm no longer has. Each is a ConfigMap
 * named by its content, as a Deployment keeps ReplicaSets.
 */
import type { ValidatorSwarmSpec } from "../api/validator-swarm.ts";
import { configMaps, deployments, pods, statefulSets } from "../kube/kinds.ts";
import { idOf, objectId } from "../kube/object-types-and-accessors.ts";
import { genesisName, imageAnnotation, revisionAnnotation, revisionName } from "../objects/names.ts";
import { readRevision, retainedImage, revisionObject } from "../objects/state-config-maps.ts";
import { revisionAliases, revisionOf, specOfRevision } from "../plan/rollout/revision.ts";
import type { ApplyContext } from "./context.ts";
import { type EnsureResult, ensured } from "./ensure-result.ts";
import { ensureOwned } from "./owned-objects.ts";
import { trackWrite } from "./pending-write-expectations.ts";
import { removeObject } from "./remove-object.ts";

/**
 * Records the present spec before a status names its revision or a pod is made from it; the spec may change at any
 * moment after that.
 */
export function recordRevision(context: ApplyContext): Promise<EnsureResult> {
  // A record that an earlier swarm of this name owns would be deleted with that swarm, so this swarm takes it over.
  return ensureOwned(context, { kind: configMaps, object: revisionObject(context.swarm, context.spec) });
}

/** Records the seats' image where a swarm that is applied again on retained volumes finds it. */
export async function recordImage(
  { swarm, objects, writer, writes }: ApplyContext,
  image: string | undefined,
): Promise<EnsureResult> {
  const { name, namespace } = swarm.metadata;
  const genesis = objects.get(configMaps, objectId(namespace, genesisName(name)));
  if (!genesis || image === undefined || retainedImage(genesis) === image) return ensured;
  const metadata = { annotations: { [imageAnnotation]: image } };
  return trackWrite(writes, idOf(swarm), configMaps, await writer.merge(configMaps, genesis, { metadata }));
}

interface ResolvedRevision {
  readonly kind: "resolved";
  readonly revision: string;
  readonly spec: ValidatorSwarmSpec;
}

/** The name that this operator gives to a revision, which a former one may have named otherwise. */
export function presentNameOf({ swarm, spec, objects }: ApplyContext, revision: string): string {
  const records = objects.childrenOf(configMaps, idOf(swarm)).flatMap((each) => readRevision(each) ?? []);
  return revisionAliases(spec, records).get(revision) ?? revision;
}

/** The spec that pods of a revision are made from, or a refusal when no record has it any more. */
export function resolveRevision(
  { swarm, spec, objects }: ApplyContext,
  revision: string,
): ResolvedRevision | Extract<EnsureResult, { kind: "refused" }> {
  const { name, namespace } = swarm.metadata;
  const record = revisionName(name, revision);
  const kept = objects.get(configMaps, objectId(namespace, record));
  const own = specOfRevision(spec, revision, readRevision(kept));
  if (own) return { kind: "resolved", revision, spec: own };
  const message = `ConfigMap ${record}, from which its pod is made, is missing or was changed. Restore it, or set the spec back to its former values.`;
  return { kind: "refused", message };
}

/**
 * Removes the records that neither the spec, a pod nor any of these states of the planner names. They include the older
 * one that the current plan was made from.
 */
export async function pruneRevisions(
  context: ApplyContext,
  states: readonly (RevisionsInUse | undefined)[],
): Promise<EnsureResult> {
  const { swarm, spec, objects } = context;
  const id = idOf(swarm);
  const workloads = [pods, deployments, statefulSets].flatMap((kind) => objects.childrenOf(kind, id));
  const running = workloads.flatMap(({ metadata }) => metadata.annotations?.[revisionAnnotation] ?? []);
  const named = [revisionOf(spec), ...running, ...states.flatMap((state) => revisionsIn(state))];
  const wanted = new Set(named.map((revision) => revisionName(swarm.metadata.name, revision)));
  for (const record of objects.childrenOf(configMaps, id)) {
    if (readRevision(record) === undefined || wanted.has(record.metadata.name)) continue;
    const removed = await removeObject(context, configMaps, record);
    if (removed.kind !== "ensured") return removed;
  }
  return ensured;
}

interface RevisionsInUse {
  readonly revision?: string | undefined;
  readonly rollout?: { readonly from: string; readonly to: string } | undefined;
}

function revisionsIn({ revision, rollout }: RevisionsInUse = {}): readonly string[] {
  return [revision, rollout?.from, rollout?.to].flatMap((each) => each ?? []);
}
