/** The directory and the clocks that `main.ts` has prepared. */
import "./preload.ts";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { scaledNow } from "../../../lib/testing/cpu-speed-clock.ts";

const { AGE_DIRECTORY = "", CLOCK_SHIFT_FILE = "", LD_PRELOAD = "" } = process.env;

export const pathTo = (...parts: string[]): string => join(AGE_DIRECTORY, ...parts);

/** Variables for every other Node process. */
export const shiftedEnv = { AGE_DIRECTORY, CLOCK_SHIFT_FILE, LD_PRELOAD };

/** The host's time, ms since the Unix epoch. */
export const realNow = (): number => Math.round(performance.timeOrigin + performance.now());

/** Moves every process's date forward to this time, ms since the Unix epoch. */
export async function moveClocksTo(time: number): Promise<void> {
  if (Date.now() < time) writeFileSync(CLOCK_SHIFT_FILE, String(time - realNow()));
  while (Date.now() < time) await delay(10);
}

/** Repeats `check` until it does not throw. Rejects with its last error after `ms` of scaled time. */
export async function eventually<Value>(check: () => Value | Promise<Value>, ms = 45_000): Promise<Value> {
  for (const until = scaledNow() + ms; ; await delay(250)) {
    try {
      return await check();
    } catch (error) {
      if (scaledNow() > until) throw error;
    }
  }
}
