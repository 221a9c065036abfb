/** Judges a bound by what its scenarios did. */
import type { Measurement } from "../../testkit/bounds.ts";
import type { Bound } from "./table.ts";

export interface ScenarioResult {
  readonly title: string;
  /** `skipped`: it has said in `note` what this host lacks. Scenarios that were not selected have no result. */
  readonly state: "passed" | "failed" | "skipped";
  readonly note?: string | undefined;
}

/** What one test file did. */
export interface FileRun {
  readonly scenarios: readonly ScenarioResult[];
  readonly measurements: readonly Measurement[];
  /** A failure outside of any scenario, such as that of a hook. */
  readonly failure?: string;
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

/** `runs` are those of all files that record the bound. It is met only if each of its scenarios has passed. */
export function judge(name: string, bound: Bound, runs: readonly FileRun[]): Verdict {
  const measurements = runs.flatMap((run) => run.measurements).filter((measurement) => measurement.name === name);
  const values = measurements.map(({ value }) => value).sort((a, b) => a - b);
  const worst = bound.is === "<" || bound.is === "≤" ? values.at(-1) : values[0];
  if (worst !== undefined && !holds(bound, worst)) return { kind: "missed", worst };

  const scenarios = runs.flatMap((run) => run.scenarios).filter(({ title }) => bound.titles?.test(title) ?? true);
  const failed = scenarios.find(({ state }) => state === "failed");
  const failure = failed ? `"${failed.title}" failed` : runs.find((run) => run.failure)?.failure;
  if (failure) return { kind: "failed", worst, reason: failure };
  const skipped = scenarios.find(({ state }) => state === "skipped");
  if (skipped) return { kind: "skipped", worst, reason: skipped.note ?? "skipped" };
  return worst === undefined ? { kind: "failed", worst, reason: "no scenario measured it" } : { kind: "met", worst };
}
