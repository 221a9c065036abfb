/** Counts the loads on a swarm, and compares the counts with `record.json`. */
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { formatNumber } from "../markdown.ts";
import { type LoadName, loadNames } from "./counters.ts";
import { countLoad, type Samples } from "./loads.ts";
import type { CountedSwarm } from "./pods.ts";
import { type CostRecord, compareWithCeilings, compareWithRecord, costsOf, type Excess, type Run } from "./verdict.ts";

const recordFile = join(import.meta.dirname, "record.json");

export const readRecord = (): CostRecord => JSON.parse(readFileSync(recordFile, "utf8"));

export const writeRecord = (record: CostRecord) =>
  writeFileSync(recordFile, `${JSON.stringify(record, undefined, 2)}\n`);

/** `lone` always runs, because it gives the cost of a block. */
export async function countLoads(swarm: CountedSwarm, names: readonly LoadName[] = loadNames): Promise<Run> {
  const run: Partial<Record<LoadName, Samples>> = {};
  for (const name of loadNames) if (name !== "lone" && names.includes(name)) run[name] = await countLoad(swarm, name);
  return { ...run, lone: await countLoad(swarm, "lone") };
}

const isSameCount = (one: Excess, other: Excess) =>
  one.load === other.load && one.program === other.program && one.counter === other.counter;

/**
 * Returns the counts that exceed the record or a ceiling. A stall of the machine can add timeouts and resends to every step of a
 * load, while work that the code adds is there each time. So such a load is counted once more.
 */
export async function findExcess(swarm: CountedSwarm, run: Run): Promise<Excess[]> {
  const compare = (each: Run) => [...compareWithRecord(costsOf(each), readRecord()), ...compareWithCeilings(each)];
  const first = compare(run);
  const again = { ...run };
  for (const name of new Set(first.map(({ load }) => load))) again[name] = await countLoad(swarm, name);
  return compare(again).filter((excess) => first.some((earlier) => isSameCount(earlier, excess)));
}

export const describeExcess = ({ program, load, counter, counted, allowed }: Excess) =>
  `${program} ${load} ${counter}: ${formatNumber(counted)}, at most ${formatNumber(allowed)}`;
