/**
 * Memory, CPU by stage and disk usage of a validator at half of saturation, for the time that `--soak` sets; and the
 * same with messages of one payment.
 */
import { setInterval as every } from "node:timers/promises";
import { anonymousBytes, cpuSeconds, runQueueWaitSeconds, writtenBytes } from "../../testkit/process-stats.ts";
import { scrapeMetrics, stageSeconds, sumOf } from "../../testkit/scrape-validator-metrics.ts";
import { slope } from "../../testkit/statistics.ts";
import { diskBytes } from "../disk-usage.ts";
import type { BenchFleet } from "../fleet.ts";
import {
  type Figure,
  type FigureRun,
  fullMessagePayments,
  type Measurement,
  type RunContext,
  underLoad,
} from "./figure.ts";
import { assertAllSettled, withoutSamples } from "./saturation.ts";

const sampleMs = 5_000;
const megabyte = 1_000_000;

interface Sample {
  readonly atMs: number;
  /** Anonymous memory of the largest validator. */
  readonly bytes: number;
  /** Payments settled so far. */
  readonly settled: number;
}

/** Resources that a validator's process has used so far. */
interface Usage {
  /** Seconds. */
  readonly cpu: number;
  /** Seconds in which it was ready to run but had no core. */
  readonly waited: number;
  /** Bytes written to disk, including those deleted since. */
  readonly written: number;
  /** Bytes on its volume. */
  readonly kept: number;
  readonly stages: ReadonlyMap<string, number>;
}

export const resources = createResourceFigure("resources", fullMessagePayments);
export const singlePaymentResources = createResourceFigure("resources-singles", 1);

function createResourceFigure(name: Figure["name"], payments: number): Figure {
  const title = `memory, CPU by stage and disk at half of saturation, messages of ${payments}`;
  return { name, title, run: (context) => measureResources(context, payments) };
}

async function measureResources(context: RunContext, perMessage: number): Promise<FigureRun> {
  const rate = (await context.saturation(perMessage)).paymentsPerSecond / 2 / perMessage;
  const times = { warmupMs: context.warmupMs, measureMs: context.soakMs };
  // This figure only measures systems of this working tree.
  const chain = (await context.system.start(context)) as BenchFleet;
  return underLoad(chain, { signal: context.signal }, async (fleet, load) => {
    const messages = Math.ceil(((times.warmupMs + times.measureMs) / 1000) * rate) + 1;
    await load.prepare(messages, perMessage);
    const samples: Sample[] = [];
    const over = new AbortController();
    let before: Promise<readonly Usage[]> | undefined;
    let after: Promise<readonly Usage[]> | undefined;
    const offered = load.run(
      { kind: "open", perSecond: rate, ...times },
      {
        measuring: () => {
          before = readUsage(fleet);
          void takeSamples(fleet, samples, over.signal);
        },
        measured: () => {
          over.abort();
          after = readUsage(fleet);
        },
      },
    );
    // After a failure the sampling has to be ended explicitly: its timer would keep the benchmark running.
    const result = await offered.finally(() => over.abort());
    assertAllSettled(result);
    const [from, to] = [await before, await after];
    if (!from || !to) throw new Error("nothing was measured");
    const payments = result.paymentsPerSecond * (result.elapsedMs / 1000);
    return {
      measurements: [...sampleRows(samples), ...usageRows(from, to, payments, result.elapsedMs / 1000)],
      details: { perSecond: rate, samples, ...withoutSamples(result) },
    };
  });
}

const pidsOf = (fleet: BenchFleet) => fleet.pids().filter((pid) => pid !== undefined);

