/**
 * Applies the gateways' objects according to the spec and the rollout. A failure here does not block the rest of the
 * reconcile.
 */

import { configMaps, deployments, pods, statefulSets } from "../kube/kinds.ts";
import {
  arrayAt,
  isRecord,
  type Kind,
  type KubeObject,
  keyOf,
  numberAt,
  type StoredObject,
  textAt,
} from "../kube/objects.ts";
import type { WriteResult } from "../kube/writer.ts";
import { type GatewayInput, gatewayObjects, gatewayPods } from "../objects/gateway.ts";
import { isServing } from "../objects/gateway-status.ts";
import { gatewayName, greenGatewayName, operatorName } from "../objects/names.ts";
import type { Platform } from "../objects/platform.ts";
import type { GatewayRevisions } from "../plan/blue-green/gateways.ts";
import { contains } from "./compare.ts";
import { type EnsureResult, ensured } from "./ensure-result.ts";
import { trackWrite } from "./expectations.ts";
import { removeObject } from "./remove-object.ts";
import { type RevisionContext, resolveRevision } from "./revisions.ts";

export interface GatewayContext extends RevisionContext, Pick<GatewayInput, "validators" | "protocolVersion"> {
  readonly revisions: GatewayRevisions;
  readonly platform: Platform;
}

export async function ensureGateways(context: GatewayContext): Promise<EnsureResult> {
  const { swarm, spec, validators, protocolVersion, revisions, platform, objects, writer, writes } = context;
  const key = keyOf(swarm);
  const serving = resolveRevision(context, revisions.serving);
  const green = revisions.green === undefined ? undefined : resolveRevision(context, revisions.green);
  if (serving.kind === "refused") return serving;
  if (green?.kind === "refused") return green;
  const order: GatewayInput = { swarm, spec, validators, protocolVersion, serving, green };
  const wanted = gatewayObjects(order, platform);
  let refused: EnsureResult = ensured;
  for (const { kind, object } of wanted) {
    const result = await ensureObject(context, kind, object);
    if (result.kind === "failed") return result;
    // A conflicting edit of one object does not block updates to the others.
    if (result.kind === "refused") refused = result;
  }
  const scaled = await keepFormerScale(context);
  if (scaled.kind !== "ensured") return scaled;
  for (const found of findObsoleteDeployments(context)) {
    const removed = await removeObject({ writer, writes, key }, deployments, found);
    if (removed.kind !== "ensured") return removed;
  }
  for (const object of gatewayPods(order, platform, objects.childrenOf(pods, key))) {
    if (contains(objects.get(pods, keyOf(object)), object)) continue;
    // The pod may be gone by now, and then needs nothing.
    const written = await writer.apply(pods, object);
    if (written.kind === "unavailable") return { kind: "failed", retryAfterMs: written.retryAfterMs };
    if (written.kind === "applied") writes.expectWrite(key, pods, written.object);
  }
  return refused.kind === "refused" ? refused : checkStorageClass(context, wanted);
}

/**
 * Workloads whose replicas another field manager owns, as cached at the time of the conflict. Replicas are applied
 * again only once the object has changed, not in every reconcile.
 */
const scaledByOthers = new WeakSet<StoredObject>();

async function ensureObject(context: GatewayContext, kind: Kind, object: KubeObject): Promise<EnsureResult> {
  const { swarm, spec, objects, writer, writes } = context;
  const known = objects.get(kind, keyOf(object));
  const possible = known ? withClaimsOf(known, object) : object;
  // The operator is the only writer of the ConfigMap, and hibernation overrides any external scaler.
  const force = kind === configMaps ? known !== undefined : kind === statefulSets && spec.hibernate;
  const wanted = known && !force && scaledByOthers.has(known) ? withoutReplicas(possible) : possible;
  if (known && contains(known, wanted)) return ensured;
  let result = await writer.apply(kind, wanted, { force });
  if (isScaledByOthers(result)) {
    if (known) scaledByOthers.add(known);
    result = await writer.apply(kind, withoutReplicas(wanted));
  }
  return trackWrite(writes, keyOf(swarm), kind, result);
}

