/** Carries the durations and rates that a test file measures from its process into its result. */
import { appendFileSync, existsSync, readFileSync } from "node:fs";

/** A figure in the unit of the bound with this name. */
export interface Measurement {
  readonly name: string;
  readonly value: number;
}

/** What one run of a file measured. */
export interface Measured {
  /** The speed by which its times and loads were scaled (lib/testing/cpu-speed.ts). */
  readonly hostSpeed: number;
  readonly figures: readonly Measurement[];
  /** The path of that run's log. A later pass that measures nothing keeps this one. */
  readonly log: string;
}

/** The environment in which `writeMeasurement` appends to `file`, which must be an absolute path. */
export const measuringInto = (file: string) => ({ VERIFY_MEASUREMENTS: file });

/** Does nothing unless `verify` runs the test. */
export function writeMeasurement(measurement: Measurement): void {
  const file = process.env["VERIFY_MEASUREMENTS"];
  if (file) appendFileSync(file, `${JSON.stringify(measurement)}\n`);
}

/** Leaves out a last line that is still being written. */
export function readMeasurements(file: string): readonly Measurement[] {
  const lines = existsSync(file) ? readFileSync(file, "utf8").split("\n").slice(0, -1) : [];
  return lines.map((line) => JSON.parse(line));
}
