/** Collects the figures of all runs into rows, for the document's table and the JSON output. */

import { readFileSync, writeFileSync } from "node:fs";
import { spread } from "../testkit/statistics.ts";
import type { Measurement } from "./figures/figure.ts";
import type { HostInfo } from "./host-info.ts";
import { formatResultTable, hasEnoughRuns, type Row } from "./markdown-result-table.ts";

/** One run of one figure. */
export interface RunRecord {
  /** Name of the measured system. */
  readonly system: string;
  readonly figure: string;
  readonly run: number;
  /** The machine's one-minute load average before the run. */
  readonly load: number;
  readonly measurements: readonly Measurement[];
  readonly details: unknown;
  /** The error, when there are no measurements. */
  readonly failed?: string;
}

export interface Report {
  readonly startedAt: string;
  readonly systems: readonly { readonly name: string; readonly description: string }[];
  readonly machine: HostInfo;
  readonly warmupMs: number;
  readonly measureMs: number;
  readonly soakMs: number;
  readonly rows: readonly Row[];
  readonly runs: readonly RunRecord[];
}

interface Values {
  readonly figure: string;
  readonly first: Measurement;
  /** Values by run, for each system. */
  readonly bySystem: Map<string, Map<number, number>>;
}

/** One row per name, in order of first appearance; peers are in the order in which they were first measured. */
export function collectRows(runs: readonly RunRecord[], ours: string): readonly Row[] {
  const all = new Map<string, Values>();
  for (const { system, figure, run, measurements } of runs)
    for (const measurement of measurements) {
      const key = `${figure} ${measurement.name}`;
      const values = all.get(key) ?? { figure, first: measurement, bySystem: new Map() };
      const byRun = values.bySystem.get(system) ?? new Map<number, number>();
      values.bySystem.set(system, byRun.set(run, measurement.value));
      all.set(key, values);
    }
  return [...all.values()].map(({ figure, first: { name, unit, goal }, bySystem }) => {
    const own = bySystem.get(ours) ?? new Map<number, number>();
    const peers = [...bySystem].filter(([system]) => system !== ours);
    return {
      figure,
      name,
      unit,
      goal,
      spread: spread([...own.values()]),
      peers: peers.map(([system, theirs]) => ({
        system,
        target: runs
          .flatMap((run) => (run.system === system ? run.measurements : []))
          .find((each) => each.name === name)?.target,
        spread: spread([...theirs.values()]),
        ratio: spread([...own].flatMap(([run, value]) => (theirs.has(run) ? [value / (theirs.get(run) ?? 0)] : []))),
      })),
    };
  });
}

/** Formats the description of the measurement and the table. */
export function renderReport(report: Report): string {
  const { machine, runs, systems, startedAt, warmupMs, measureMs, rows } = report;
  const loads = runs.map(({ load }) => load.toFixed(2));
  const failures = runs.flatMap(({ system, figure, run, failed }) =>
    failed === undefined ? [] : [`- run ${run} of ${system}, figure ${figure}, failed and is not counted: ${failed}`],
  );
  const compared = rows.some(({ peers }) => peers.length > 0);
  return [
    ...systems.map(({ name, description }) => `- ${name}: ${description}`),
    `- ${startedAt}; ${machine.cores} cores (${machine.cpu}), ${Math.round(machine.memoryBytes / 2 ** 30)} GiB, Linux ${machine.kernel}, Node ${machine.node}, data on ${machine.filesystem}`,
    `- warm-up ${warmupMs / 1000} s, measured ${measureMs / 1000} s (soak: ${report.soakMs / 1000} s), a fresh chain each run; load average before each run: ${loads.join(" ")}`,
    ...failures,
    ...(compared && !hasEnoughRuns(rows) ? ["- runs are fewer than 8: a small difference may be noise"] : []),
    "",
    formatResultTable(rows),
  ].join("\n");
}

/**
 * Inserts the text between the document's comments `<!-- bench -->` (or `<!-- bench peer -->`) and `<!-- /bench -->`.
 */
export function replaceTable(document: string, text: string, peer: string | undefined): string {
  const begin = peer === undefined ? "<!-- bench -->" : `<!-- bench ${peer} -->`;
  const from = document.indexOf(begin);
  const to = document.indexOf("<!-- /bench -->", from);
  if (from < 0 || to < 0) throw new Error(`the document has no ${begin} … <!-- /bench -->`);
  return `${document.slice(0, from + begin.length)}\n${text}\n${document.slice(to)}`;
}

/** Puts the text between a file's comments `<!-- section -->` and `<!-- /section -->`. Throws if it has none. */
export function writeSection(file: string, section: string, text: string): void {
  const marks = new RegExp(`(?<=<!-- ${section} -->\n).*?(?=<!-- /${section} -->)`, "s");
  const document = readFileSync(file, "utf8");
  if (!marks.test(document)) throw new Error(`${file} has no ${section} comments`);
  const updated = document.replace(marks, () => `${text}\n`);
  writeFileSync(file, updated);
}
