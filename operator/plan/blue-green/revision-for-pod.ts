/** Decides which revision each pod runs. */

import type { Facts } from "../derived-facts.ts";
import { canaryRevision } from "../rollout/canary.ts";
import { type IdentityGeneration, isGreen, isSuccessor } from "./rollout-state.ts";

type RevisionFacts = Pick<Facts, "desired" | "memory" | "chain" | "seats">;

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
