/** Checks that no member is made to take a checkpoint needlessly, because it would then lack the blocks before it. */
import type { History, Violation } from "../run-history-types.ts";

/**
 * Longest transfer of a checkpoint, virtual ms. A block that arrives meanwhile was still missing when it was asked for.
 */
const transferMs = 1_000;

export function checkCheckpoints({ facts }: History): readonly Violation[] {
  return facts.flatMap((fact) => {
    if (fact.kind !== "jumped") return [];
    const { node, at, from, kept } = fact;
    const asked = facts.findLast(
      (each) => each.kind === "executed" && each.node === node && each.at <= at - transferMs,
    );
    const executed = asked?.kind === "executed" ? Math.min(from, asked.height) : 0;
    if (kept > executed + 1) return [];
    return [{ rule: "needless checkpoint", detail: `${node} went over to one while all had the blocks`, at }];
  });
}
