/** The result of an experiment, for people and for programs. */
import { bold, dim, green, red, yellow } from "../output/terminal-formatting.ts";
import { formatMs } from "./experiment/duration.ts";
import type { Bounds, Experiment } from "./experiment/parser.ts";
import type { Safety } from "./safety-checks.ts";
import type { Finding } from "./symptoms/evaluation.ts";

/** Measured times in milliseconds. */
export interface Measurements {
  readonly commitGap: number;
  readonly settlementGap: number;
  /** Time since the end of the fault; undefined when the limit was exceeded. */
  readonly recovery: number | undefined;
  /** Describes the part of the swarm that did not recover in time. */
  readonly unhealthyReason: string;
}

interface Verdict {
  readonly verdict: "held" | "failed" | "inconclusive";
  /** Reasons why the hypothesis did not hold. */
  readonly failures: readonly string[];
  /** Reasons why the experiment cannot show that it held. */
  readonly doubts: readonly string[];
}

/** No fault was injected. */
export interface NotRun {
  readonly kind: "not-steady" | "not-injected";
  readonly reason: string;
}

/** What was observed from the fault until the recovery. */
export interface Observed {
  readonly kind: "done";
  /** The injected faults with their pods. */
  readonly injected: readonly string[];
  readonly durationMs: number;
  readonly measurements: Measurements;
  readonly symptom: Finding;
}

export type Result = { readonly experiment: Experiment } & (
  | NotRun
  | (Observed & Verdict & { readonly safety: Safety })
);

/** A failure counts whether or not the fault arrived. */
export function evaluateHypothesis(
  bounds: Bounds,
  { violations, unknown }: Safety,
  measurements: Measurements,
  symptom: Finding,
): Verdict {
  const { commitGap, settlementGap, recovery, unhealthyReason } = measurements;
  const failures = [
    ...violations,
    ...(commitGap > bounds.commitGap ? [`no commit for ${formatMs(commitGap)}`] : []),
    ...(settlementGap > bounds.settlementGap ? [`no settlement for ${formatMs(settlementGap)}`] : []),
    ...(recovery === undefined ? [`not healthy ${formatMs(bounds.recovery)} after the fault: ${unhealthyReason}`] : []),
  ];
  const doubts = [...(symptom.state === "seen" ? [] : [symptom.detail]), ...unknown];
  if (failures.length > 0) return { verdict: "failed", failures, doubts };
  return { verdict: doubts.length > 0 ? "inconclusive" : "held", failures, doubts };
}

/** The result as one JSON document. */
export function formatResultJson(result: Result): string {
  const { experiment, ...rest } = result;
  const { file, kind: chaos, name, hypothesis, bounds } = experiment;
  const { kind, ...outcome } = rest;
  return JSON.stringify({ file, chaos, name, hypothesis, bounds, outcome: kind, ...outcome });
}

export function formatResultLines(result: Result): readonly string[] {
  const { experiment } = result;
  const { name, bounds, hypothesis } = experiment;
  if (result.kind !== "done") {
    const what = result.kind === "not-steady" ? "not in its steady state" : "not injected";
    return ["", `${bold(name)}  ${red(what)}: ${result.reason}`];
  }
  const { injected, symptom, durationMs, safety, measurements, verdict, failures, doubts } = result;
  const row = (label: string, text: string) => `  ${label.padEnd(15)} ${text}`;
  const within = (ms: number | undefined, bound: number) =>
    `${ms === undefined ? red(`more than ${formatMs(bound)}`) : formatMs(ms)} ${dim(`of ${formatMs(bound)}`)}`;
  const headline = {
    held: green("the hypothesis held"),
    failed: red("the hypothesis did not hold"),
    inconclusive: yellow("inconclusive"),
  }[verdict];
  return [
    "",
    `${bold(name)}  ${headline}`,
    `  ${dim(hypothesis)}`,
    ...injected.map((what, i) => row(i === 0 ? "injected" : "", what)),
    row("for", formatMs(durationMs)),
    row("symptom", symptom.state === "seen" ? symptom.detail : yellow(symptom.state)),
    row("safety", describeSafety(safety)),
    row("commit gap", within(measurements.commitGap, bounds.commitGap)),
    row("settlement gap", within(measurements.settlementGap, bounds.settlementGap)),
    row("recovery", within(measurements.recovery, bounds.recovery)),
    ...failures.map((why) => row("against it", red(why))),
    ...doubts.map((why) => row("not shown", yellow(why))),
  ];
}

function describeSafety({ violations, unknown, votes, acknowledged }: Safety): string {
  if (violations.length > 0) return red(violations.join("; "));
  const compared = votes > 0 ? `no double vote among ${votes}` : "no member has evidence of a double vote";
  const doubleVotes = unknown.length > 0 ? "double votes are unknown" : compared;
  return `${doubleVotes}; one state root; all ${acknowledged} acknowledged messages settled`;
}
