/** Prints the rounds of two sides under one load: medians with their ranges, and the ratio of the medians. */

import { spread } from "../../testkit/statistics.ts";
import { describeHost, loadAverage } from "../host-info.ts";
import type { BenchOptions } from "../options.ts";
import { describeWorkingTree } from "../peers/build/checkout.ts";
import { type Round, type RoundOptions, sum } from "./round.ts";

const measures: Readonly<Record<string, (round: Round) => number>> = {
  "documents/s": (round) => round.rate,
  "latency p50, ms": ({ p50 }) => p50,
  "latency p99, ms": ({ p99 }) => p99,
  "CPU per payment, µs": ({ validators, gateways, archivers }) => validators + sum(gateways) + archivers,
  "… of validators": ({ validators }) => validators,
  "… of gateways": ({ gateways }) => sum(gateways),
  "… of archivers": ({ archivers }) => archivers,
};

/** Returns the tables' caption. Call it before the run, since it reads the load average. */
export function describeRun({ directory, runs, measureMs }: BenchOptions, order = "in turns"): string {
  return `${describeBuildAndHost(directory)}; ${runs} × ${measureMs / 1000} s ${order}.`;
}

export function describeBuildAndHost(directory: string): string {
  const { cores, cpu } = describeHost(directory);
  return `Build ${describeWorkingTree()}; all processes on ${cores} cores (${cpu}); load average ${loadAverage().toFixed(1)} at the start`;
}

export function printSides(load: RoundOptions["load"], names: readonly string[], sides: readonly Round[][]): void {
  const title = "rate" in load ? `${load.rate} a second` : `${load.window} in flight`;
  console.log(`\n| ${title} | ${names.join(" | ")} | ratio |\n|---|---|---|---|`);
  for (const [name, of] of Object.entries(measures)) {
    const spreads = sides.map((rounds) => spread(rounds.map(of)));
    const cells = spreads.map(
      ({ median, runs }) => `${median.toFixed(0)} (${Math.min(...runs).toFixed(0)}–${Math.max(...runs).toFixed(0)})`,
    );
    console.log(`| ${name} | ${cells.join(" | ")} | ${(spreads[1]!.median / spreads[0]!.median).toFixed(2)} |`);
  }
}
