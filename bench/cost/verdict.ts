/**
 * Turns samples into costs that do not depend on the machine's speed, and compares them with the record.
 *
 * Timing decides how many blocks a step takes, so what those cost under a lone payment is subtracted. Timers and probes
 * only ever add to a step, so the record keeps a usual step, and a run is judged by its cheapest.
 */
import { quantile } from "../../testkit/statistics.ts";
import { loadNames, programs } from "../names.ts";
import { type Counter, type Counts, counters, countsOf, type LoadName, type Program } from "./counters.ts";
import type { Sample, Samples } from "./loads.ts";

/** The samples of some loads. */
export type Run = Readonly<Partial<Record<LoadName, Samples>>> & { readonly lone: Samples };

/** One process's counts for each payment of a load: without its blocks, except for `lone`. */
export interface Cost {
  readonly load: LoadName;
  readonly program: Program;
  readonly usual: Counts;
  readonly cheap: Counts;
  /** What was usually subtracted for blocks. */
  readonly ofBlocks: Counts;
}

/** Usual counts by `PROGRAM LOAD`. */
export type CostRecord = Readonly<Record<string, Counts>>;

export interface Excess {
  readonly load: LoadName;
  readonly program: Program;
  readonly counter: Counter;
  readonly counted: number;
  readonly allowed: number;
}

/** What the gateway may spend on a gRPC document, whatever the record says. */
export const ceilings = { promises: 10, copies: 2, heapBytes: 60_000 } as const satisfies Partial<Counts>;

/** Returns the share by which a count may exceed its record. The larger ones come from runs on a loaded machine. */
function toleranceOf({ program, load }: Cost, counter: Counter): number {
  // It has one sample, into which a second round may fall.
  if (program === "archiver") return 0.2;
  // These grow with the number of bundles and with time. `file` and `lone` hold them to the usual share.
  const hasBundles = load === "grpc" || load === "post";
  if (program === "validator" && hasBundles && (counter === "hashes" || counter === "copiedBytes")) return 0.25;
  // What is allocated depends on what has been optimized by then.
  return counter === "heapBytes" ? 0.1 : 0.05;
}

/** A full block has more bundles and readers than a lone payment's, so the subtraction is only this exact. */
const blockTolerance = 0.25;
/** For each payment. Timing also decides how often a bundle is closed or a socket is read. */
const leastTolerance = 0.05;
/** However many the gateway makes, one more for each payment must not pass. */
const mostCopiesTolerance = 0.5;

/** The lower quartile: on a slow machine, background work falls into every other step. */
const usual = (values: readonly number[]) => quantile(new Float64Array(values).sort(), 0.25);
const cheap = (values: readonly number[]) => Math.min(...values);

export const nameOf = ({ program, load }: Pick<Cost, "program" | "load">) => `${program} ${load}`;

/**
 * Returns the blocks that are charged for. A gateway copies next to nothing for a block without a bundle, and signs each
 * bundle once. Charging for the many empty blocks of a slow machine would hide a further copy of each document.
 */
const blocksOf = ({ blocks, counts }: Sample, program: Program, counter: Counter) =>
  program === "gateway" && counter === "copies" ? Math.min(blocks, counts.signatures) : blocks;

function costOf(load: LoadName, program: Program, samples: readonly Sample[], lone: readonly Sample[]): Cost {
  /** Returns what each step spent on blocks, for each payment. */
  function ofBlocks(counter: Counter): number[] {
    const blocks = (sample: Sample) => blocksOf(sample, program, counter);
    const block = usual(lone.map(({ counts }) => counts[counter])) / Math.max(1, usual(lone.map(blocks)));
    return samples.map((sample) => (load === "lone" ? 0 : (blocks(sample) * block) / sample.payments));
  }
  // The archiver's one sample also has the empty blocks between payments, of which a slow machine makes more.
  const unitsOf = ({ payments, blocks }: Sample) => (program === "archiver" && load === "lone" ? blocks : payments);
  const rest = (counter: Counter) =>
    ofBlocks(counter).map((share, at) => Math.max(0, samples[at]!.counts[counter] / unitsOf(samples[at]!) - share));
  return {
    load,
    program,
    usual: countsOf((counter) => usual(rest(counter))),
    cheap: countsOf((counter) => cheap(rest(counter))),
    ofBlocks: countsOf((counter) => usual(ofBlocks(counter))),
  };
}

