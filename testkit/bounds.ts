/**
 * Tests say what is right, and benchmarks how fast. A scenario therefore asserts no duration or rate: it records the
 * figure under a name of `bench/bounds/table.ts`, and `npm run bench -- --bounds` runs it and judges the figure.
 * Write the name as a literal, because the benchmark finds a bound's scenarios by searching for it.
 */
import assert from "node:assert/strict";
import { appendFileSync } from "node:fs";
import { scaledNow } from "../lib/testing/cpu-speed-clock.ts";

/** What the benchmark hands to scenarios, as JSON in the environment's `BENCH_BOUNDS`. */
export interface Recording {
  /** Receives each `Measurement` as a line of JSON. */
  readonly file: string;
  readonly limits: Readonly<Record<string, number>>;
}

export interface Measurement {
  readonly name: string;
  readonly value: number;
}

const text = process.env["BENCH_BOUNDS"];
const recording: Recording | undefined = text ? JSON.parse(text) : undefined;

/** Records one measurement, in the bound's unit. The worst one counts. Throws if it is not a finite number. */
export function recordBound(name: string, value: number): void {
  assert(Number.isFinite(value), `${name} measured ${value}`);
  if (recording) appendFileSync(recording.file, `${JSON.stringify({ name, value } satisfies Measurement)}\n`);
}

/** Records how long `work` takes, in scaled milliseconds, and returns its result. */
export async function timeBound<Result>(name: string, work: () => Promise<Result>): Promise<Result> {
  const began = scaledNow();
  const result = await work();
  recordBound(name, scaledNow() - began);
  return result;
}

/**
 * An upper bound's limit, for a scenario that takes more samples while it is above it. It is infinite unless the
 * benchmark runs the scenario, since more samples would tell a test nothing.
 */
export const limitOf = (name: string): number => recording?.limits[name] ?? Number.POSITIVE_INFINITY;
