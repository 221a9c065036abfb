/** The figure `scale`: what a block costs each member as the swarm grows, with aggregators and all-to-all. */
import { execFile } from "node:child_process";
import { writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { promisify } from "node:util";
import { spread } from "../../testkit/statistics.ts";
import { formatMarkdownTable, formatNumber, formatSpread } from "../markdown.ts";
import type { Context } from "../options.ts";
import { drawPlot } from "../plot.ts";
import { captionOf, writeTable } from "../publish.ts";
import { originOf, saveJson } from "../report.ts";
import type { WorldwideOptions, WorldwideResult } from "./worldwide.ts";

/** Up to 16 members the default is all-to-all. Beyond that its blocks are so costly that a few warm the code up. */
const setups = [
  { members: 4, blocks: 200, warmupBlocks: 50 },
  { members: 16, blocks: 50 },
  { members: 50, blocks: 20 },
  { members: 50, blocks: 10, parameters: { aggregators: 0 } },
  { members: 150, blocks: 50, warmupBlocks: 4 },
  { members: 150, blocks: 6, warmupBlocks: 4, parameters: { aggregators: 0 } },
] as const satisfies readonly WorldwideOptions[];

const columns = {
  messages: "messages",
  busiestMessages: "of the busiest",
  kilobytes: "kB",
  blsChecks: "BLS checks",
  cpuMs: "CPU, ms",
  p50: "p50, ms",
  p90: "p90, ms",
} as const;
type Column = keyof typeof columns;
type Series = WorldwideOptions & { readonly results: WorldwideResult[] };

const isAllToAll = ({ members, parameters }: Series) => members <= 16 || parameters !== undefined;
const median = ({ results }: Series, column: Column) => spread(results.map((result) => result[column])).median;

/** Each setup has its own process, so that none inherits another's heap. */
async function simulate(options: WorldwideOptions, signal: AbortSignal): Promise<WorldwideResult> {
  const args = [join(import.meta.dirname, "worldwide.ts"), JSON.stringify(options)];
  return JSON.parse((await promisify(execFile)(process.execPath, args, { signal })).stdout);
}

function formatCosts(all: readonly Series[]): string {
  const rows = all.map((series) => [
    `${series.members}`,
    isAllToAll(series) ? "to all" : "to aggregators",
    `${series.blocks}`,
    ...Object.keys(columns).map((column) => formatNumber(median(series, column as Column))),
  ]);
  return formatMarkdownTable([["members", "votes go", "blocks", ...Object.values(columns)], ...rows]);
}

function formatTargets(all: readonly Series[]): string {
  const [four, { results }, allToAll] = [all[0]!, all.at(-2)!, all.at(-1)!];
  const row = (name: string, limit: number, column: Column, base?: Series) => {
    const values = spread(results.map((result, run) => result[column] / (base ? base.results[run]![column] : 1)));
    return [name, formatSpread(values), `${limit}`, values.median <= limit ? "met" : "**missed**"];
  };
  return formatMarkdownTable([
    ["150 members", "min / median / max", "target", ""],
    row("messages", 100, "messages"),
    row("BLS checks", 4, "blsChecks"),
    row("CPU ÷ all-to-all", 0.25, "cpuMs", allToAll),
    row("p50 ÷ four members", 1.6, "p50", four),
  ]);
}

function plot(all: readonly Series[], title: string, shown: readonly Column[], caption: string): string {
  const line = (column: Column, name: string, of: readonly Series[]) => ({
    name: `${columns[column]}: ${name}`,
    points: of.map((series) => [series.members, median(series, column)] as const),
  });
  const defaults = all.filter(({ parameters }) => !parameters);
  const pairs = shown.map(
    (column) => [line(column, "all-to-all", all.filter(isAllToAll)), line(column, "default", defaults)] as const,
  );
  return drawPlot({ title, xLabel: "simulated members", caption, pairs });
}

export async function measureScale(context: Context): Promise<void> {
  const { runs, write, directory, signal, progress } = context;
  const origin = originOf(directory);
  const caption = `${captionOf(origin)}; ${runs === 1 ? "one run" : `medians of ${runs} runs`}.`;
  const all: Series[] = setups.map((setup) => ({ ...setup, results: [] }));
  for (let seed = 1; seed <= runs; seed++)
    for (const { results, ...setup } of all) {
      results.push(await simulate({ ...setup, seed }, signal));
      progress(`run ${seed}, ${JSON.stringify(setup)}: ${JSON.stringify(results.at(-1))}`);
    }
  console.log([formatCosts(all), formatTargets(all), `Build ${origin.build}. ${caption}`].join("\n\n"));
  saveJson(context, { origin, series: all });
  writeTable(context, `${formatCosts(all)}\n\n${caption}`, origin);
  if (!write) return;
  const save = (name: string, title: string, shown: readonly Column[]) =>
    writeFileSync(join(dirname(write), `scale-${name}.svg`), plot(all, title, shown, caption));
  save("cost", "Cost of a block for each member", ["messages", "cpuMs"]);
  save("latency", "From submission to settlement, worldwide", ["p50", "p90"]);
}
