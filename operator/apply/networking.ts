/**
 * Controls who reaches the seats; this needs no plan. The NetworkPolicy exists before the first pod. A seat's Service
 * selects its present holder, and keeps its address for as long as the seat exists.
 */
import type { ValidatorSwarmStatus } from "../api/validator-swarm.ts";
import { networkPolicies, services } from "../kube/kinds.ts";
import { idOf } from "../kube/object-types-and-accessors.ts";
import { seatLabel } from "../objects/names.ts";
import { networkPolicyObject } from "../objects/network-policy.ts";
import { seatServiceObject, serviceObject } from "../objects/service.ts";
import { servicesOf } from "../plan/bootstrap.ts";
import type { ApplyContext } from "./context.ts";
import { combineResults, type EnsureResult, ensured } from "./ensure-result.ts";
import { ensureOwned } from "./owned-objects.ts";
import { removeObject } from "./remove-object.ts";

export interface ExposureContext extends ApplyContext {
  /** Seats in the newest epoch. */
  readonly seats: ValidatorSwarmStatus["seats"];
}

/**
 * Applies the NetworkPolicy. Without it the operator could not ask the first validators for their keys in a namespace
 * that denies traffic by default.
 */
export async function ensureNetworkPolicy(context: ApplyContext): Promise<EnsureResult> {
  const { swarm, spec, platform } = context;
  // On the devnet everything listens on the loopback address only.
  if (platform.operatorNamespace === undefined) return ensured;
  const object = networkPolicyObject(swarm, spec, platform.operatorNamespace);
  return ensureOwned(context, { kind: networkPolicies, object });
}

/** Keeps the Services of all validators as they were asked for. The planner decides when they exist. */
export async function maintainSwarmServices(context: ApplyContext): Promise<EnsureResult> {
  const { swarm, spec, objects } = context;
  const results: EnsureResult[] = [];
  for (const { service, role } of servicesOf(swarm.metadata.name)) {
    const object = serviceObject(swarm, spec, service, role);
    if (objects.get(services, idOf(object))) results.push(await ensureOwned(context, { kind: services, object }));
  }
  return combineResults(results);
}

/**
 * Applies the Service of every exposed seat and removes the others. A refusal for one object does not stop the rest.
 */
export async function ensureSeatServices(context: ExposureContext): Promise<EnsureResult> {
  const { swarm, spec, seats, objects } = context;
  const { type, announce } = spec.exposure;
  const exposed = seats.filter(({ name }) => type !== "ClusterIP" || announce.some(({ seat }) => seat === name));
  let refused: EnsureResult = ensured;
  for (const { name: seat, identity, generation } of exposed) {
    // While a seat has no holder, its Service stays as it is.
    if (identity === "") continue;
    const object = seatServiceObject(swarm, spec, { seat, generation });
    const result = await ensureOwned(context, { kind: services, object });
    if (result.kind === "failed") return result;
    if (result.kind === "refused") refused = result;
  }
  for (const service of objects.childrenOf(services, idOf(swarm))) {
    const { labels, deletionTimestamp } = service.metadata;
    const seat = labels?.[seatLabel];
    if (seat === undefined || deletionTimestamp !== undefined || exposed.some((each) => each.name === seat)) continue;
    const removed = await removeObject(context, services, service);
    if (removed.kind === "failed") return removed;
    if (removed.kind === "refused") refused = removed;
  }
  return refused;
}
