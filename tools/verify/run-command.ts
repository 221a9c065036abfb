/** Runs a command that is no test file, such as `npm run check`. */
import { anySignal } from "../../lib/async/any-signal.ts";
import { startCpuMeter } from "./cpu-time.ts";
import type { Result } from "./history.ts";
import { runGroup } from "./process-group.ts";
import type { RunOptions } from "./run-files.ts";

/**
 * `command` is split at spaces. Its last line of the form `N passed, N failed` counts its tests. Resolves with undefined
 * if it was interrupted.
 */
export async function runCommand(command: string, options: RunOptions): Promise<Result | undefined> {
  const started = performance.now();
  const readMeter = startCpuMeter();
  const overdue = AbortSignal.timeout(Math.ceil(options.limitMinutes * 60_000));
  let counts: RegExpExecArray | undefined;
  const succeeded = await runGroup(command.split(" "), {
    env: options.env,
    signal: anySignal(options.signal, overdue),
    onLine(line) {
      counts = /^(\d+) passed, (\d+) failed(?:, (\d+) skipped)?/.exec(line) ?? counts;
      options.onLine(line);
    },
  });
  if (options.signal.aborted) return undefined;

  const [, passed = "0", failed = "0", skipped] = counts ?? [];
  const measured = {
    passed: Number(passed),
    notRun: skipped === undefined ? [] : [`${skipped} tests, which npm run verify -- unit lists`],
    wallSeconds: (performance.now() - started) / 1_000,
    cpuSeconds: readMeter(),
  };
  const ranNothing = counts !== undefined && passed === "0";
  if (succeeded && failed === "0" && !ranNothing) return { ...measured, outcome: "passed", failed: 0, errors: [] };
  const errors = overdue.aborted ? [`took more than ${options.limitMinutes} minutes`] : [];
  return { ...measured, outcome: "failed", failed: Math.max(1, Number(failed)), errors };
}
