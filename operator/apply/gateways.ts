/**
 * Applies the gateways' objects according to the spec and the rollout. A failure here does not block the rest of the
 * reconcile.
 */

import { configMaps, deployments, pods, statefulSets } from "../kube/kinds.ts";
import { idOf, isRecord, type Kind, type KubeObject, type StoredObject } from "../kube/object-types-and-accessors.ts";
import {
  type GatewayInput,
  gatewayComponents,
  gatewayObjects,
  gatewayPods,
  ungranted,
  unpushed,
} from "../objects/gateway.ts";
import { componentOf, gatewayGroupLabel, gatewayTlsSecret } from "../objects/names.ts";
import type { GatewayRevisions } from "../plan/blue-green/gateways.ts";
import { readDirectory } from "../sites/records.ts";
import { contains } from "./compare.ts";
import type { ApplyContext } from "./context.ts";
import { combineResults, type EnsureResult, ensured } from "./ensure-result.ts";
import { applyOwned, ensureOwned, removeUnwanted, trackApply } from "./owned-objects.ts";
import { removeObject } from "./remove-object.ts";
import { presentNameOf, resolveRevision } from "./revisions.ts";
import { withRunningTemplate } from "./running-template.ts";
import { carryCursors, type LeaseAccess } from "./webhook-cursors.ts";

export interface GatewayContext extends ApplyContext, Pick<GatewayInput, "validators" | "shards"> {
  readonly revisions: GatewayRevisions;
  /** Absent where gateways are models, which have no cursors. */
  readonly leases?: LeaseAccess | undefined;
  /** Removes a certificate by the name of its Secret. */
  readonly withdraw?: (secret: string) => Promise<EnsureResult> | undefined;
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
  const carried = context.leases ? await carryCursors(context, context.leases) : ensured;
  if (carried.kind === "failed") return carried;
  let refused = combineResults([describeLeftOut(input), carried]);
  for (const { kind, object } of wanted) {
    const result = await ensureObject(context, kind, object);
    // A refusal for one object does not block updates to the others.
    refused = combineResults([refused, result]);
  }
  // The operator lists no Secrets, so only its ConfigMap leads to the certificate of a former group.
  const withdrawCertificate = async ({ kind, metadata: { labels } }: StoredObject) => {
    const group = kind === configMaps.kind ? labels?.[gatewayGroupLabel] : undefined;
    return (group !== undefined && context.withdraw?.(gatewayTlsSecret(swarm.metadata.name, group))) || ensured;
  };
  refused = combineResults([refused, await removeUnwanted(context, gatewayComponents, wanted, withdrawCertificate)]);
  for (const object of gatewayPods(input, platform, objects.childrenOf(pods, id))) {
    if (contains(objects.get(pods, idOf(object)), object)) continue;
    // The pod may be gone by now, and then needs nothing.
    const written = await writer.apply(pods, object);
    if (written.kind === "unavailable") return { kind: "failed", retryAfterMs: written.retryAfterMs };
    if (written.kind === "applied") writes.expectWrite(id, pods, written.object);
  }
  return refused;
}

/**
 * Removes all that runs the gateway program under the swarm's name, whoever owns it. `kubectl delete --cascade=orphan`
 * leaves an earlier swarm's gateways running, and they would follow the next chain.
 */
export async function removeGateways(context: ApplyContext): Promise<EnsureResult> {
  const results: EnsureResult[] = [];
  for (const kind of [deployments, statefulSets])
    for (const found of context.objects.childrenOf(kind, idOf(context.swarm)))
      if (gatewayComponents.some((each) => each === componentOf(found)) && !found.metadata.deletionTimestamp)
        results.push(await removeObject(context, kind, found));
  return combineResults(results);
}

function describeLeftOut(input: GatewayInput): EnsureResult {
  const banks = ungranted(input).join(", ");
  const webhooks = unpushed(input).join(", ");
  const messages = [
    banks &&
      `Gateways do not serve ${banks}. Propose change-site with them among this site's institutions, or remove them from the spec.`,
    webhooks &&
      `Gateways do not call the webhooks of ${webhooks}: with these shards, their Lease has no room for more cursors. Remove a webhook's url, or move its bank to another group.`,
  ];
  return combineResults(messages.map((message) => (message === "" ? ensured : { kind: "refused", message })));
}

/**
 * Workloads whose replicas another field manager owns, as cached at the time of the conflict. Replicas are applied
 * again only once the object has changed, not in every reconcile.
 */
const scaledByOthers = new WeakSet<StoredObject>();

async function ensureObject(context: GatewayContext, kind: Kind, built: KubeObject): Promise<EnsureResult> {
  const { swarm, spec, platform, objects, writer } = context;
  const known = objects.get(kind, idOf(built));
  const nameOf = (revision: string) => presentNameOf(context, revision);
  const object = withRunningTemplate(known, built, { operator: platform.image, owner: swarm, nameOf });
  const possible = known ? withClaimsOf(known, object) : object;
  const wanted = { kind, object: possible };
  // Only gateways may be scaled by others: two netting writers would keep two journals. Hibernation overrides that.
  if (!known || kind !== deployments || spec.hibernate) return ensureOwned(context, wanted);
  const unscaled = { kind, object: withoutReplicas(possible) };
  if (scaledByOthers.has(known)) return ensureOwned(context, unscaled);
  const result = await applyOwned(writer, wanted, known, { force: false });
  if (result.kind !== "conflict" || result.conflict.kind !== "fields") return trackApply(context, wanted, result);
  // An autoscaler or `kubectl scale` owns the replicas until it releases the field.
  if (!result.conflict.fields.some(({ field }) => field === ".spec.replicas")) return ensureOwned(context, wanted);
  scaledByOthers.add(known);
  return ensureOwned(context, unscaled);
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

function withoutReplicas({ spec, ...rest }: KubeObject): KubeObject {
  if (!isRecord(spec)) return rest;
  const { replicas: _, ...others } = spec;
  return { ...rest, spec: others };
}
