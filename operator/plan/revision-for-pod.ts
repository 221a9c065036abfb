/** Decides which revision each pod is to run, and whether it does. */

import type { Facts, Identity } from "./derived-facts.ts";
import type { CanaryTrial, Pod } from "./observed-state-types.ts";
import { type IdentityGeneration, isGreen, isSuccessor } from "./rollout-state.ts";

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

/** Revision of every pod that is in no rollout. A blue-green swarm keeps its revision until a rollout has ended. */
export function revisionInForce({ desired, memory, chain, seats }: RevisionFacts): string {
  const { podRevision, rollout } = desired;
  if (memory.rollout) return memory.rollout.from;
  if (rollout.strategy === "Rolling" || !chain) return podRevision;
  // The spec's revision may run everywhere already: a canary brought it, or the spec has gone back to it.
  const holders = seats.filter(({ member }) => member !== undefined);
  const there = holders.length > 0 && holders.every(({ holder }) => holder?.pod?.revision === podRevision);
  return there ? podRevision : (memory.revision ?? podRevision);
}

/** The revision that an identity's pod is to run. */
export function revisionFor(facts: RevisionFacts, identity: IdentityGeneration): string {
  const { memory } = facts;
  const { rollout } = memory;
  if (rollout) {
    const isNew = (isGreen(memory, identity) && rollout.stage !== "Recovering") || isSuccessor(memory, identity);
    return isNew ? rollout.to : rollout.from;
  }
  return canaryRevision(facts, identity.seat) ?? revisionInForce(facts);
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
