/** Presents what was measured: as tables, and as JSON. */
import { writeFileSync } from "node:fs";
import { spread } from "../testkit/statistics.ts";
import { describeWorkingTree } from "./checkout.ts";
import { describeHost, loadAverage } from "./host-info.ts";
import { formatMarkdownTable, formatSpread } from "./markdown.ts";
import type { Context } from "./options.ts";
import { type Series, type Turn, takeTurns } from "./turns.ts";

/** Titles of rows, by the name of their value. */
type Labels = Readonly<Record<string, string>>;

/** What was measured, when and where. */
export interface Origin {
  /** The commit, with `-dirty` if files were changed. */
  readonly build: string;
  /** YYYY-MM-DD. */
  readonly date: string;
  /** Cores, processor and load average, in words. */
  readonly machine: string;
}

/** Call it before measuring, since it reads the load average. */
export function originOf(directory: string): Origin {
  const { cores, cpu } = describeHost(directory);
  return {
    build: describeWorkingTree(),
    date: new Date().toISOString().slice(0, 10),
    machine: `all processes on ${cores} cores (${cpu}); load average ${loadAverage().toFixed(1)} at the start`,
  };
}

/** The origin as one line for a terminal. Call it before measuring, too. */
export function describeBuildAndHost(directory: string): string {
  const { build, date, machine } = originOf(directory);
  return `Build ${build}, ${date}; ${machine}`;
}

/** Measures the turns, and prints and saves the results. */
export const measureAndReport = (context: Context, turns: readonly Turn[], labels: Labels = {}) =>
  reportOn(context, () => takeTurns(context, turns), labels);

/** Prints and saves what `measure` returns. */
export async function reportOn(context: Context, measure: () => Promise<readonly Series[]>, labels: Labels) {
  const { runs, measureMs } = context;
  const caption = `${describeBuildAndHost(context.directory)}; ${runs} ${measureMs ? `× ${measureMs / 1000} s` : "runs"}.`;
  const series = await measure();
  saveJson(context, { caption, series });
  console.log(`${formatSeries(series, labels)}\n\n${caption}`);
  return series;
}

export function saveJson({ json, directory }: Context, results: object): void {
  if (json) writeFileSync(json, `${JSON.stringify({ machine: describeHost(directory), ...results }, undefined, 2)}\n`);
}

export const valuesOf = ({ rounds }: Series, name: string) => rounds.map((values) => values[name] ?? Number.NaN);

/** Returns a table for each scenario. The first system is compared with the others run by run. */
export function formatSeries(series: readonly Series[], labels: Labels): string {
  const tables = [...Map.groupBy(series, ({ scenario }) => scenario)].map(([scenario, all]) => {
    const first = all[0]!;
    const others = all.slice(1);
    const head = [
      `${scenario}: min / median / max`,
      ...all.map(({ system }) => system),
      ...others.map(({ system }) => `${first.system} ÷ ${system}`),
    ];
    const rows = Object.keys(first.rounds[0]!).map((name) => {
      const ours = valuesOf(first, name);
      const theirs = others.map((other) => valuesOf(other, name));
      const ratios = theirs.map((values) => values.map((value, run) => ours[run]! / value));
      return [labels[name] ?? name, ...[ours, ...theirs, ...ratios].map(spread).map(formatSpread)];
    });
    return formatMarkdownTable([head, ...rows]);
  });
  return tables.join("\n\n");
}
