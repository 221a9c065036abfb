/**
 * Applies the gateways' objects according to the spec and the rollout. A failure here does not block the rest of the
 * reconcile.
 */

import { configMaps, deployments, pods, statefulSets } from "../kube/kinds.ts";
import {
  idOf,
  isRecord,
  type Kind,
  type KubeObject,
  objectId,
  type StoredObject,
} from "../kube/object-types-and-accessors.ts";
import type { WriteResult } from "../kube/writer.ts";
import {
  type GatewayInput,
  gatewayObjects,
  gatewayPods,
  ungranted,
  unpushed,
  unwantedObjects,
} from "../objects/gateway.ts";
import type { GatewayRevisions } from "../plan/blue-green/gateways.ts";
import { readDirectory } from "../sites/records.ts";
import { contains } from "./compare.ts";
import type { ApplyContext } from "./context.ts";
import { combineResults, type EnsureResult, ensured } from "./ensure-result.ts";
import { trackWrite } from "./pending-write-expectations.ts";
import { removeObject } from "./remove-object.ts";
import { presentNameOf, resolveRevision } from "./revisions.ts";
import { withRunningTemplate } from "./running-template.ts";

export interface GatewayContext extends ApplyContext, Pick<GatewayInput, "validators" | "shards"> {
  readonly revisions: GatewayRevisions;
}

export async function ensureGateways(context: GatewayContext): Promise<EnsureResult> {
  const { swarm, spec, validators, shards, revisions, platform, objects, writer, writes } = context;
  const id = idOf(swarm);
  const serving = resolveRevision(context, revisions.serving);
  const green = revisions.green === undefined ? undefined : resolveRevision(context, revisions.green);
  if (serving.kind === "refused") return serving;
  if (green?.kind === "refused") return green;
  const input: GatewayInput = {
    swarm,
    spec,
    validators,
    shards,
    serving,
    green,
    directory: readDirectory(swarm, objects),
  };
  const wanted = gatewayObjects(input, platform);
  let refused = describeLeftOut(input);
  for (const { kind, object } of wanted) {
    const result = await ensureObject(context, kind, object);
    // A conflicting edit of one object does not block updates to the others.
    refused = combineResults([refused, result]);
  }
  for (const { kind, name } of unwantedObjects(input)) {
    const found = objects.get(kind, objectId(swarm.metadata.namespace, name));
    const isOwn = found?.metadata.ownerReferences?.some(({ uid }) => uid === swarm.metadata.uid);
    if (!found || !isOwn || found.metadata.deletionTimestamp !== undefined) continue;
    refused = combineResults([refused, await removeObject(context, kind, found)]);
  }
  for (const object of gatewayPods(input, platform, objects.childrenOf(pods, id))) {
    if (contains(objects.get(pods, idOf(object)), object)) continue;
    // The pod may be gone by now, and then needs nothing.
    const written = await writer.apply(pods, object);
    if (written.kind === "unavailable") return { kind: "failed", retryAfterMs: written.retryAfterMs };
    if (written.kind === "applied") writes.expectWrite(id, pods, written.object);
  }
  return refused;
}

function describeLeftOut(input: GatewayInput): EnsureResult {
  const banks = ungranted(input).join(", ");
  const webhooks = unpushed(input).join(", ");
  const messages = [
    banks &&
      `Gateways do not serve ${banks}. Propose change-site with them among this site's institutions, or remove them from the spec.`,
    webhooks &&
      `Gateways do not call the webhooks of ${webhooks}: with these shards, their Lease has no room for more cursors. Remove a webhook's url.`,
  ];
  return combineResults(messages.map((message) => (message === "" ? ensured : { kind: "refused", message })));
}

/**
 * Workloads whose replicas another field manager owns, as cached at the time of the conflict. Replicas are applied
 * again only once the object has changed, not in every reconcile.
 */
const scaledByOthers = new WeakSet<StoredObject>();

async function ensureObject(context: GatewayContext, kind: Kind, built: KubeObject): Promise<EnsureResult> {
  const { swarm, spec, platform, objects, writer, writes } = context;
  const known = objects.get(kind, idOf(built));
  const nameOf = (revision: string) => presentNameOf(context, revision);
  const object = withRunningTemplate(known, built, { operator: platform.image, owner: swarm, nameOf });
  const possible = known ? withClaimsOf(known, object) : object;
  // The ConfigMap and the netting writer are the operator's alone: two writers would keep two journals. Hibernation
  // overrides any external scaler.
  const isOwn = kind === configMaps || kind === statefulSets;
  const force = isOwn ? known !== undefined : kind === deployments && spec.hibernate;
  const wanted = known && !force && scaledByOthers.has(known) ? withoutReplicas(possible) : possible;
  if (known && contains(known, wanted)) return ensured;
  let result = await writer.apply(kind, wanted, { force });
  if (isScaledByOthers(result)) {
    if (known) scaledByOthers.add(known);
    result = await writer.apply(kind, withoutReplicas(wanted));
  }
  return trackWrite(writes, idOf(swarm), kind, result);
}

/**
 * A StatefulSet's templates of volume claims cannot change, so they are applied as they are. The volume itself
 * grows (`volume-lifecycle.ts`).
 */
function withClaimsOf(known: StoredObject, object: KubeObject): KubeObject {
  const was = known["spec"];
  const spec = object["spec"];
  if (!isRecord(was) || !isRecord(spec) || was["volumeClaimTemplates"] === undefined) return object;
  return { ...object, spec: { ...spec, volumeClaimTemplates: was["volumeClaimTemplates"] } };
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
