/**
 * Expands volumes to the sizes in the spec; they never shrink, and their StorageClass determines how they expand. Also
 * applies the retain policy to gateway volumes when the swarm is deleted.
 */
import { volumeSizes } from "../api/capacity.ts";
import { compareQuantities } from "../api/rules/quantities.ts";
import type { ValidatorSwarmSpec } from "../api/validator-swarm.ts";
import { persistentVolumeClaims } from "../kube/kinds.ts";
import { isRecord, type KubeObject, keyOf, type StoredObject, textAt } from "../kube/object-types-and-accessors.ts";
import { buildManifest } from "../kube/typed-manifest-builder.ts";
import { componentOf } from "../objects/names.ts";
import { keyRecord, readVolume } from "../objects/volume.ts";
import type { ApplyContext } from "./context.ts";
import { combineResults, type EnsureResult, ensured } from "./ensure-result.ts";
import { removeObject } from "./remove-object.ts";

export interface VolumesContext extends ApplyContext {
  /** PersistentVolumeClaims of the swarm. */
  readonly claims: readonly StoredObject[];
}

export async function expandVolumes({ claims, swarm, spec, writer, writes }: VolumesContext): Promise<EnsureResult> {
  let refused: EnsureResult = ensured;
  for (const claim of claims) {
    const wanted = desiredClaim(claim, spec);
    if (!wanted || claim.metadata.deletionTimestamp !== undefined || !isSmaller(claim, wanted.size)) continue;
    const { size, annotations } = wanted;
    const { name, namespace, uid } = claim.metadata;
    const object = buildManifest("PersistentVolumeClaim", {
      metadata: { name, ...(namespace === undefined ? {} : { namespace }), uid, annotations },
      spec: { resources: { requests: { storage: size } } },
    });
    // The field manager of the creation owns the original size, so the apply has to take it over.
    const result = await writer.apply(persistentVolumeClaims, object, { force: true });
    if (result.kind === "unavailable") return { kind: "failed", retryAfterMs: result.retryAfterMs };
    if (result.kind === "applied" || result.kind === "unchanged")
      writes.expectWrite(keyOf(swarm), persistentVolumeClaims, result.object);
    else refused = { kind: "refused", message: `${keyOf(claim)} cannot grow to ${size}: ${result.message}` };
  }
  return refused;
}

/**
 * Deletes the gateways' volumes with their swarm, or keeps them, as the spec says by now. A StatefulSet would do what
 * the spec said when a volume last had a pod: that of a gateway that was scaled away has none.
 */
export async function applyGatewayRetainPolicy(context: VolumesContext): Promise<EnsureResult> {
  const { claims, spec } = context;
  if (spec.storage.retainPolicy !== "Delete") return ensured;
  const results: EnsureResult[] = [];
  for (const claim of claims)
    if (componentOf(claim) === "gateway" && claim.metadata.deletionTimestamp === undefined)
      results.push(await removeObject(context, persistentVolumeClaims, claim));
  return combineResults(results);
}

/** Size of a claim by the spec, and the annotations that the operator applies with it; undefined for others' claims. */
function desiredClaim(claim: StoredObject, spec: ValidatorSwarmSpec) {
  if (componentOf(claim) === "gateway") return { size: volumeSizes(spec).gateway, annotations: {} };
  const keys = readVolume(claim)?.keys;
  // A claim without recorded keys is left alone, because this apply would have to include them.
  return keys && { size: volumeSizes(spec).validator, annotations: keyRecord(keys) };
}

/** Whether the claim asks for less than `size`; false when one of them is not a quantity. */
export const isSmaller = (claim: StoredObject, size: string): boolean =>
  compareQuantities(sizeOf(claim) || size, size) < 0;

/** Size that a claim asks for; "" when it names none. */
export function sizeOf({ spec }: KubeObject): string {
  const resources = isRecord(spec) ? spec["resources"] : undefined;
  return textAt(isRecord(resources) ? resources["requests"] : undefined, "storage");
}
