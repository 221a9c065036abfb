/**
 * Controls who reaches the seats; this needs no plan. The NetworkPolicy exists before the first pod. A seat's Service
 * selects its present holder, and keeps its address for as long as the seat exists.
 */
import type { ValidatorSwarmSpec, ValidatorSwarmStatus } from "../api/validator-swarm.ts";
import type { ObjectCache } from "../kube/informers.ts";
import { networkPolicies, services } from "../kube/kinds.ts";
import { type Kind, type KubeObject, keyOf, type StoredObject } from "../kube/objects.ts";
import type { Writer } from "../kube/writer.ts";
import { seatLabel } from "../objects/names.ts";
import { networkPolicyObject } from "../objects/network-policy.ts";
import type { Platform } from "../objects/platform.ts";
import { seatServiceObject } from "../objects/service.ts";
import { contains } from "./compare.ts";
import type { EnsureResult } from "./ensure-result.ts";
import { type Expectations, trackWrite } from "./expectations.ts";
import { removeObject } from "./remove-object.ts";

export interface PolicyContext {
  readonly swarm: StoredObject;
  readonly spec: ValidatorSwarmSpec;
  readonly platform: Platform;
  readonly objects: ObjectCache;
  readonly writer: Writer;
  readonly writes: Expectations;
}

export interface ExposureContext extends PolicyContext {
  /** Seats in the newest epoch. */
  readonly seats: ValidatorSwarmStatus["seats"];
}

/**
 * Applies the NetworkPolicy. Without it the operator could not ask the first validators for their keys in a namespace
 * that denies traffic by default.
 */
export async function ensureNetworkPolicy(context: PolicyContext): Promise<EnsureResult> {
  const { swarm, spec, platform } = context;
  // On the devnet everything listens on the loopback address only.
  if (platform.operatorNamespace === undefined) return { kind: "ensured" };
  return ensureObject(context, networkPolicies, networkPolicyObject(swarm, spec, platform.operatorNamespace));
}

async function ensureObject(context: PolicyContext, kind: Kind, object: KubeObject): Promise<EnsureResult> {
  const { swarm, objects, writer, writes } = context;
  if (contains(objects.get(kind, keyOf(object)), object)) return { kind: "ensured" };
  const result = trackWrite(writes, keyOf(swarm), kind, await writer.apply(kind, object));
  if (result.kind !== "refused") return result;
  return { kind: "refused", message: `${kind.kind} ${object.metadata.name}: ${result.message}` };
}

/**
 * Applies the Service of every exposed seat and removes the others. A refusal for one object does not stop the rest.
 */
export async function ensureSeatServices(context: ExposureContext): Promise<EnsureResult> {
  const { swarm, spec, seats, objects, writer, writes } = context;
  const key = keyOf(swarm);
  const exposed = spec.exposure.type === "ClusterIP" ? [] : seats;
  let refused: EnsureResult = { kind: "ensured" };
  for (const { name: seat, identity, generation } of exposed) {
    // While a seat has no holder, its Service stays as it is.
    if (identity === "") continue;
    const kept = await ensureObject(context, services, seatServiceObject(swarm, spec, { seat, generation }));
    if (kept.kind === "failed") return kept;
    if (kept.kind === "refused") refused = kept;
  }
  for (const service of objects.childrenOf(services, key)) {
    const { labels, deletionTimestamp } = service.metadata;
    const seat = labels?.[seatLabel];
    if (seat === undefined || deletionTimestamp !== undefined || exposed.some((each) => each.name === seat)) continue;
    const removed = await removeObject({ writer, writes, key }, services, service);
    if (removed.kind === "failed") return removed;
    if (removed.kind === "refused") refused = removed;
  }
  return refused;
}
