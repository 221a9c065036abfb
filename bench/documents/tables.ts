/** The tables of medians of the figure `documents`. */
import { spread } from "../../testkit/statistics.ts";
import { ownBuild } from "../checkout.ts";
import { formatMarkdownTable, formatNumber } from "../markdown.ts";
import type { ScenarioName } from "../names.ts";
import type { Context } from "../options.ts";
import { valuesOf } from "../report.ts";
import type { Series } from "../turns.ts";
import { loadOf } from "./load.ts";
import type { Load, Round } from "./round.ts";
import { scenarios } from "./scenarios.ts";

export const labels: Readonly<Record<keyof Round, string>> = {
  rate: "documents/s",
  p50: "p50, ms",
  p99: "p99, ms",
  cores: "CPU of all pods, cores",
  gateways: "CPU of gateways, µs",
  validators: "CPU of validators, µs",
  archivers: "CPU of archivers, µs",
  exporters: "CPU of exporters, µs",
  operator: "CPU of operator and kubelet, µs",
  generator: "CPU of banks, µs",
  throttled: "throttled",
};

const medianOf = (series: Series, name: keyof Round) => spread(valuesOf(series, name)).median;

function describeLoad(load: Load): string {
  switch (load.kind) {
    case "idle":
      return "none";
    case "alone":
      return "one at a time";
    case "open":
      return `${formatNumber(load.rate)} a second`;
    case "closed":
      return `maximum, ${formatNumber(load.window)} in flight`;
  }
}

/** The table for the documentation: this build's scenarios, from the shortest latency to the longest. */
export function formatMedians(context: Context, series: readonly Series[]): string {
  const rows = series
    .filter(({ system }) => system === ownBuild)
    .toSorted((a, b) => medianOf(a, "p50") - medianOf(b, "p50"))
    .map((each) => {
      const cells = (["rate", "p50", "p99"] as const).map((name) => {
        const { min, median, max } = spread(valuesOf(each, name));
        return `${formatNumber(median)} (${formatNumber(min)} to ${formatNumber(max)})`;
      });
      return [`\`${each.scenario}\``, describeLoad(loadOf(context, each.scenario as ScenarioName)), ...cells];
    });
  return formatMarkdownTable([["scenario", "load", labels.rate, labels.p50, labels.p99], ...rows]);
}

/** Compares what each scenario is for. A gain that comes with a worse p50 is marked, because waiting can buy it. */
export function formatComparison(series: readonly Series[]): string {
  const pairs = [...Map.groupBy(series, ({ scenario }) => scenario as ScenarioName)] as [
    ScenarioName,
    [Series, Series],
  ][];
  const rows = pairs.flatMap(([scenario, [own, peer]]) => {
    const [ownP50, peerP50] = [medianOf(own, "p50"), medianOf(peer, "p50")];
    const p50 = `${formatNumber(ownP50)} against ${formatNumber(peerP50)}${ownP50 > peerP50 ? ": worse" : ""}`;
    return (scenarios[scenario].compared ?? ["rate"]).map((name) => {
      const [ours, theirs] = [medianOf(own, name), medianOf(peer, name)];
      return [`${scenario}: ${labels[name]}`, ...[ours, theirs, ours / theirs].map(formatNumber), p50];
    });
  });
  return formatMarkdownTable([["medians", ownBuild, series[1]!.system, "ratio", labels.p50], ...rows]);
}
