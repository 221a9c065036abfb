/** Checks that a chain which may rest is on time. */
import type { History, Violation } from "../run-history-types.ts";

/** A tick, the error of two clocks, and a few views that fail. Much less than a rest. */
const maxLateMs = 4_500;

/** Once all is quiet, a block follows soon after the time for which a payment is scheduled. */
export function checkQuiet({ facts, blocks }: Pick<History, "facts" | "blocks">): readonly Violation[] {
  const times = facts.flatMap((fact) => (fact.kind === "final" ? (blocks.get(fact.block)?.header.time ?? []) : []));
  return facts.flatMap((fact) => {
    if (fact.kind !== "quiet") return [];
    const late =
      times.reduce((first, time) => (time >= fact.dueAt ? Math.min(first, time) : first), Infinity) - fact.dueAt;
    return late > maxLateMs
      ? [{ rule: "quiet", detail: `a scheduled payment waits ${late} ms too long`, at: fact.at }]
      : [];
  });
}
