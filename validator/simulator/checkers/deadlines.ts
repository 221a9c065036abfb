/** Checks blocks' times and payments' deadlines against real time, whoever the leader was. */
import type { Digest } from "../../../protocol/consensus/types.ts";
import { simEpochMs } from "../ports/sim-clock.ts";
import { type History, shortHash, type Violation } from "../run-history-types.ts";

const maxAheadMs = 1_000;
/** More than ahead: members add the delay of correct leaders' blocks, and tolerate more after all of those failed. */
const maxBehindMs = 2_500;

/**
 * No final block is dated ahead, none with payments is backdated, and no payment settles whose deadline had passed
 * when its block was first seen. The bounds grow by the worst clock's error, and by each step for the rest of the run:
 * a wrong clock and a faulty member together can exceed F power. An overload may delay correct blocks for as long
 * as it lasts, and members then tolerate twice that.
 */
export function checkDeadlines({ facts, submitted, blocks, clocks }: History): readonly Violation[] {
  const made = new Map<Digest, number>();
  const final = new Map<number, Digest>();
  const violations: Violation[] = [];
  let steps = 0;
  let slept = 0;
  const errorAt = (at: number) =>
    steps + Math.max(0, ...clocks.map(({ offset = 0, rate = 1 }) => Math.abs(offset) + Math.abs(rate - 1) * at));
  for (const fact of facts) {
    const check = (rule: string, ms: number, limit: number, what: string) => {
      if (ms > limit + errorAt(fact.at))
        violations.push({ rule, detail: `${what} by ${ms.toFixed(0)} ms`, at: fact.at });
    };
    if (fact.kind === "clock-step") steps += Math.abs(fact.milliseconds);
    else if (fact.kind === "overload") steps += 2 * fact.milliseconds;
    else if (fact.kind === "time-passed") slept += fact.milliseconds;
    else if (fact.kind === "made-block" || fact.kind === "saw-block")
      made.set(fact.block, made.get(fact.block) ?? fact.at + slept);
    else if (fact.kind === "final" && !final.has(fact.height)) {
      final.set(fact.height, fact.block);
      const block = blocks.get(fact.block);
      if (!block) continue;
      const dated = block.header.time - simEpochMs;
      check("block time", dated - fact.at - slept, maxAheadMs, `block ${fact.height} is ahead`);
      if (block.body.batches.length > 0)
        check("block time", (made.get(fact.block) ?? dated) - dated, maxBehindMs, `block ${fact.height} is backdated`);
    } else if (fact.kind === "settled") {
      const block = final.get(fact.height);
      const at = block === undefined ? undefined : made.get(block);
      for (const { hash, codes } of fact.messages)
        if (at !== undefined && codes.includes(0))
          check(
            "deadline",
            at - (submitted.get(hash)?.deadline ?? at),
            maxBehindMs,
            `message ${shortHash(hash)} is late`,
          );
    }
  }
  return violations;
}
