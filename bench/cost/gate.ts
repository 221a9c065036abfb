/** Counts the loads on a swarm, and compares the counts with `record.json`. */
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { formatNumber } from "../markdown.ts";
import { loadNames } from "../names.ts";
import type { LoadName } from "./counters.ts";
import { countLoad, type Samples } from "./loads.ts";
import type { CountedSwarm } from "./pods.ts";
import { type CostRecord, compareWithRecord, confirmExcess, costsOf, type Excess, type Run } from "./verdict.ts";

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

/** Returns the counts that exceed the record or a ceiling, each time that their load is counted. */
export const findExcess = (swarm: CountedSwarm, run: Run): Promise<Excess[]> =>
  confirmExcess(run, readRecord(), (name) => countLoad(swarm, name));

/**
 * Makes the gateway copy each document once more, and rejects unless that exceeds the record. The gateway must have
 * loaded `extra-copy.ts`. Call it last, since the fault stays.
 */
export async function checkThatGateCanFail(swarm: CountedSwarm, { lone }: Run): Promise<void> {
  process.kill(swarm.gatewayPid, "SIGWINCH");
  const excess = compareWithRecord(costsOf({ lone, grpc: await countLoad(swarm, "grpc") }), readRecord());
  if (!excess.some(({ program, load, counter }) => program === "gateway" && load === "grpc" && counter === "copies"))
    throw new Error("one more copy of each document passes the gate: if copies were saved, accept that with --record");
}

export const describeExcess = ({ program, load, counter, counted, allowed }: Excess) =>
  `${program} ${load} ${counter}: ${formatNumber(counted)}, at most ${formatNumber(allowed)}`;
