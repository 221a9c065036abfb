/** Checks that no payment settles after its deadline. Members only know the chain's time, which may be an old one. */
import type { Digest } from "../../../protocol/consensus/types.ts";
import { type History, shortHash, type Violation } from "../run-history-types.ts";

/**
 * How far a block's time may be behind when its leader makes it, ms. Clocks are slow by 1 s and 1 %, so by a few
 * seconds after a long outage, and a block after a refused one has a time of up to 2 s before.
 */
const maxLagMs = 10_000;

/**
 * No payment settles whose deadline had passed in real time when its block was made. A backward clock step extends the
 * tolerance for the rest of the run, because members remember their peers' clock samples. Blocks that a strategy made
 * are exempt: a faulty leader chooses the time.
 */
export function checkDeadlines({ facts, submitted }: History): readonly Violation[] {
  const made = new Map<Digest, number>();
  const blocks = new Map<number, Digest>();
  let allowed = maxLagMs;
  for (const fact of facts) {
    if (fact.kind === "made-block" && !made.has(fact.block)) made.set(fact.block, fact.at);
    else if (fact.kind === "final") blocks.set(fact.height, fact.block);
    else if (fact.kind === "clock-step") allowed += Math.max(0, -fact.milliseconds);
  }
  return facts.flatMap((fact) => {
    if (fact.kind !== "settled") return [];
    const block = blocks.get(fact.height);
    const at = block === undefined ? undefined : made.get(block);
    if (at === undefined) return [];
    return fact.messages.flatMap(({ hash, codes }) => {
      const late = at - (submitted.get(hash)?.deadline ?? at);
      if (!codes.includes(0) || late <= allowed) return [];
      const detail = `block ${fact.height} was made ${late.toFixed(0)} ms after the deadline of message ${shortHash(hash)}`;
      return [{ rule: "deadline", detail, at: fact.at }];
    });
  });
}
