/** Chooses what happens next. Pure. */
import type { FaultRecord } from "../verdict/summary.ts";

const longestCycleMs = 2 * 3_600_000;
/** The part of a cycle in which any process may be ended. */
const stormShare = 0.4;

/**
 * Returns whether it is calm at `sinceMs` into a stretch of `stretchMs`. Faults go on in a calm, but spare most
 * processes, because only one that lives long can show a leak. A stretch that is too short to show one has no calm.
 */
export function isCalm(sinceMs: number, stretchMs: number, growthWindowMs: number): boolean {
  const cycleMs = stretchMs / Math.ceil(stretchMs / Math.max(longestCycleMs, 4 * growthWindowMs));
  const calmMs = (1 - stormShare) * cycleMs;
  return calmMs >= growthWindowMs && (sinceMs >= stretchMs || sinceMs % cycleMs >= cycleMs - calmMs);
}

/**
 * Returns the kinds in random order, but those first that have never happened. Among these, the ones that a calm rules
 * out lead, because the others can wait for it. `random`: uniform in [0, 1).
 */
export function shuffleKinds<Kind extends string>(
  kinds: readonly Kind[],
  past: readonly Pick<FaultRecord, "kind" | "outcome">[],
  random: () => number,
  needsStorm: (kind: Kind) => boolean = () => false,
): Kind[] {
  // A kind that cannot be injected at all must not starve the others.
  const isDue = (kind: Kind) => {
    const tries = past.filter((fault) => fault.kind === kind);
    return tries.length < 3 && tries.every(({ outcome }) => outcome !== "happened");
  };
  return kinds
    .map((kind) => ({ kind, rank: random() - (isDue(kind) ? 1 + Number(needsStorm(kind)) : 0) }))
    .sort((a, b) => a.rank - b.rank)
    .map(({ kind }) => kind);
}

/**
 * Returns whether the last change of this kind did not come about. The operator rightly takes a release back when a new
 * seat holder fails, so under constant faults of validators no rollout might ever end.
 */
export const wasMissed = (kind: string, past: readonly Pick<FaultRecord, "kind" | "outcome">[]): boolean =>
  past.findLast((fault) => fault.kind === kind)?.outcome === "missed";
