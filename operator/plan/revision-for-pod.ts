/** Decides which revision each pod is to run, and whether it does. */

import type { Facts, Identity } from "./derived-facts.ts";
import type { CanaryTrial, Pod } from "./observed-state-types.ts";
import { hasSettings, joinRevision, releaseIdOf, runsRelease, settingsIdOf, withRelease } from "./revision-name.ts";
import { type IdentityGeneration, isBlue, isGreen, isSuccessor } from "./rollout-state.ts";

type RevisionFacts = Pick<Facts, "desired" | "memory" | "chain" | "seats">;

/** The trial that the spec asks for now; undefined until its seats are chosen. */
export function trialOf({ desired, memory }: Pick<Facts, "desired" | "memory">): CanaryTrial | undefined {
  const trial = memory.canary?.trial === desired.canary?.trial ? memory.canary : undefined;
  const failed = trial?.outcome !== undefined && trial.outcome.kind !== "Promote";
  return failed && trial.terms !== desired.canary?.terms ? undefined : trial;
}

/** Revision that the trial prescribes for a seat's pod; undefined when it runs the same as every other pod. */
export function canaryRevision(facts: Pick<Facts, "desired" | "memory">, seat: string): string | undefined {
  const { canary } = facts.desired;
  const trial = trialOf(facts);
  if (!canary || !trial) return undefined;
  if (!trial.outcome) return trial.seats.includes(seat) ? canary.revision : undefined;
  return trial.outcome.kind === "Promote" ? canary.promotedRevision : undefined;
}

/** The release that the spec asks for. */
export const wantedRelease = ({ desired }: Pick<Facts, "desired">): string => releaseIdOf(desired.podRevision);

/**
 * Release of every pod that is in no rollout. A blue-green swarm keeps its release until a rollout has ended, and any
 * swarm keeps it while the spec asks for one that was rolled back.
 */
export function releaseInForce(facts: RevisionFacts): string {
  const { desired, memory, chain, seats } = facts;
  const wanted = wantedRelease(facts);
  if (memory.rollout) return memory.rollout.from;
  if (memory.failedRollout?.revision === wanted) return memory.revision ?? wanted;
  if (desired.rollout.strategy === "Rolling" || !chain) return wanted;
  // The spec's release may run everywhere already: a canary brought it, or the spec has gone back to it.
  const holders = seats.filter(({ member }) => member !== undefined);
  const there = holders.length > 0 && holders.every(({ holder }) => runsRelease(holder?.pod, wanted));
  return there ? wanted : (memory.revision ?? mostCommonRelease(holders) ?? wanted);
}

/** An operator that has lost its records, for example in a restore, must not take the spec's release for a proven one. */
function mostCommonRelease(seats: Facts["seats"]): string | undefined {
  const releases = seats.flatMap(({ holder }) => (holder?.pod ? releaseIdOf(holder.pod.revision) : []));
  return [...Map.groupBy(releases, String).values()].toSorted((a, b) => b.length - a.length)[0]?.[0];
}

/**
 * The revision that an identity's pod is to run: the release of its fleet, with the spec's settings. A blue that has
 * left its seat is the way back, so it gets only settings that have worked on every seat.
 */
export function revisionFor(facts: RevisionFacts, identity: IdentityGeneration): string {
  const { memory, desired, seats } = facts;
  const { rollout } = memory;
  if (rollout) {
    const isNew = (isGreen(memory, identity) && rollout.stage !== "Recovering") || isSuccessor(memory, identity);
    if (isNew) return withRelease(desired.podRevision, rollout.to);
    const holder = seats.find(({ id }) => id === identity.seat)?.holder;
    const isWayBack = isBlue(memory, identity) && holder?.generation !== identity.generation;
    return isWayBack
      ? joinRevision(rollout.from, rollout.settings ?? "")
      : withRelease(desired.podRevision, rollout.from);
  }
  return canaryRevision(facts, identity.seat) ?? withRelease(desired.podRevision, releaseInForce(facts));
}

/** The spec's settings once every seat votes with them, which shows that validators can run with them; else undefined. */
export function provenSettings({ desired, seats, chain }: RevisionFacts): string | undefined {
  const settings = settingsIdOf(desired.podRevision);
  const isProven = seats.every(
    ({ id, member, holder }) => !member || (hasSettings(holder?.pod, settings) && chain?.voting.get(id) === "yes"),
  );
  return isProven ? settings : undefined;
}

/** Whether the pod was started with other settings than it would be now, or before a restart that a person asks for. */
export function isOutdated(facts: Facts, identity: Identity): boolean {
  const { pod } = identity;
  return (
    pod !== undefined &&
    !pod.deleting &&
    pod.state !== "ended" &&
    (isRevised(facts, identity, pod) || isRestartRequested(facts, pod))
  );
}

export function isRevised(facts: Facts, identity: Identity, pod: Pod): boolean {
  const { resources } = facts.desired;
  return pod.revision !== revisionFor(facts, identity) || pod.refused === resources;
}

export const isRestartRequested = ({ desired: { restart } }: Facts, pod: Pod) =>
  restart !== undefined && pod.restart !== restart;
