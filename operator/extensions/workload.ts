/** Writes and removes the objects of one extension, and never touches those of another. */
import { failed, inProgress, type Progress } from "../api/progress.ts";
import { type EnsureResult, ensured } from "../apply/ensure-result.ts";
import { applyOwned, isApplied } from "../apply/owned-objects.ts";
import { type Expectations, trackWrite } from "../apply/pending-write-expectations.ts";
import { resizeStoreVolume } from "../apply/volume-lifecycle.ts";
import type { Run } from "../kube/controller-runtime.ts";
import { configMaps, deployments, persistentVolumeClaims, services } from "../kube/kinds.ts";
import { idOf, type KubeObject, type StoredObject } from "../kube/object-types-and-accessors.ts";
import { controllerOf } from "../kube/owner-reference.ts";
import type { WriteFailure } from "../kube/writer.ts";
import type { WantedObject } from "../objects/extension.ts";
import { componentOf, namedSwarmOf, swarmOf } from "../objects/names.ts";
import type { RunningSwarm } from "./swarm-view.ts";

export interface WorkloadContext {
  readonly run: Run;
  readonly writes: Expectations;
  /** The extension. */
  readonly owner: StoredObject;
}

/** `unknown`: the API server did not answer, which says nothing about the workload. */
export type Applied =
  { readonly kind: "unknown" } | { readonly kind: "known"; readonly obstacle?: Progress | undefined };

/**
 * `obstacle` says why the objects are not as wanted yet. While the swarm has a `hold`, nothing is written. A refused
 * change, such as a larger volume, holds up no other; but nothing is written after an object that is missing or
 * another's, because the pod would mount whatever has that name.
 */
export async function applyWorkload(
  context: WorkloadContext,
  { swarm, hold }: RunningSwarm,
  wanted: readonly WantedObject[],
): Promise<Applied> {
  const { run, writes, owner } = context;
  let obstacle: Progress | undefined;
  for (const { kind, object } of wanted) {
    const known = run.objects.get(kind, idOf(object));
    const foreign = known && whyForeign(owner, known, object);
    if (foreign) return { kind: "known", obstacle: foreign };
    if (known && kind !== persistentVolumeClaims && isApplied(known, object)) continue;
    if (known && kind === persistentVolumeClaims) {
      const fitted = hold ? ensured : await fitClaim(context, swarm, known, object);
      if (fitted.kind === "failed") return { kind: "unknown" };
      if (fitted.kind === "refused") obstacle ??= failed("VolumeRefused", fitted.message);
      continue;
    }
    if (hold) {
      // What a spec changes also changes the Deployment, so the rest of the configuration can wait unmentioned.
      if (kind !== configMaps) obstacle ??= hold;
      continue;
    }
    // The caches have only the operator's objects, and an apply would take over any other of this name.
    const failure = known ? undefined : await run.writer.tryCreate(kind, object);
    const result = failure ?? (await applyOwned(run.writer, { kind, object }, known, { force: true }));
    if (result.kind === "unavailable") return { kind: "unknown" };
    if ("message" in result) {
      if (!known) return { kind: "known", obstacle: refusalOf(object, result) };
      obstacle ??= refusalOf(object, result);
      continue;
    }
    writes.expectWrite(idOf(swarm), kind, result.object);
    if (kind === deployments && result.object.metadata.generation !== known?.metadata.generation)
      obstacle ??= inProgress("Updating", `${titleOf(object)} has been written, and its pod is to follow.`);
  }
  return { kind: "known", obstacle };
}

/** The retain policy comes first and on its own, because a new size may be refused. */
async function fitClaim(
  { run: { writer }, writes }: WorkloadContext,
  swarm: StoredObject,
  known: StoredObject,
  wanted: KubeObject,
): Promise<EnsureResult> {
  if (hasSameController(known, wanted)) return resizeStoreVolume({ swarm, writer, writes }, known, wanted);
  const metadata = { ownerReferences: wanted.metadata.ownerReferences ?? null };
  return trackWrite(
    writes,
    idOf(swarm),
    persistentVolumeClaims,
    await writer.merge(persistentVolumeClaims, known, { metadata }),
  );
}

/** Removes all but the volume. What is not removed now is tried again in the next reconcile. */
export async function removeWorkload({ run, writes, owner }: WorkloadContext): Promise<void> {
  for (const kind of [deployments, services, configMaps])
    for (const found of run.objects.childrenOf(kind, namedSwarmOf(owner))) {
      if (controllerOf(found)?.uid !== owner.metadata.uid || found.metadata.deletionTimestamp !== undefined) continue;
      const result = await run.writer.remove(kind, found.metadata);
      if (result.kind === "applied") writes.expectDeletion(namedSwarmOf(owner), kind, found);
    }
}

const titleOf = ({ kind, metadata }: KubeObject) => `${kind} ${metadata.name}`;

const hasSameController = (a: KubeObject, b: KubeObject) => controllerOf(a)?.uid === controllerOf(b)?.uid;

const nameTaken = (object: KubeObject, by: string) =>
  failed("NameTaken", `${titleOf(object)} already exists, and belongs to ${by}. Remove it, or choose another name.`);

/** An object without a controller, such as a retained volume, is adopted if its labels are those wanted. */
function whyForeign(owner: StoredObject, known: StoredObject, wanted: KubeObject): Progress | undefined {
  const controller = controllerOf(known);
  if (controller?.uid === owner.metadata.uid) return undefined;
  const isAlike = swarmOf(known) === swarmOf(wanted) && componentOf(known) === componentOf(wanted);
  if (!isAlike) return nameTaken(known, `swarm ${swarmOf(known)}`);
  if (!controller && known.metadata.deletionTimestamp === undefined) return undefined;
  // Only one object at a time has a place under this name, so the other is on its way out.
  return inProgress("AwaitingPredecessor", `${titleOf(known)} of an earlier ${owner.kind} has not been removed yet.`);
}

function refusalOf(object: KubeObject, failure: WriteFailure): Progress {
  if (failure.kind === "conflict" && failure.conflict.kind === "exists") return nameTaken(object, "someone else");
  return failed("Refused", `${titleOf(object)} is refused: ${failure.message}`);
}
