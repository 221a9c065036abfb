/** One date for this process, which runs the operator, and for all that it starts. */
import { readFileSync, writeFileSync } from "node:fs";
import { setTimeout as delay } from "node:timers/promises";
import { type Clock, systemClock } from "../../../operator/kube/clock.ts";

/** The host's time, ms since the Unix epoch. */
export const realNow = (): number => Math.round(performance.timeOrigin + performance.now());

/** Keeps the shift in `file`. Returns the variables for pods. */
export async function shareClock(file: string) {
  const preload = new URL("preload.ts", import.meta.url).href;
  const env = { CLOCK_SHIFT_FILE: file, NODE_OPTIONS: `--import ${preload}`, LD_PRELOAD: process.env["LD_PRELOAD"]! };
  writeFileSync(file, "0");
  Object.assign(process.env, env);
  await import("./preload.ts");
  return env;
}

/** Moves every process's date forward to this time, ms since the Unix epoch. */
export async function moveClocksTo(time: number): Promise<void> {
  if (Date.now() < time) writeFileSync(process.env["CLOCK_SHIFT_FILE"]!, String(time - realNow()));
  while (Date.now() < time) await delay(10);
}

/** An idle operator asks for a chain report only once a minute. This clock ends such waits after a second. */
export const impatientClock: Clock = {
  ...systemClock,
  after: (ms, call) => systemClock.after(ms > 30_000 && ms < 60_000 ? 1_000 : ms, call),
};

/** Has every process do now what it does once a minute, such as reloading its certificates. */
export function passMinute(): void {
  const file = process.env["CLOCK_SHIFT_FILE"]!;
  writeFileSync(file, readFileSync(file));
}
