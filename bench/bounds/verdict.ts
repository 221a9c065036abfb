/** Judges a bound by what its scenarios did. */
import type { Bound } from "../../testkit/bound-table.ts";
import { needsLong } from "../../testkit/size.ts";
import type { Result } from "../../tools/verify/history.ts";

/** What one test file did. Undefined if it left no result. */
export type FileRun = Pick<Result, "errors" | "notRun" | "measurements"> | undefined;

/**
 * `failed` and `skipped` are both shown as "not run", because part of the bound is unknown. `worst` is the worst of the
 * measurements that were made.
 */
export type Verdict =
  | { readonly kind: "met" | "missed"; readonly worst: number }
  | { readonly kind: "failed" | "skipped"; readonly worst: number | undefined; readonly reason: string };

function holds({ is, limit }: Bound, value: number): boolean {
  return { "<": value < limit, "≤": value <= limit, "≥": value >= limit, ">": value > limit }[is];
}

/** `runs` are those of all files that record the bound. It is met only if each of those files has passed. */
export function judge(name: string, bound: Bound, runs: readonly FileRun[]): Verdict {
  const measurements = runs.flatMap((run) => run?.measurements ?? []).filter((each) => each.name === name);
  const values = measurements.map(({ value }) => value).sort((a, b) => a - b);
  const worst = bound.is === "<" || bound.is === "≤" ? values.at(-1) : values[0];
  if (worst !== undefined && !holds(bound, worst)) return { kind: "missed", worst };

  const [failure] = runs.flatMap((run) => run?.errors ?? ["one of its files left no result"]);
  if (failure !== undefined) return { kind: "failed", worst, reason: failure };
  // A scenario of the nightly sizes is no part of the usual ones, so it is not missing from them.
  const lacking = runs.flatMap((run) => run?.notRun ?? []).filter((test) => !test.endsWith(needsLong));
  const skipped = lacking.find((test) => bound.titles?.test(test) ?? true);
  if (skipped !== undefined) return { kind: "skipped", worst, reason: skipped };
  return worst === undefined ? { kind: "failed", worst, reason: "no scenario measured it" } : { kind: "met", worst };
}
