/**
 * Offers twice the swarm's capacity, with and without a competing process on one core. Measures settled throughput
 * and vote delay.
 */
import { spawn } from "node:child_process";
import { loopDelayP99, scrapeMetrics, sumOf } from "../../testkit/scrape-validator-metrics.ts";
import type { BenchFleet } from "../fleet.ts";
import type { LoadResult } from "../load/generator-ipc-messages.ts";
import type { LoadGenerator, LoadRun } from "../load/generator-process-control.ts";
import { type Figure, fullMessagePayments, type Measurement, onFreshChain, type RunContext } from "./figure.ts";
import { assertAllSettled, messagesFor, minWarmupMs, withoutSamples } from "./saturation.ts";

/** Messages of one payment a second that leave the swarm idle between its blocks. */
const lightRate = 100;
const overloadFactor = 2;

interface Offer {
  /** Payments in each message. */
  readonly payments: number;
  readonly paymentsPerSecond: number;
  /** Messages in flight in a closed loop, where the rate is only an estimate; absent for an open loop. */
  readonly window?: number;
  readonly busy: boolean;
}

/** A load and what it did to the validators' event loops. */
interface Outcome {
  readonly result: LoadResult;
  readonly blocksPerSecond: number;
  /** 99th percentile of the time that a vote waits until the event loop takes it, ms; the slowest validator's. */
  readonly loopDelayP99: number;
}

export const overload: Figure = {
  name: "overload",
  title: "twice the capacity, and one core fewer",
  async run(context) {
    const light = await offerLoad(context, { payments: 1, paymentsPerSecond: lightRate, busy: false });
    const measurements: Measurement[] = [
      { name: "blocks at 100 messages/s of 1 payment", value: light.blocksPerSecond, unit: "blocks/s" },
    ];
    const details: unknown[] = [withoutSamples(light.result)];
    for (const payments of [1, fullMessagePayments])
      for (const busy of [false, true]) {
        const best = await offerLoad(context, { ...(await context.saturation(payments)), payments, busy });
        const paymentsPerSecond = overloadFactor * best.result.paymentsPerSecond;
        const over = await offerLoad(context, { paymentsPerSecond, payments, busy });
        measurements.push(...overloadRows(`messages of ${payments}${busy ? ", a core busy" : ""}`, best, over, light));
        details.push({ payments, busy, best: withoutSamples(best.result), over: withoutSamples(over.result) });
      }
    return { measurements, details };
  },
};

/** Runs `work`, next to a busy-looping process if `busy`. */
async function withCpuContention<Result>(busy: boolean, work: () => Promise<Result>): Promise<Result> {
  const other = busy ? spawn(process.execPath, ["-e", "for (;;);"], { stdio: "ignore" }) : undefined;
  try {
    return await work();
  } finally {
    other?.kill("SIGKILL");
  }
}

/** Each load has a new chain: on a shared one, later loads would meet merges of executed keys that earlier ones did not. */
async function offerLoad(context: RunContext, { payments, paymentsPerSecond, window, busy }: Offer): Promise<Outcome> {
  const times = { warmupMs: Math.max(context.warmupMs, minWarmupMs), measureMs: context.measureMs };
  const run: LoadRun = window
    ? { kind: "closed", window, ...times }
    : { kind: "open", perSecond: paymentsPerSecond / payments, ...times };
  const messages = messagesFor(paymentsPerSecond, times.warmupMs + times.measureMs, payments) + (window ?? 1);
  return onFreshChain(context, {}, async (chain, load) => {
    await load.prepare(messages, payments);
    // This figure only measures systems of this working tree.
    return withCpuContention(busy, () => observeLoad(chain as BenchFleet, load, run));
  });
}

async function observeLoad(fleet: BenchFleet, load: LoadGenerator, run: LoadRun): Promise<Outcome> {
  const urls = fleet.fleet.view.endpoints.seats.map(({ metrics }) => metrics);
  // Each scrape begins a new interval of the event loop's statistics.
  const scrapes: Promise<readonly string[]>[] = [];
  const scrape = () => scrapes.push(Promise.all(urls.map(scrapeMetrics)));
  const result = await load.run(run, { measuring: scrape, measured: scrape });
  assertAllSettled(result);
  const [from, to] = await Promise.all(scrapes);
  if (!from || !to) throw new Error("nothing was measured");
  const blocks = (scraped: readonly string[]) => sumOf(scraped[0] ?? "", "consensus_blocks_total");
  return {
    result,
    blocksPerSecond: ((blocks(to) - blocks(from)) * 1000) / result.elapsedMs,
    loopDelayP99: Math.max(...to.map(loopDelayP99)),
  };
}

function overloadRows(what: string, best: Outcome, over: Outcome, light: Outcome): readonly Measurement[] {
  const atLeast = (value: number) => ({ goal: { bound: "at-least", value } as const });
  const [peakRate, overloadRate] = [best.result.paymentsPerSecond, over.result.paymentsPerSecond];
  return [
    { name: `settled at saturation, ${what}`, value: peakRate, unit: "payments/s" },
    {
      name: `settled when twice that is offered, ${what}`,
      value: (100 * overloadRate) / peakRate,
      unit: "%",
      ...atLeast(80),
    },
    { name: `throttled, ${what}`, value: (1000 * over.result.retries) / over.result.elapsedMs, unit: "answers/s" },
    {
      name: `blocks at saturation against those of the light load, ${what}`,
      value: (100 * best.blocksPerSecond) / light.blocksPerSecond,
      unit: "%",
      ...atLeast(50),
    },
    { name: `a vote waits for the event loop, p99, ${what}`, value: best.loopDelayP99, unit: "ms" },
    { name: `the same when twice that is offered, ${what}`, value: over.loopDelayP99, unit: "ms" },
  ];
}
