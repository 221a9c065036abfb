/** Runs the commands of one suite, each in a process group of its own. */
import { spawn } from "node:child_process";
import { createInterface } from "node:readline";
import { stripVTControlCharacters } from "node:util";
import { type Counts, noTests, parseCounts } from "./counts.ts";
import type { Command, Suite } from "./suites.ts";

/** Time for the processes that the suite started to end. */
const killAfterMs = 30_000;

export interface RunOptions {
  readonly cwd: string;
  /** Added to this process's environment. */
  readonly env: Readonly<Record<string, string>>;
  /** Receives each line of output, without colours. */
  readonly onLine: (line: string) => void;
  /** Ends the suite, with every process that it started. */
  readonly signal: AbortSignal;
}

/**
 * `filters` are vitest's arguments that select tests. A failed check, a crash, and a run in which no test passed each
 * count as a failure, so the suite has passed exactly if `failed` is 0.
 */
export async function runSuite(suite: Suite, filters: readonly string[], options: RunOptions): Promise<Counts> {
  const checks = suite.checks && filters.length === 0 ? await runCommand(suite.checks, options) : undefined;
  const { succeeded, counts } = await runCommand([...suite.tests, ...filters], options);
  if (succeeded && counts.passed === 0) options.onLine("No test ran.");
  const hasPassed = succeeded && counts.passed > 0 && checks?.succeeded !== false;
  return hasPassed ? counts : { ...counts, failed: Math.max(1, counts.failed) };
}

async function runCommand([program, ...args]: Command, { cwd, env, onLine, signal }: RunOptions) {
  let counts = noTests;
  if (signal.aborted) return { succeeded: false, counts };
  const child = spawn(program, args, {
    cwd,
    env: { ...process.env, ...env },
    detached: true,
    stdio: ["ignore", "pipe", "pipe"],
  });
  let killing: NodeJS.Timeout | undefined;
  const stop = () => {
    signalGroup(child.pid, "SIGTERM");
    killing = setTimeout(() => signalGroup(child.pid, "SIGKILL"), killAfterMs);
  };
  signal.addEventListener("abort", stop, { once: true });

  for (const stream of [child.stdout, child.stderr])
    createInterface(stream).on("line", (coloured) => {
      const line = stripVTControlCharacters(coloured);
      counts = parseCounts(line) ?? counts;
      onLine(line);
    });
  child.once("error", ({ message }) => onLine(`${program} does not run: ${message}`));
  const code = await new Promise((resolve) => child.once("close", resolve));
  signal.removeEventListener("abort", stop);
  clearTimeout(killing);
  signalGroup(child.pid, "SIGKILL");
  return { succeeded: code === 0 && !signal.aborted, counts };
}

function signalGroup(leader: number | undefined, signal: NodeJS.Signals): void {
  try {
    if (leader !== undefined) process.kill(-leader, signal);
  } catch {
    // The group no longer exists when all of its processes have ended.
  }
}
