/** The figure `second-keys`: saturation of two swarms in turns. In one, all banks and their delegate have second keys. */
import { writeFileSync } from "node:fs";
import { keyFileSigner } from "../../lib/keys/hybrid.ts";
import { hasSecondKey } from "../../lib/keys/hybrid-layout.ts";
import { cpuSeconds } from "../../testkit/process-stats.ts";
import { type Spread, spread } from "../../testkit/statistics.ts";
import type { Context } from "../documents/measure.ts";
import { describeRun } from "../documents/side-by-side.ts";
import { fullMessagePayments, underLoad } from "../figures/figure.ts";
import { assertAllSettled, messagesFor } from "../figures/saturation.ts";
import { startBenchFleet } from "../fleet.ts";
import type { LoadGenerator } from "../load/generator-process-control.ts";
import { validatorSwarmSystem } from "../swarm-under-test.ts";

const names = ["Ed25519", "with ML-DSA-65"];
const workloads = [
  { name: "files of 1,000", payments: fullMessagePayments, window: 128, target: 0.9 },
  { name: "bundles", payments: 1, window: validatorSwarmSystem.singlesWindow!, target: 0.8 },
];
type Workload = (typeof workloads)[number];
const rampMs = 1_500;

interface Side {
  readonly load: LoadGenerator;
  /** Returns the CPU time of all its validators so far, s. */
  readonly cpu: () => number;
}

async function withSide<Result>(context: Context, secondKeys: boolean, work: (side: Side) => Promise<Result>) {
  const fleet = await startBenchFleet({ ...context, portBase: context.portBase + (secondKeys ? 200 : 0), secondKeys });
  return underLoad(fleet, { signal: context.signal }, ({ target }, load) => {
    const keyFiles = [target.delegate ?? "", ...target.institutions.map(({ seed }) => seed)];
    if (keyFiles.some((text) => hasSecondKey(keyFileSigner(text).publicKey) !== secondKeys))
      throw new Error("a sender has the other side's kind of key");
    return work({ load, cpu: () => fleet.pids().reduce<number>((sum, pid) => sum + cpuSeconds(pid!), 0) });
  });
}

/** Returns payments per second, and the validators' CPU time for each, µs. */
async function runRound({ load, cpu }: Side, { payments, window }: Workload, measureMs: number, expected: number) {
  await load.prepare(messagesFor(expected, rampMs + measureMs, payments) + window, payments);
  const marks: number[] = [];
  const mark = () => marks.push(cpu());
  const result = await load.run(
    { kind: "closed", window, warmupMs: rampMs, measureMs },
    { measuring: mark, measured: mark },
  );
  assertAllSettled(result);
  return { rate: result.paymentsPerSecond, cpu: (1e6 * (marks[1]! - marks[0]!)) / result.payments };
}

/**
 * Round 0 is the warm-up. Rates drift as the chains grow, so each ratio is of two adjacent rounds, and with an even
 * number of runs each side is first equally often.
 */
async function runInTurns(sides: readonly Side[], workload: Workload, context: Context) {
  const rounds: Awaited<ReturnType<typeof runRound>>[][] = [[], []];
  let fastest = 0;
  for (let round = 0; round <= context.runs; round++)
    for (const side of round % 2 === 0 ? [0, 1] : [1, 0]) {
      const measureMs = round === 0 ? context.warmupMs : context.measureMs;
      const { rate, cpu } = await runRound(sides[side]!, workload, measureMs, fastest);
      context.progress(
        `${workload.name}, round ${round}, ${names[side]}: ${rate.toFixed(0)} payments/s, ${cpu.toFixed(1)} µs each`,
      );
      fastest = Math.max(fastest, rate);
      if (round > 0) rounds[side]!.push({ rate, cpu });
    }
  return {
    rates: rounds.map((each) => spread(each.map(({ rate }) => rate))),
    cpu: rounds.map((each) => spread(each.map(({ cpu }) => cpu))),
    ratio: spread(rounds[1]!.map(({ rate }, i) => rate / rounds[0]![i]!.rate)),
  };
}

const describe = ({ median, min, max }: Spread, digits: number) =>
  `${median.toFixed(digits)} (${min.toFixed(digits)}–${max.toFixed(digits)})`;

export async function measureSecondKeys(context: Context): Promise<void> {
  const caption = describeRun(context);
  const results = await withSide(context, false, (plain) =>
    withSide(context, true, (hybrid) =>
      Array.fromAsync(workloads, async (each) => ({
        ...each,
        ...(await runInTurns([plain, hybrid], each, context)),
      })),
    ),
  );
  if (context.json) writeFileSync(context.json, JSON.stringify({ caption, results }, undefined, 2));
  console.log(
    `| payments/s | ${names.join(" | ")} | ratio | target | validators' CPU, µs a payment |\n|---|---|---|---|---|---|`,
  );
  for (const { name, target, rates, ratio, cpu } of results) {
    const times = cpu.map(({ median }) => median.toFixed(1)).join(" and ");
    console.log(
      `| ${[name, ...rates.map((each) => describe(each, 0)), describe(ratio, 2), target, times].join(" | ")} |`,
    );
  }
  console.log(`\n${caption}`);
}
