/**
 * Tests say what is right, and benchmarks how fast. A scenario therefore asserts no duration or rate: it records the
 * figure under a name of `bound-table.ts`. `npm run verify` keeps it with the file's result, and
 * `npm run bench -- --bounds` judges it. Write the name as a literal, because the benchmark finds a bound's scenarios by
 * searching for it.
 */
import assert from "node:assert/strict";
import { scaledNow } from "../lib/testing/cpu-speed-clock.ts";
import { writeMeasurement } from "../tools/verify/measurements.ts";
import { bounds } from "./bound-table.ts";

/** Records one measurement, in the bound's unit. The worst one counts. Throws if it is not a finite number. */
export function recordBound(name: string, value: number): void {
  assert(Number.isFinite(value), `${name} measured ${value}`);
  writeMeasurement({ name, value });
}

/** Records how long `work` takes, in scaled milliseconds, and returns its result. */
export async function timeBound<Result>(name: string, work: () => Promise<Result>): Promise<Result> {
  const began = scaledNow();
  const result = await work();
  recordBound(name, scaledNow() - began);
  return result;
}

/** An upper bound's limit, for a scenario that takes more samples while it is above it. Throws for an unknown name. */
export const limitOf = (name: string): number => (bounds[name] ?? assert.fail(`${name} is no bound`)).limit;
