/** `--bounds`: lists each bound on a duration or rate as met, missed or not run, by what its scenarios measure. */
import { hostSpeed } from "../../lib/testing/cpu-speed.ts";
import { type Bound, bounds } from "../../testkit/bound-table.ts";
import { formatMarkdownTable, formatNumber } from "../markdown.ts";
import type { Context } from "../options.ts";
import { describeBuildAndHost, saveJson } from "../report.ts";
import { measureFiles } from "./run-file.ts";
import { findScenarioFiles } from "./scenario-files.ts";
import { judge, type Verdict } from "./verdict.ts";

interface Row {
  readonly name: string;
  readonly bound: Bound;
  readonly verdict: Verdict;
  /** The lowest, and so most lenient, speed by which one of its files was scaled. */
  readonly hostSpeed: number | undefined;
}

/** Rejects if a bound is missed, or is unknown because a scenario failed. One that this host cannot run is only listed. */
export async function measureBounds(context: Context): Promise<void> {
  const caption = `${describeBuildAndHost(context.directory)}; ${hostSpeed()} times the reference machine's speed.`;
  const filesByName = findScenarioFiles();
  const selected = context.boundNames.map((name) => ({
    name,
    bound: bounds[name]!,
    files: filesByName.get(name) ?? [],
  }));

  const sized = [...new Set(selected.flatMap(({ files }) => files))].map((file) => ({
    file,
    isLong: context.long || selected.some(({ bound, files }) => bound.isLong && files.includes(file)),
  }));
  const runs = await measureFiles(sized, context);

  const rows = selected.map(({ name, bound, files }): Row => {
    const ownRuns = runs.filter((_, index) => files.includes(sized[index]!.file));
    const speeds = ownRuns.flatMap((run) => run?.measured?.hostSpeed ?? []);
    return { name, bound, verdict: judge(name, bound, ownRuns), hostSpeed: speeds.sort((a, b) => a - b)[0] };
  });
  saveJson(context, { caption, hostSpeed: hostSpeed(), bounds: rows });
  console.log(`${formatRows(rows)}\n\n${caption}`);
  const faults = rows.filter(({ verdict }) => verdict.kind === "missed" || verdict.kind === "failed");
  if (faults.length > 0) throw new Error(`Missed, or not measured: ${faults.map(({ name }) => name).join(", ")}`);
}

const labels = { met: "met", missed: "MISSED", failed: "not run", skipped: "not run" } as const;

function formatRows(rows: readonly Row[]): string {
  const cells = rows.map(({ name, bound, verdict, hostSpeed }) => [
    name,
    labels[verdict.kind],
    formatNumber(verdict.worst ?? Number.NaN),
    `${bound.is} ${formatNumber(bound.limit)} ${bound.unit}`,
    formatNumber(hostSpeed ?? Number.NaN),
    bound.what,
  ]);
  const table = formatMarkdownTable([["bound", "result", "worst", "limit", "speed", "what"], ...cells]);
  const reasons = rows.flatMap(({ name, verdict }) =>
    "reason" in verdict ? [`${name} was not run: ${verdict.reason}`] : [],
  );
  const count = (label: string) => rows.filter(({ verdict }) => labels[verdict.kind] === label).length;
  return [table, "", ...reasons, `${count("met")} met, ${count("MISSED")} missed, ${count("not run")} not run.`].join(
    "\n",
  );
}