/** The StatefulSet, and the Deployment of an operator that had none. */
function servingWorkloads({ swarm, objects }: GatewayContext) {
  const metadata = { ...swarm.metadata, name: gatewayName(swarm.metadata.name) };
  return { set: objects.get(statefulSets, keyOf({ metadata })), former: objects.get(deployments, keyOf({ metadata })) };
}

/** Number of gateways that an autoscaler or a person gave the Deployment; 0 if the operator did, by an older spec. */
function formerScale(former: StoredObject | undefined): number {
  const isOwn = (former?.metadata.managedFields ?? []).some((entry) => {
    const fields = isRecord(entry) && isRecord(entry["fieldsV1"]) ? entry["fieldsV1"]["f:spec"] : undefined;
    return textAt(entry, "manager") === operatorName && isRecord(fields) && "f:replicas" in fields;
  });
  return isOwn ? 0 : (numberAt(former?.["spec"], "replicas") ?? 0);
}

/**
 * Scales the StatefulSet to the replicas that another manager gave the Deployment it replaces. After a merge the field
 * still counts as externally owned, so it stays.
 */
async function keepFormerScale(context: GatewayContext): Promise<EnsureResult> {
  const { swarm, spec, writer, writes } = context;
  const { set, former } = servingWorkloads(context);
  const replicas = formerScale(former);
  if (!set || spec.hibernate || replicas <= (numberAt(set["spec"], "replicas") ?? 1)) return ensured;
  return trackWrite(writes, keyOf(swarm), statefulSets, await writer.merge(statefulSets, set, { spec: { replicas } }));
}

/**
 * Deployments that are no longer needed: the gateway of a rollout that is over, whose result is in the status, and
 * those of an operator that had no StatefulSets, once as many others take payments.
 */
function findObsoleteDeployments(context: GatewayContext): readonly StoredObject[] {
  const { swarm, revisions, objects } = context;
  const { set, former } = servingWorkloads(context);
  const isReplaced = set && isServing(set, formerScale(former));
  const green = keyOf({ metadata: { ...swarm.metadata, name: greenGatewayName(swarm.metadata.name) } });
  return [isReplaced ? former : undefined, revisions.green === undefined ? objects.get(deployments, green) : undefined]
    .filter((found) => found !== undefined)
    .filter(({ metadata }) => metadata.deletionTimestamp === undefined);
}

/**
 * A StatefulSet's templates of volume claims cannot change, so they are applied as they are. The volumes themselves
 * grow (`volumes.ts`).
 */
function withClaimsOf(known: StoredObject, object: KubeObject): KubeObject {
  const [was, spec] = [known["spec"], object["spec"]];
  if (!isRecord(was) || !isRecord(spec) || was["volumeClaimTemplates"] === undefined) return object;
  return { ...object, spec: { ...spec, volumeClaimTemplates: was["volumeClaimTemplates"] } };
}

/** Refuses another StorageClass than the one that the gateways' volumes have. */
function checkStorageClass({ objects }: GatewayContext, wanted: ReturnType<typeof gatewayObjects>): EnsureResult {
  const differs = wanted.find(({ kind, object }) => {
    const known = objects.get(kind, keyOf(object));
    return known !== undefined && classOf(known) !== classOf(object);
  });
  if (!differs) return ensured;
  const again = `kubectl delete statefulset ${differs.object.metadata.name} --cascade=orphan`;
  return {
    kind: "refused",
    message: `The gateways' volumes keep their StorageClass. Set it back, or have the StatefulSet made again (${again}): gateways then get a volume of the new class once theirs is deleted.`,
  };
}

function classOf({ spec }: KubeObject): string {
  const [template] = arrayAt(spec, "volumeClaimTemplates");
  return textAt(isRecord(template) ? template["spec"] : undefined, "storageClassName");
}

/** Whether an autoscaler or `kubectl scale` owns the replicas field. It keeps ownership until it releases the field. */
function isScaledByOthers(result: WriteResult): boolean {
  return (
    result.kind === "conflict" &&
    result.conflict.kind === "fields" &&
    result.conflict.fields.every(({ field }) => field === ".spec.replicas")
  );
}

function withoutReplicas({ spec, ...rest }: KubeObject): KubeObject {
  if (!isRecord(spec)) return rest;
  const { replicas: _, ...others } = spec;
  return { ...rest, spec: others };
}
