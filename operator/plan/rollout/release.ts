/**
 * A swarm keeps its release until a rollout changes it. So the image of a spec that names none is the swarm's own, not
 * that of whichever operator runs now.
 */

import type { Facts } from "../derived-facts.ts";
import { revisionInForce } from "../revision-for-pod.ts";

/**
 * The revision that every seat has started with; undefined while they differ. That of a promoted canary does not count
 * until it is written into the spec.
 */
export function runningRevision(facts: Facts): string | undefined {
  const { seats, desired, memory } = facts;
  const pods = seats.filter(({ plan }) => plan).map(({ holder, candidate }) => (holder ?? candidate)?.pod);
  const isRunning = (revision: string | undefined) => pods.every((pod) => pod?.started && pod.revision === revision);
  return pods.length === 0
    ? undefined
    : [desired.podRevision, revisionInForce(facts), memory.rollout?.to].find(isRunning);
}
