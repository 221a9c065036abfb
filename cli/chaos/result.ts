/** The result of an experiment, for people and for programs. */
import { bold, dim, green, red } from "../client/terminal-formatting.ts";
import { formatMs } from "./duration.ts";
import type { Bounds, Experiment } from "./experiment-parser.ts";
import type { Safety } from "./safety-checks.ts";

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
  readonly held: boolean;
  /** Reasons why the hypothesis did not hold. */
  readonly failures: readonly string[];
}

export type Result =
  /** No fault was injected. */
  | { readonly kind: "not-steady" | "not-injected"; readonly experiment: Experiment; readonly reason: string }
  | ({
      readonly kind: "done";
      readonly experiment: Experiment;
      /** The injected faults with their pods. */
      readonly injected: readonly string[];
      /** Log events with which validators reported a fault meanwhile. Without any, it may not have reached them. */
      readonly symptoms: readonly string[];
      readonly durationMs: number;
      readonly safety: Safety;
      readonly measurements: Measurements;
    } & Verdict);

export function evaluateHypothesis(bounds: Bounds, { violations }: Safety, measurements: Measurements): Verdict {
  const { commitGap, settlementGap, recovery, unhealthyReason } = measurements;
  const failures = [
    ...violations,
    ...(commitGap > bounds.commitGap ? [`no commit for ${formatMs(commitGap)}`] : []),
    ...(settlementGap > bounds.settlementGap ? [`no settlement for ${formatMs(settlementGap)}`] : []),
    ...(recovery === undefined ? [`not healthy ${formatMs(bounds.recovery)} after the fault: ${unhealthyReason}`] : []),
  ];
  return { held: failures.length === 0, failures };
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
  const { injected, symptoms, durationMs, safety, measurements, held, failures } = result;
  const row = (label: string, text: string) => `  ${label.padEnd(15)} ${text}`;
  const within = (ms: number | undefined, bound: number) =>
    `${ms === undefined ? red(`more than ${formatMs(bound)}`) : formatMs(ms)} ${dim(`of ${formatMs(bound)}`)}`;
  const votes = safety.votes > 0 ? `no double vote among ${safety.votes}` : "no member has evidence of a double vote";
  return [
    "",
    `${bold(name)}  ${held ? green("the hypothesis held") : red("the hypothesis did not hold")}`,
    `  ${dim(hypothesis)}`,
    ...injected.map((what, i) => row(i === 0 ? "injected" : "", what)),
    row("for", formatMs(durationMs)),
    row("symptoms", symptoms.join(", ") || "none logged"),
    row(
      "safety",
      safety.violations.length > 0
        ? red(safety.violations.join("; "))
        : `${votes}; one state root; all ${safety.acknowledged} acknowledged messages settled`,
    ),
    row("commit gap", within(measurements.commitGap, bounds.commitGap)),
    row("settlement gap", within(measurements.settlementGap, bounds.settlementGap)),
    row("recovery", within(measurements.recovery, bounds.recovery)),
    ...failures.map((why) => row("against it", red(why))),
  ];
}
