/** The headline table with its targets, and the table of all measured values. */

import { spread } from "../../testkit/statistics.ts";
import { formatMarkdownTable, formatNumber, formatSpread } from "../markdown-result-table.ts";
import { ownBuild, type Series } from "./measure.ts";
import { type Round, sum } from "./round.ts";
import type { ScenarioName } from "./scenarios.ts";

/** Bounds of a ratio: to the other build's scenario `against`, or of the value itself without one. */
interface Target {
  readonly name: string;
  readonly scenario: ScenarioName;
  readonly against?: ScenarioName;
  readonly value: (round: Round) => number;
  readonly bounds: readonly [sign: "≥" | "≤", must: number, goal?: number];
}

/** The commit that the bounds refer to. */
const baseline = "57984fdf";
const rate = (round: Round) => round.rate;
const p50 = (round: Round) => round.p50;
const gatewayCpu = ({ gateways }: Round) => sum(gateways);
const unusedShare = ({ gateways: [busy, unused] }: Round) => unused! / busy!;

const targets: readonly Target[] = [
  { name: "documents/s by POST", scenario: "post", against: "post", value: rate, bounds: ["≥", 2, 4] },
  { name: "their latency, p50, ms", scenario: "post", against: "post", value: p50, bounds: ["≤", 1] },
  {
    name: "gateway's CPU per document, µs",
    scenario: "post",
    against: "post",
    value: gatewayCpu,
    bounds: ["≤", 0.5, 0.25],
  },
  { name: "documents/s by gRPC, against POST", scenario: "grpc", against: "post", value: rate, bounds: ["≥", 3, 8] },
  {
    name: "documents/s by POST, production sample",
    scenario: "production",
    against: "production",
    value: rate,
    bounds: ["≥", 6, 12],
  },
  {
    name: "documents/s by gRPC, production sample, against POST",
    scenario: "production-grpc",
    against: "production",
    value: rate,
    bounds: ["≥", 6, 12],
  },
  {
    name: "CPU of an unused gateway ÷ the busy one's",
    scenario: "replica",
    value: unusedShare,
    bounds: ["≤", 0.1, 0.02],
  },
];

const cell = (values: readonly number[] | undefined) => (values ? formatSpread(spread(values)) : "");

function judge([sign, must, goal]: Target["bounds"], median: number): readonly string[] {
  const holds = (bound: number) => (sign === "≥" ? median >= bound : median <= bound);
  const verdict = goal !== undefined && holds(goal) ? "goal met" : holds(must) ? "must met" : "**missed**";
  return [`${sign} ${must}`, goal === undefined ? "" : `${sign} ${goal}`, verdict];
}

/** Ratios are taken round by round, and their median is judged. */
export function formatHeadline(series: readonly Series[], peer = ""): string {
  const rows = targets.flatMap(({ name, scenario, against, value, bounds }) => {
    const valuesOf = (build: string, wanted: ScenarioName | undefined) =>
      series.find((each) => each.build === build && each.scenario === wanted)?.rounds.map(value);
    const [ours, theirs] = [valuesOf(ownBuild, scenario), valuesOf(peer, against)];
    if (!ours) return [];
    const ratios = theirs?.map((other, at) => ours[at]! / other);
    const judged = against === undefined ? ours : peer.startsWith(baseline) && ratios;
    const verdict = judged ? judge(bounds, spread(judged).median) : ["", "", ""];
    return [[name, cell(ours), cell(theirs), cell(ratios), ...verdict]];
  });
  const all = [["min / median / max", ownBuild, peer, "ratio", "must", "goal", "verdict"], ...rows];
  return formatMarkdownTable(all.map((row) => row.filter((_, column) => rows.some((each) => each[column] !== ""))));
}

const details: Readonly<Record<string, (round: Round) => number>> = {
  "documents/s": rate,
  "p50, ms": p50,
  "p99, ms": (round) => round.p99,
  "gateways, µs": gatewayCpu,
  "validators, µs": (round) => round.validators,
  "archivers, µs": (round) => round.archivers,
  "generator, µs": (round) => round.generator,
  throttled: (round) => round.throttled,
};

export function formatDetails(series: readonly Series[]): string {
  const rows = series.map(({ scenario, build, window, rounds }) => [
    `${scenario}, ${build}`,
    formatNumber(window),
    ...Object.values(details).map((value) => formatNumber(spread(rounds.map(value)).median)),
  ]);
  return formatMarkdownTable([["medians", "in flight", ...Object.keys(details)], ...rows]);
}