export const costsOf = (run: Run): Cost[] =>
  programs.flatMap((program) =>
    Object.entries(run).map(([load, samples]) =>
      costOf(load as LoadName, program, samples[program], run.lone[program]),
    ),
  );

export const recordOf = (costs: readonly Cost[]): CostRecord =>
  Object.fromEntries(costs.map((cost) => [nameOf(cost), countsOf((name) => Number(cost.usual[name].toPrecision(4)))]));

function allowance(cost: Cost, counter: Counter, recorded: number): number {
  const { load, program, ofBlocks } = cost;
  const all = toleranceOf(cost, counter) * recorded + blockTolerance * ofBlocks[counter] + leastTolerance;
  const isCapped = program === "gateway" && counter === "copies" && load !== "lone";
  return isCapped ? Math.min(all, mostCopiesTolerance) : all;
}

/** Returns the counts that have risen by more than their tolerance. One without a record has risen from 0. */
export function compareWithRecord(costs: readonly Cost[], record: CostRecord): Excess[] {
  return costs.flatMap((cost) =>
    counters.flatMap((counter) => {
      const { load, program } = cost;
      const recorded = record[nameOf(cost)]?.[counter] ?? 0;
      const allowed = recorded + allowance(cost, counter, recorded);
      return cost.cheap[counter] > allowed ? [{ load, program, counter, counted: cost.cheap[counter], allowed }] : [];
    }),
  );
}

/** Returns what the gateway's cheapest step spends on a payment, blocks included. */
export const grossOf = ({ gateway }: Samples): Counts =>
  countsOf((counter) => cheap(gateway.map(({ counts, payments }) => counts[counter] / payments)));

/** Blocks count, except for the heap: the empty ones of a slow machine would add more than the ceiling has room for. */
export function compareWithCeilings({ grpc, lone }: Run): Excess[] {
  if (grpc === undefined) return [];
  const { heapBytes } = costOf("grpc", "gateway", grpc.gateway, lone.gateway).cheap;
  const spent = { ...grossOf(grpc), heapBytes };
  return (Object.entries(ceilings) as [Counter, number][])
    .map(
      ([counter, allowed]): Excess => ({ load: "grpc", program: "gateway", counter, counted: spent[counter], allowed }),
    )
    .filter(({ counted, allowed }) => counted > allowed);
}

/** In a row, so that one of them is free of the merge that the archiver's index has in about every fourth count. */
const recounts = 2;

const isSameCount = (one: Excess, other: Excess) =>
  one.load === other.load && one.program === other.program && one.counter === other.counter;

/**
 * Returns the counts that exceed the record or a ceiling in `run`, and again whenever `count` repeats their load. A stall
 * of the machine or periodic work can fall into all samples of a load, while work that the code adds is there each time.
 */
export async function confirmExcess(
  run: Run,
  record: CostRecord,
  count: (load: LoadName) => Promise<Samples>,
): Promise<Excess[]> {
  const latest = { ...run };
  const compare = () => [...compareWithRecord(costsOf(latest), record), ...compareWithCeilings(latest)];
  let confirmed = compare();
  for (const name of loadNames)
    for (let done = 0; done < recounts && confirmed.some(({ load }) => load === name); done++) {
      latest[name] = await count(name);
      confirmed = compare().filter((excess) => confirmed.some((earlier) => isSameCount(earlier, excess)));
    }
  return confirmed;
}
