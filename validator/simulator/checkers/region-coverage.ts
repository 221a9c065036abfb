/** Checks that regions and residency zones have their payments, and do not keep others waiting for their signatures. */
import { defaultParameters } from "../../../protocol/consensus/parameters.ts";
import { type History, shortHash, type Violation } from "../run-history-types.ts";

/**
 * Bounds on the virtual ms, and on the further final blocks, until a final block has the signatures of its regions: a
 * violation exceeds both. A corrected clock takes 10 s. A region that never signs is left out after `suspectBlocks`, up
 * to 8, and these take long if a faulty member leads often. They also have to last `suspectAfter`, so a block that
 * follows another sooner than `blockMs` counts only in part.
 */
const maxWait = { ms: 15_000, blocks: 16, blockMs: defaultParameters.suspectAfter / defaultParameters.suspectBlocks };

/** Each correct member of the zone gets the private payloads of a message that came to another one. */
export function checkPrivates({ facts }: History): readonly Violation[] {
  return facts.flatMap((fact) => {
    if (fact.kind !== "private-missing") return [];
    const detail = `${fact.node} is in the zone and lacks the private payload of ${shortHash(fact.message)}`;
    return [{ rule: "private payloads", detail, at: fact.at }];
  });
}

/**
 * After healing, every final block with payments settles within the bound, whatever faulty members withhold from its
 * regions.
 */
export function checkCoverage({ facts, blocks }: History, bound = maxWait): readonly Violation[] {
  const healed = facts.find((fact) => fact.kind === "healed")?.at ?? Number.POSITIVE_INFINITY;
  const settled = new Map<number, number>();
  const final = new Map<number, { readonly at: number; readonly hasPayments: boolean }>();
  for (const fact of facts) {
    if (fact.kind === "settled" && !settled.has(fact.height)) settled.set(fact.height, fact.at);
    if (fact.kind !== "final" || final.has(fact.height)) continue;
    final.set(fact.height, { at: fact.at, hasPayments: (blocks.get(fact.block)?.body.batches.length ?? 0) > 0 });
  }
  const end = facts.at(-1)?.at ?? 0;
  const times = [...final.values()].map(({ at }) => at);
  return [...final].flatMap(([height, { at, hasPayments }]) => {
    const from = Math.max(at, healed);
    const until = settled.get(height) ?? end;
    if (!hasPayments || until - from <= bound.ms) return [];
    const since = times.filter((time) => time > from && time < until);
    const counted = since.reduce(
      (sum, time, i) => sum + Math.min(1, (time - (since[i - 1] ?? from)) / bound.blockMs),
      0,
    );
    if (counted <= bound.blocks) return [];
    const detail = `block ${height} waited ${(until - from).toFixed(0)} ms and ${since.length} blocks for the signatures of its regions`;
    return [{ rule: "coverage", detail, at: from + bound.ms }];
  });
}
