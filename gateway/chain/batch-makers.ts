/**
 * Chooses the validator that gets a gateway's messages and makes a batch of them. In a small swarm that is the next
 * leader, which saves a message delay. In a large one every batch costs every member messages, so all gateways, of all
 * sites, derive the same few makers from the directory, and each uses the nearest.
 */

import { type FailoverTarget, isFailing } from "../../client/failover.ts";
import { electLeader, type LeaderSchedule } from "../../protocol/consensus/leader-election.ts";
import { maxAllToAllMembers } from "../../protocol/consensus/parameters.ts";
import { view } from "../../protocol/consensus/types.ts";
import type { Directory } from "./participant-directory.ts";
import type { RecentBlocks } from "./recent-blocks.ts";

const MAKERS = 4;
/** How long a maker is avoided, ms. A restart or a full queue passes, whereas a lost message suggests censorship. */
const AVOID_MS = { declined: 60_000, lost: 600_000 };

interface Candidate extends FailoverTarget {
  readonly seat: string;
  /** Absent for the gateway's own site. */
  readonly site?: string | undefined;
  /** Returns the shortest round trip so far, ms; infinite before the first. */
  readonly roundTripMs?: () => number;
}
type Members = Pick<Directory, "powers" | "regionOf">;

/** As `performance.now()`. */
const avoidedUntil = new WeakMap<Candidate, number>();
const isLarge = (members: Members | undefined) => (members?.powers.size ?? 0) > maxAllToAllMembers;
export const isAvoided = (target: Candidate) => (avoidedUntil.get(target) ?? 0) > performance.now();

/** Returns the validators of the seat that is asked first; none if any will do. `position`: of the newest block. */
export function preferredMaker<Target extends Candidate>(
  validators: readonly Target[],
  directory: (Members & Pick<Directory, "leaders">) | undefined,
  position: RecentBlocks["position"],
): readonly Target[] {
  if (directory === undefined) return [];
  return isLarge(directory) ? nearestMaker(validators, directory) : nextLeader(validators, directory, position);
}

/**
 * Returns the leader of the view after the newest block, which an idle chain is in. The way to another site's validator
 * is no shorter than that through an own one, so only own ones count.
 */
function nextLeader<Target extends Candidate>(
  validators: readonly Target[],
  { leaders }: Pick<Directory, "leaders">,
  position: RecentBlocks["position"],
): readonly Target[] {
  if (!leaders || position?.epoch !== BigInt(leaders.epoch)) return [];
  const seat = leaderAfter(leaders, Number(position.view));
  return validators.filter((each) => each.seat === seat && !each.isRemote && !isAvoided(each) && !isFailing(each));
}

/**
 * Returns the validators of the nearest maker's seat, which has two during a rollout.
 * `validators`: those that may see the message, so each residency zone has its own makers.
 *
 * The makers are the first reachable seats of the set, at most one for each region and each other site. A site chooses
 * its seats' names and keys, but cannot move them ahead of another's. An avoided maker is not replaced: hostile seats
 * could delay payments one after the other.
 */
function nearestMaker<Target extends Candidate>(validators: readonly Target[], members: Members): readonly Target[] {
  const bySeat = Map.groupBy(validators, ({ seat }) => seat);
  const byRegion = new Map<string | undefined, readonly Target[]>();
  const sites = new Set<string | undefined>();
  for (const [seat, power] of members.powers) {
    const region = members.regionOf.get(seat);
    const site = bySeat.get(seat)?.[0]?.site;
    if (power === 0 || byRegion.has(region) || sites.has(site)) continue;
    const reachable = bySeat.get(seat)?.filter((target) => isAvoided(target) || !isFailing(target)) ?? [];
    if (reachable.length === 0) continue;
    if (site !== undefined) sites.add(site);
    if (byRegion.set(region, reachable).size === MAKERS) break;
  }
  const usable = [...byRegion.values()].flat().filter((target) => !isAvoided(target));
  const own = usable.filter(({ isRemote }) => !isRemote);
  const distance = (target: Target) => target.roundTripMs?.() ?? Number.POSITIVE_INFINITY;
  const [nearest] = (own.length > 0 ? own : usable).toSorted((a, b) => distance(a) - distance(b) || 0);
  return usable.filter(({ seat }) => seat === nearest?.seat);
}

/** Returns undefined if no seat can be drawn. Where one validator is believed, that must not stop submissions. */
function leaderAfter(leaders: LeaderSchedule, last: number): string | undefined {
  try {
    return leaders.members[electLeader(leaders, view(last + 1))]?.id;
  } catch {
    return undefined;
  }
}

/** Longest time in which a leader anywhere on earth accepts a message, unless it is busy or slow on purpose, ms. */
const SLOW_LEADER_MS = 500;

/** Avoids the preferred validators if another has accepted the message, or if a leader took too long to. */
export function judgeMaker(
  preferred: readonly Candidate[],
  directory: Members | undefined,
  accepted: { readonly seat: string; readonly afterMs: number },
): void {
  const isSlowLeader = !isLarge(directory) && accepted.afterMs > SLOW_LEADER_MS;
  if (accepted.seat !== preferred[0]?.seat || isSlowLeader) avoidMaker(preferred, "declined");
}

/** Stops preferring these validators for a while. They still get messages by failover. */
export function avoidMaker(targets: readonly Candidate[], reason: keyof typeof AVOID_MS): void {
  for (const target of targets)
    avoidedUntil.set(target, Math.max(avoidedUntil.get(target) ?? 0, performance.now() + AVOID_MS[reason]));
}
