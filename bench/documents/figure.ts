/** The figure `documents`: from a bank's pacs.008 to its final pacs.002 and the delivery, with mutual TLS. */
import { spread } from "../../testkit/statistics.ts";
import { checkOut, workingTree } from "../checkout.ts";
import { formatMarkdownTable, formatNumber } from "../markdown.ts";
import type { Context } from "../options.ts";
import { measureAndReport, valuesOf, writeTable } from "../report.ts";
import type { Series, Turn } from "../turns.ts";
import { measureVariant, scenariosByVariant } from "./load.ts";
import { measureBuild } from "./other-build.ts";
import { minRampMs, type Round } from "./round.ts";
import { type ScenarioName, scenarios } from "./scenarios.ts";
import { sweepLoad } from "./sweep.ts";

const ownBuild = "this build";

const labels: Readonly<Record<keyof Round, string>> = {
  rate: "documents/s",
  p50: "p50, ms",
  p99: "p99, ms",
  gateways: "CPU of gateways, µs",
  validators: "CPU of validators, µs",
  archivers: "CPU of archivers, µs",
  exporters: "CPU of exporters, µs",
  generator: "CPU of banks and operator, µs",
  throttled: "throttled",
};

export async function measureDocuments(context: Context): Promise<void> {
  if (context.sweep) return sweepLoad(context, context.sweep);
  const turns = context.peer ? turnsOfBuilds(context, context.peer) : turnsOfVariants(context);
  const { series, caption } = await measureAndReport(context, turns, labels);
  writeTable(context, `${formatMedians(context, series)}\n\nMedians. ${caption}`);
}

const loadOf = ({ rate, window }: Context, scenario: ScenarioName) =>
  rate ? { rate } : { window: window ?? scenarios[scenario].window };

function turnsOfVariants(context: Context): Turn[] {
  return [...scenariosByVariant(context).keys()].map((variant) => ({
    system: ownBuild,
    run: (turn) =>
      measureVariant(turn, variant, (run, scenario, warmupMs) =>
        run({ load: loadOf(turn, scenario), rampMs: Math.max(minRampMs, warmupMs), measureMs: turn.measureMs }),
      ),
  }));
}

/** Both builds start in a new process each time, so that only the build differs. */
function turnsOfBuilds({ progress }: Context, commit: string): Turn[] {
  const root = checkOut(commit, progress);
  return [
    { system: ownBuild, run: (turn) => measureBuild(workingTree, turn) },
    { system: commit, run: (turn) => measureBuild(root, turn) },
  ];
}

function formatMedians(context: Context, series: readonly Series[]): string {
  const shown = ["rate", "p50", "p99"] as const;
  const rows = series
    .filter(({ system }) => system === ownBuild)
    .map((each) => {
      const { window = Number.NaN } = loadOf(context, each.scenario as ScenarioName);
      const medians = shown.map((name) => spread(valuesOf(each, name)).median);
      return [each.scenario, ...[window, ...medians].map(formatNumber)];
    });
  return formatMarkdownTable([["scenario", "in flight", ...shown.map((name) => labels[name])], ...rows]);
}
