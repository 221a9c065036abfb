/**
 * Keeps records of revisions: a pod may have to be made from a spec that the swarm no longer has. Each is a ConfigMap
 * named by its content, as a Deployment keeps ReplicaSets.
 */
import type { ValidatorSwarmSpec } from "../api/validator-swarm.ts";
import { configMaps, deployments, pods, statefulSets } from "../kube/kinds.ts";
import { idOf, objectId } from "../kube/object-types-and-accessors.ts";
import { genesisName, imageAnnotation, revisionAnnotation, revisionName } from "../objects/names.ts";
import { readRevision, retainedImage, revisionObject } from "../objects/state-config-maps.ts";
import { releaseIdOf, settingsIdOf } from "../plan/revision-name.ts";
import { revisionAliases, revisionOf, revisionOfRecord, specOfRevision } from "../plan/rollout/revision.ts";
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

const recordsOf = ({ swarm, objects }: ApplyContext): readonly string[] =>
  objects.childrenOf(configMaps, idOf(swarm)).flatMap((each) => readRevision(each) ?? []);

/** The name that this operator gives to a revision, which a former one may have named otherwise. */
export const presentNameOf = (context: ApplyContext, revision: string): string =>
  revisionAliases(context.spec, recordsOf(context))(revision);

/** The spec that pods of a revision are made from, or a refusal when no record has it any more. */
export function resolveRevision(
  context: ApplyContext,
  revision: string,
): ResolvedRevision | Extract<EnsureResult, { kind: "refused" }> {
  const own = specOfRevision(context.spec, revision, recordsOf(context));
  if (own) return { kind: "resolved", revision, spec: own };
  const record = revisionName(context.swarm.metadata.name, revision);
  const message = `ConfigMap ${record}, from which its pod is made, is missing or was changed. Restore it, or set the spec back to its former values.`;
  return { kind: "refused", message };
}

/**
 * Keeps one record for each release and each set of settings that the spec, a pod or any of these states of the planner
 * names, and removes the others. The states include the older one that the current plan was made from.
 */
export async function pruneRevisions(
  context: ApplyContext,
  states: readonly (RevisionsInUse | undefined)[],
): Promise<EnsureResult> {
  const { swarm, spec, objects } = context;
  const id = idOf(swarm);
  const workloads = [pods, deployments, statefulSets].flatMap((kind) => objects.childrenOf(kind, id));
  const running = workloads.flatMap(({ metadata }) => metadata.annotations?.[revisionAnnotation] ?? []);
  const current = revisionOf(spec);
  const wanted = new Set([...running.flatMap(partsOf), ...states.flatMap((state) => partsIn(state))]).difference(
    new Set(partsOf(current)),
  );
  const byName = objects.childrenOf(configMaps, id).toSorted((a, b) => a.metadata.name.localeCompare(b.metadata.name));
  for (const record of byName) {
    const text = readRevision(record);
    if (text === undefined || revisionOfRecord(text) === current) continue;
    const needed = partsOf(revisionOfRecord(text)).filter((part) => wanted.delete(part));
    const removed = needed.length > 0 ? ensured : await removeObject(context, configMaps, record);
    if (removed.kind !== "ensured") return removed;
  }
  return ensured;
}

const partsOf = (revision: string) => [releaseIdOf(revision), settingsIdOf(revision)];

interface RevisionsInUse {
  readonly revision?: string | undefined;
  readonly rollout?: { readonly from: string; readonly to: string; readonly settings?: string | undefined } | undefined;
}

function partsIn({ revision, rollout }: RevisionsInUse = {}): readonly string[] {
  return [revision, rollout?.from, rollout?.to, rollout?.settings].flatMap((each) => each ?? []);
}