async function readUsage(fleet: BenchFleet): Promise<readonly Usage[]> {
  const pids = pidsOf(fleet);
  return Promise.all(
    fleet.fleet.view.endpoints.seats.map(async ({ metrics }, at) => {
      const pid = pids[at];
      if (pid === undefined) throw new Error("a validator is down");
      const volume = fleet.volumes[at] ?? "";
      return {
        cpu: cpuSeconds(pid),
        waited: runQueueWaitSeconds(pid),
        written: writtenBytes(pid),
        kept: diskBytes(volume),
        stages: await stageSeconds(metrics),
      };
    }),
  );
}

/** Takes samples until aborted. */
async function takeSamples(fleet: BenchFleet, into: Sample[], signal: AbortSignal): Promise<void> {
  const url = fleet.fleet.view.endpoints.seats[0]?.metrics ?? "";
  const recordSample = async () => {
    const sample = { atMs: performance.now(), bytes: Math.max(...pidsOf(fleet).map(anonymousBytes)) };
    into.push({ ...sample, settled: sumOf(await scrapeMetrics(url), "ledger_payments_total", 'result="settled"') });
  };
  await recordSample();
  try {
    for await (const _ of every(sampleMs, undefined, { signal })) await recordSample();
  } catch {
    // The interval is over.
  }
}

function sampleRows(samples: readonly Sample[]): readonly Measurement[] {
  const maxBytes = Math.max(...samples.map(({ bytes }) => bytes));
  const growth = slope(samples.map(({ atMs, bytes }) => [atMs / 60_000, bytes] as const));
  return [
    {
      name: "anonymous memory, the largest validator's most",
      value: maxBytes / megabyte,
      unit: "MB",
      goal: { bound: "at-most", value: 300 },
    },
    { name: "its trend, least squares", value: growth / megabyte, unit: "MB/min" },
    {
      name: "settled per second, the last tenth of the time against the first",
      value: lastAgainstFirst(samples),
      unit: "%",
      goal: { bound: "at-least", value: 95 },
    },
  ];
}

function lastAgainstFirst(samples: readonly Sample[]): number {
  const tenth = Math.max(1, Math.floor((samples.length - 1) / 10));
  const rateOf = (from: Sample | undefined, to: Sample | undefined) =>
    from && to ? (to.settled - from.settled) / (to.atMs - from.atMs) : Number.NaN;
  return (100 * rateOf(samples.at(-1 - tenth), samples.at(-1))) / rateOf(samples[0], samples[tenth]);
}

/** Means over all validators. */
function usageRows(
  before: readonly Usage[],
  after: readonly Usage[],
  payments: number,
  seconds: number,
): readonly Measurement[] {
  const mean = (of: (usage: Usage) => number) =>
    after.reduce((sum, usage, at) => sum + of(usage) - of(before[at] ?? usage), 0) / after.length;
  const perPayment = (name: string, seconds: number): Measurement => ({
    name: `CPU per payment per validator, ${name}`,
    value: (seconds * 1e6) / payments,
    unit: "µs",
  });
  const cpu = mean((usage) => usage.cpu);
  // `persist` is waiting for the disk. The other stages are measured by the clock, so they include waits for a core
  // when cores are scarce.
  const stages = [...(after[0]?.stages.keys() ?? [])].filter((stage) => stage !== "persist");
  const staged = stages.map((stage) => [stage, mean((usage) => usage.stages.get(stage) ?? 0)] as const);
  const rest = cpu - staged.reduce((sum, [, spent]) => sum + spent, 0);
  return [
    { name: "CPU per validator", value: (100 * cpu) / seconds, unit: "% of a core" },
    {
      name: "ready without a core, per validator",
      value: (100 * mean((usage) => usage.waited)) / seconds,
      unit: "% of the time",
    },
    perPayment("all", cpu),
    ...staged.map(([stage, spent]) => perPayment(stage, spent)),
    perPayment("not attributed", rest),
    { name: "bytes on disk per payment per validator", value: mean((usage) => usage.kept) / payments, unit: "B" },
    { name: "bytes written per payment per validator", value: mean((usage) => usage.written) / payments, unit: "B" },
  ];
}
