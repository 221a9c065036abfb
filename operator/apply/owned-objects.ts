/**
 * The one rule by which an object follows the spec. It carries a digest of all that the operator last asked for, so a
 * field that has left the spec makes it differ as much as one that has come. Server-side apply then removes that field.
 */
import { hash } from "node:crypto";
import { configMaps, deployments, podDisruptionBudgets, services, statefulSets } from "../kube/kinds.ts";
import { idOf, type KubeObject, type StoredObject, textAt } from "../kube/object-types-and-accessors.ts";
import type { WriteResult, Writer } from "../kube/writer.ts";
import type { WantedObject } from "../objects/extension.ts";
import { annotated, droppedMetadataPatch } from "../objects/metadata.ts";
import { appliedAnnotation, type Component, componentOf, swarmOf } from "../objects/names.ts";
import { contains } from "./compare.ts";
import type { ApplyContext } from "./context.ts";
import { combineResults, type EnsureResult, ensured } from "./ensure-result.ts";
import { trackWrite } from "./pending-write-expectations.ts";
import { removeObject } from "./remove-object.ts";

function withDigest(object: KubeObject): KubeObject {
  const digest = hash("sha256", JSON.stringify(object)).slice(0, 16);
  return { ...object, metadata: annotated(object.metadata, { [appliedAnnotation]: digest }) };
}

/** Whether exactly `wanted` was last applied to the object, and nobody has changed any of it since. */
export const isApplied = (known: StoredObject | undefined, wanted: KubeObject): boolean =>
  known !== undefined && contains(known, withDigest(wanted));

/**
 * Makes an object as wanted; sends nothing if it is. By default the apply is forced over an object with the same
 * swarm's labels, because an edit by hand would otherwise keep every later change of the spec from it. Fields that only
 * others have set stay.
 */
export async function applyOwned(
  writer: Writer,
  { kind, object }: WantedObject,
  known: StoredObject | undefined,
  { force = known !== undefined && swarmOf(known) === swarmOf(object) } = {},
): Promise<WriteResult> {
  if (known && isApplied(known, object)) return { kind: "unchanged", object: known };
  // An apply removes only what nobody but an apply has set. Inherited metadata may also have come by a patch
  // (`inherited-metadata.ts`), and the apply would erase the only record of its names.
  const dropped = known && droppedMetadataPatch(known, object);
  if (!dropped) return writer.apply(kind, withDigest(object), { force });
  const { resourceVersion } = object.metadata;
  const patched = await writer.merge(kind, known, { metadata: { ...dropped, resourceVersion } });
  if ("message" in patched) return patched;
  // The patch has checked the caller's precondition, and made a new version.
  const precondition = resourceVersion && { resourceVersion: patched.object.metadata.resourceVersion };
  return writer.apply(kind, withDigest({ ...object, metadata: { ...object.metadata, ...precondition } }), { force });
}

type OwnerContext = Pick<ApplyContext, "swarm" | "objects" | "writer" | "writes">;

/** As `applyOwned`, for an object that the caches watch. A refusal names the object. */
export async function ensureOwned(context: OwnerContext, wanted: WantedObject): Promise<EnsureResult> {
  const known = context.objects.get(wanted.kind, idOf(wanted.object));
  const result = await applyOwned(context.writer, wanted, known);
  const isClassFixed =
    result.kind === "invalid" && result.causes.some(({ field }) => field === "spec.loadBalancerClass");
  return known && isClassFixed ? keepLoadBalancer(context, wanted, known) : trackApply(context, wanted, result);
}

/** Records the result of `applyOwned` for later reconciles to wait for. */
export function trackApply(
  { swarm, writes }: OwnerContext,
  { kind, object }: WantedObject,
  written: WriteResult,
): EnsureResult {
  if (written.kind === "unchanged") return ensured;
  const result = trackWrite(writes, idOf(swarm), kind, written);
  if (result.kind !== "refused") return result;
  return { kind: "refused", message: `${kind.kind} ${object.metadata.name}: ${result.message}` };
}

/**
 * A load balancer's class cannot change, and a new Service may get another address, so only a person replaces one. All
 * else is still applied: a seat's Service has to follow the seat to its next holder.
 */
async function keepLoadBalancer(
  context: OwnerContext,
  { kind, object }: WantedObject,
  known: StoredObject,
): Promise<EnsureResult> {
  const { name } = object.metadata;
  const loadBalancerClass = textAt(known["spec"], "loadBalancerClass") || undefined;
  const possible = { kind, object: { ...object, spec: { ...Object(object["spec"]), loadBalancerClass } } };
  const result = trackApply(context, possible, await applyOwned(context.writer, possible, known));
  if (result.kind !== "ensured") return result;
  return {
    kind: "refused",
    message: `Service ${name} keeps ${loadBalancerClass ? `the loadBalancerClass ${loadBalancerClass}` : "the default load balancer"}, which Kubernetes cannot change. Set the spec back, or run \`kubectl delete service ${name}\`: the new Service may get another address.`,
  };
}

/**
 * Removes the objects of these components that are not wanted. Volumes are not among them, because they may have the
 * only copy of their data. `prepare` runs before each removal, and prevents it unless it succeeds.
 */
export async function removeUnwanted(
  context: ApplyContext,
  components: readonly Component[],
  wanted: readonly WantedObject[],
  prepare: (object: StoredObject) => Promise<EnsureResult> = async () => ensured,
): Promise<EnsureResult> {
  const { swarm, objects } = context;
  const results: EnsureResult[] = [];
  for (const kind of [deployments, statefulSets, configMaps, services, podDisruptionBudgets])
    for (const found of objects.childrenOf(kind, idOf(swarm))) {
      const { name, ownerReferences = [], deletionTimestamp } = found.metadata;
      const isOwn = ownerReferences.some(({ uid }) => uid === swarm.metadata.uid);
      if (!isOwn || !components.some((each) => each === componentOf(found)) || deletionTimestamp !== undefined)
        continue;
      if (wanted.some((each) => each.kind === kind && each.object.metadata.name === name)) continue;
      const prepared = await prepare(found);
      results.push(prepared.kind === "ensured" ? await removeObject(context, kind, found) : prepared);
    }
  return combineResults(results);
}
