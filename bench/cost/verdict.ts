/**
 * Turns samples into costs that do not depend on the machine's speed, and compares them with the record.
 *
 * Timing decides how many blocks a step takes, so what those cost under a lone payment is subtracted. Timers and probes
 * only ever add to a step, so the record keeps the median step, and a run is judged by its cheap steps.
 */
import { quantile, spread } from "../../testkit/statistics.ts";
import { type Counter, type Counts, counters, countsOf, type LoadName, type Program, programs } from "./counters.ts";
import type { Sample, Samples } from "./loads.ts";

/** The samples of some loads. */
export type Run = Readonly<Partial<Record<LoadName, Samples>>> & { readonly lone: Samples };

/** One process's counts for each payment of a load: without its blocks, except for `lone`. */
export interface Cost {
  readonly load: LoadName;
  readonly program: Program;
  readonly median: Counts;
  readonly cheap: Counts;
  /** The median of what was subtracted for blocks. */
  readonly ofBlocks: Counts;
}

/** Medians by `PROGRAM LOAD`. */
export type CostRecord = Readonly<Record<string, Counts>>;

export interface Excess {
  readonly load: LoadName;
  readonly program: Program;
  readonly counter: Counter;
  readonly counted: number;
  readonly allowed: number;
}

/** What the gateway may spend on a gRPC document, blocks included, whatever the record says. */
export const ceilings = { promises: 10, copies: 2, heapBytes: 60_000 } as const satisfies Partial<Counts>;

const tolerance = 0.05;
/** What is allocated depends on what has been optimized by then. */
const heapTolerance = 0.1;
/** A full block has more bundles and readers than a lone payment's, so the subtraction is only this exact. */
const blockTolerance = 0.25;
/** For each payment. Timing also decides how often a bundle is closed or a socket is read. */
const leastTolerance = 0.05;
/** However many there are, one more for each payment must not pass. */
const mostCopiesTolerance = 0.5;

const median = (values: readonly number[]) => spread(values).median;
const cheap = (values: readonly number[]) => quantile(new Float64Array(values).sort(), 0.2);

export const keyOf = ({ program, load }: Pick<Cost, "program" | "load">) => `${program} ${load}`;

function costOf(load: LoadName, program: Program, samples: readonly Sample[], lone: readonly Sample[]): Cost {
  const blocksOfLone = Math.max(1, median(lone.map(({ blocks }) => blocks)));
  const block = countsOf((counter) => median(lone.map(({ counts }) => counts[counter])) / blocksOfLone);
  const ofBlocks = (counter: Counter) =>
    samples.map(({ blocks, payments }) => (load === "lone" ? 0 : (blocks * block[counter]) / payments));
  const rest = (counter: Counter) =>
    ofBlocks(counter).map((share, at) => Math.max(0, samples[at]!.counts[counter] / samples[at]!.payments - share));
  return {
    load,
    program,
    median: countsOf((counter) => median(rest(counter))),
    cheap: countsOf((counter) => cheap(rest(counter))),
    ofBlocks: countsOf((counter) => median(ofBlocks(counter))),
  };
}

export const costsOf = (run: Run): Cost[] =>
  programs.flatMap((program) =>
    Object.entries(run).map(([load, samples]) =>
      costOf(load as LoadName, program, samples[program], run.lone[program]),
    ),
  );

export const recordOf = (costs: readonly Cost[]): CostRecord =>
  Object.fromEntries(costs.map((cost) => [keyOf(cost), countsOf((name) => Number(cost.median[name].toPrecision(4)))]));

function allowance({ load, ofBlocks }: Cost, counter: Counter, recorded: number): number {
  const share = counter === "heapBytes" ? heapTolerance : tolerance;
  const all = share * recorded + blockTolerance * ofBlocks[counter] + leastTolerance;
  return counter === "copies" && load !== "lone" ? Math.min(all, mostCopiesTolerance) : all;
}

/** Returns the counts that have risen by more than their tolerance. One without a record has risen from 0. */
export function compareWithRecord(costs: readonly Cost[], record: CostRecord): Excess[] {
  return costs.flatMap((cost) =>
    counters.flatMap((counter) => {
      const { load, program } = cost;
      const recorded = record[keyOf(cost)]?.[counter] ?? 0;
      const allowed = recorded + allowance(cost, counter, recorded);
      return cost.cheap[counter] > allowed ? [{ load, program, counter, counted: cost.cheap[counter], allowed }] : [];
    }),
  );
}

/** Returns what the gateway's cheap steps spend on a payment, blocks included. */
export const grossOf = ({ gateway }: Samples): Counts =>
  countsOf((counter) => cheap(gateway.map(({ counts, payments }) => counts[counter] / payments)));

export function compareWithCeilings(grpc: Samples): Excess[] {
  const gross = grossOf(grpc);
  return (Object.entries(ceilings) as [Counter, number][])
    .map(
      ([counter, allowed]): Excess => ({ load: "grpc", program: "gateway", counter, counted: gross[counter], allowed }),
    )
    .filter(({ counted, allowed }) => counted > allowed);
}
