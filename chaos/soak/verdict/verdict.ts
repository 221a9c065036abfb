/** Judges a soak. Pure. */
import { judgeGrowth } from "./growth.ts";
import { type Finding, formatSpan, type Summary, totalOf } from "./summary.ts";

export type State = "passed" | "failed" | "unknown";

export interface Check {
  readonly name: string;
  readonly state: State;
  /** What was seen. There is at least one line. */
  readonly lines: readonly string[];
}

export interface Verdict {
  /** `failed` if any check has failed, and `passed` only if all have passed. */
  readonly state: State;
  readonly checks: readonly Check[];
}

type Result = Omit<Check, "name">;

const mebibyte = 2 ** 20;
const resources = {
  memory: { tolerance: 16 * mebibyte, format: (bytes: number) => `${Math.round(bytes / mebibyte)} MiB` },
  files: { tolerance: 12, format: String },
};

const result = (state: State, ...lines: readonly string[]): Result => ({ state, lines });

export function judge(summary: Summary): Verdict {
  const { plan, stretches, audit, longestStallMs, operations } = summary;
  const isOver = totalOf(stretches) >= plan.wantedMs;
  const unless = (check: Finding["check"], otherwise: Result): Result => {
    const found = summary.findings.filter((finding) => finding.check === check);
    return found.length > 0
      ? result("failed", ...found.map(({ at, text }) => `${formatSpan(at)}: ${text}`))
      : otherwise;
  };
  const audited = (claim: string) =>
    audit?.isFinal ? result("passed", claim) : result("unknown", "the last payments were not compared with the books");
  const happened = Map.groupBy(
    summary.faults.filter(({ outcome }) => outcome === "happened"),
    ({ kind }) => kind,
  );
  const stall = `the longest time without a settled payment was ${formatSpan(longestStallMs)}, and ${formatSpan(plan.maxStallMs)} are allowed`;
  const time = `${formatSpan(totalOf(stretches))} of ${formatSpan(plan.wantedMs)}, ${formatSpan(Math.max(0, ...stretches))} without a break`;
  const checks = Object.entries({
    time: result(isOver ? "passed" : "unknown", time),
    answers: unless("answers", audited("none was wrong")),
    books: unless(
      "books",
      audited(`${audit?.entries} entries agree with the balances, camt.054 and ${audit?.statements} camt.053`),
    ),
    stalls: unless("stalls", result(longestStallMs > plan.maxStallMs ? "failed" : "passed", stall)),
    crashes: unless("crashes", result("passed", "no process ended by itself")),
    memory: judgeResource(summary, "memory"),
    "open files": judgeResource(summary, "files"),
    faults: judgeCoverage(plan.faults, (kind) => happened.get(kind)?.length ?? 0, isOver),
    operations: judgeCoverage(plan.operations, (kind) => operations.get(kind) ?? 0, isOver),
  }).map(([name, check]) => ({ name, ...check }));
  const worst = (["failed", "unknown"] as const).find((state) => checks.some((check) => check.state === state));
  return { state: worst ?? "passed", checks };
}

function judgeResource({ plan, series }: Summary, resource: keyof typeof resources): Result {
  const { tolerance, format } = resources[resource];
  const judged = series[resource].flatMap(({ program, name, points }) => {
    const growth = judgeGrowth(points, plan.growthWindowMs, tolerance);
    return growth ? [{ program, name, ...growth }] : [];
  });
  const describe = ({ name, floors, watchedMs }: (typeof judged)[number]) =>
    `${name}: ${floors.map(format).join(", ")} in ${formatSpan(watchedMs)}`;
  const growing = judged.filter(({ keepsGrowing }) => keepsGrowing);
  if (growing.length > 0) return result("failed", ...growing.map((each) => `keeps growing in ${describe(each)}`));
  const unjudged = plan.programs.filter((program) => !judged.some((each) => each.program === program));
  if (unjudged.length > 0)
    return result(
      "unknown",
      `no process was watched for ${formatSpan(plan.growthWindowMs)} of: ${unjudged.join(", ")}`,
    );
  return result("passed", `no steady growth in ${judged.length} processes`, ...judged.map(describe));
}

function judgeCoverage(kinds: readonly string[], countOf: (kind: string) => number, isOver: boolean): Result {
  const missing = kinds.filter((kind) => countOf(kind) === 0);
  if (missing.length > 0) return result(isOver ? "failed" : "unknown", `never happened: ${missing.join(", ")}`);
  if (kinds.length === 0) return result("unknown", "none was asked for");
  return result("passed", `${totalOf(kinds.map(countOf))} in all, of ${kinds.length} kinds`);
}
