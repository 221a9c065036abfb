/** Judges a bound by what its scenarios did. */
import type { Bound } from "../../testkit/bound-table.ts";
import { needsLong } from "../../testkit/size.ts";
import type { History, Run } from "../../tools/verify/history.ts";

/** What one test file did. Undefined if it left no result. */
export type FileRun = Pick<Run, "errors" | "notRun" | "measured"> | undefined;

/**
 * The run whose measurements count. Unlike `standingRun`, it is always one with this fingerprint. The pass of a file that
 * is flaky, or has failed with another seed, carries that failure's errors, because `verify` does not count it either.
 */
export function runForBounds({ passes, failures, flaky }: History, fingerprint: string): Run | undefined {
  const isPresent = (run: Run) => run.fingerprint === fingerprint;
  const run = passes.find(isPresent) ?? failures.findLast(isPresent);
  const open = failures.at(-1) ?? flaky;
  return run?.outcome === "passed" && open ? { ...run, errors: open.errors } : run;
}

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

/**
 * `runs` are those of all files that record the bound. It is met only if each of those files has passed. A miss outranks
 * a failure, which outranks a skip.
 */
export function judge(name: string, bound: Bound, runs: readonly FileRun[]): Verdict {
  const measurements = runs.flatMap((run) => run?.measured?.figures ?? []).filter((each) => each.name === name);
  const values = measurements.map(({ value }) => value).sort((a, b) => a - b);
  const worst = bound.is === "<" || bound.is === "≤" ? values.at(-1) : values[0];
  if (worst !== undefined && !holds(bound, worst)) return { kind: "missed", worst };

  const [failure] = runs.flatMap((run) =>
    run?.measured ? run.errors : ["one of its files has no measurements for these sources"],
  );
  if (failure !== undefined) return { kind: "failed", worst, reason: failure };
  // A scenario that was skipped only for lack of `--long` does not count as missing.
  const lacking = runs.flatMap((run) => run?.notRun ?? []).filter((test) => !test.endsWith(needsLong));
  const skipped = lacking.find((test) => bound.titles?.test(test) ?? true);
  if (skipped !== undefined) return { kind: "skipped", worst, reason: skipped };
  return worst === undefined ? { kind: "failed", worst, reason: "no scenario measured it" } : { kind: "met", worst };
}
