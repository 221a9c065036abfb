/** Runs one suite in a process group of its own and writes its output to a file. */
import { spawn } from "node:child_process";
import { createWriteStream, writeFileSync } from "node:fs";
import { constants, setPriority } from "node:os";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { finished } from "node:stream/promises";
import { stripVTControlCharacters } from "node:util";
import type { Suite } from "./suites.ts";

const root = join(import.meta.dirname, "../..");
/**
 * A suite is ended as hanging after this many times its usual minutes, plus some for a first build. A suite that only
 * computes has no limit, because it only gets the processor time that others leave.
 */
const timeoutFactor = 4;
const buildMinutes = 20;
/** Time for the processes that the suite started to end. */
const killAfterMs = 30_000;

export interface Result {
  readonly passed: boolean;
  readonly seconds: number;
  /** The suite's last counts, as `N passed, N failed`; empty when it has none. */
  readonly verdict: string;
}

/** Calls `onLine` with each line of output. Aborting the signal ends the suite. */
export async function runSuite(
  { npm, env, minutes, computes }: Suite,
  log: string,
  onLine: (line: string) => void,
  signal: AbortSignal,
): Promise<Result> {
  const started = performance.now();
  const file = createWriteStream(log);
  const child = spawn("npm", npm, {
    cwd: root,
    env: { ...process.env, ...env },
    detached: true,
    stdio: ["ignore", "pipe", "pipe"],
  });
  if (child.pid !== undefined && computes) lowerPriority(child.pid);

  const end = (how: NodeJS.Signals) => {
    // The process group no longer exists when all of its processes have ended.
    try {
      if (child.pid !== undefined) process.kill(-child.pid, how);
    } catch {}
  };
  const maxMinutes = timeoutFactor * minutes + buildMinutes;
  const timeout = computes ? new AbortController().signal : AbortSignal.timeout(maxMinutes * 60_000);
  const ended = AbortSignal.any([signal, timeout]);
  let killing: NodeJS.Timeout | undefined;
  const stop = () => {
    end("SIGTERM");
    killing = setTimeout(() => end("SIGKILL"), killAfterMs);
  };
  ended.addEventListener("abort", stop, { once: true });

  let verdict = "";
  for (const stream of [child.stdout, child.stderr]) {
    stream.pipe(file, { end: false });
    createInterface(stream).on("line", (coloured) => {
      const line = stripVTControlCharacters(coloured);
      verdict = parseVerdict(line) ?? verdict;
      onLine(line);
    });
  }
  const code = await new Promise<number | null>((resolve) => {
    child.once("error", () => resolve(null));
    child.once("close", resolve);
  });
  ended.removeEventListener("abort", stop);
  clearTimeout(killing);
  end("SIGKILL");
  if (timeout.aborted) file.write(`\nended after ${maxMinutes} minutes\n`);
  file.end();
  await finished(file);
  return { passed: code === 0 && !ended.aborted, seconds: (performance.now() - started) / 1_000, verdict };
}

/** Reads `N passed, N failed`, or vitest's `Tests  1 failed | 2 passed | 3 skipped (6)`. */
function parseVerdict(line: string): string | undefined {
  if (/^\d+ passed, \d+ failed/.test(line)) return line;
  if (!/^ +Tests {2}\d/.test(line)) return undefined;
  const count = (state: string) => Number(new RegExp(`(\\d+) ${state}`).exec(line)?.[1] ?? 0);
  const skipped = count("skipped") > 0 ? `, ${count("skipped")} skipped` : "";
  return `${count("passed")} passed, ${count("failed")} failed${skipped}`;
}

/** Linux divides processor time among sessions before it considers priorities. */
function lowerPriority(pid: number): void {
  setPriority(pid, constants.priority.PRIORITY_LOW);
  try {
    writeFileSync(`/proc/${pid}/autogroup`, String(constants.priority.PRIORITY_LOW));
  } catch {}
}
