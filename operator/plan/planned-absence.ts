/**
 * Tells a seat that the operator restarts or hands over from one that is missing. This only decides what `Ready` says:
 * for disruptions and evictions, a seat counts as away until it is seen voting.
 */
import { hasCrashed } from "./crashes.ts";
import { type Facts, isGivenUp, type Seat } from "./derived-facts.ts";
import { recoveryTimeoutMs } from "./disruption/lock.ts";

/** How long validators may take to report each other's votes in a new epoch, ms. */
export const handoverMs = 30_000;

/** When the newest epoch was first seen, ms since the Unix epoch; undefined in the epoch of genesis. */
export const epochBeginning = ({ chain, memory, now }: Facts): number | undefined =>
  chain && chain.epoch > memory.epoch ? now : memory.epochAt;

/** Whether a seat that is not seen voting is about to be, with no sign that anything has gone wrong. */
export function isAwayAsPlanned(facts: Facts, { id, member, holder }: Seat): boolean {
  const { snapshot, now } = facts;
  // A repair is planned too, but the seat that it mends was missing before.
  if (!snapshot.conditions.some(({ type, status }) => type === "Ready" && status === "True")) return false;
  if (!member || !holder || isGivenUp(holder)) return false;
  const { pod } = holder;
  if (pod?.progress?.state === "Failed") return false;
  const lock = snapshot.lock?.seats.includes(id) ? snapshot.lock : undefined;
  if (lock?.purpose === "restart")
    return now - lock.acquiredAt < recoveryTimeoutMs && !(pod && pod.uid !== lock.podUid && hasCrashed(pod));
  // Every handover begins an epoch. The lock does not show them all: a rollback does not wait for the new holder.
  const isRecent = now - (epochBeginning(facts) ?? Number.NEGATIVE_INFINITY) < handoverMs;
  if (!isRecent || pod?.state !== "running" || pod.deleting) return false;
  // The holder's own report and its readiness may each lag behind the handover.
  return pod.ready || (lock !== undefined && !hasCrashed(pod));
}
