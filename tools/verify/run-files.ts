/** Runs test files through vitest, and ends those that take too long. */

import { join } from "node:path";
import { anySignal } from "../../lib/async/any-signal.ts";
import type { Result } from "./history.ts";
import { runGroup } from "./process-group.ts";
import type { VitestEvent } from "./vitest-process.ts";

export interface RunOptions {
  readonly env: Readonly<NodeJS.ProcessEnv>;
  readonly limitMinutes: number;
  /** Receives each line of output. */
  readonly onLine: (line: string) => void;
  /** Interrupts the run. A file that is under way gets no result, unless one of its tests has failed already. */
  readonly signal: AbortSignal;
}

export interface FileOptions extends RunOptions {
  /** Selects tests by name. Empty for all. */
  readonly pattern: string;
  /** Is called again for a file whose pass turns out not to hold. */
  readonly onResult: (file: string, result: Result) => void;
}

const installation = /^installing .+ (in \/.*|with apt-get)$/;
/** Compiling Kubernetes takes long, but an installation that hangs must not stop the clock for ever. */
const maxInstallationMs = 2 * 3_600_000;

const noTests = { passed: 0, failed: 0, notRun: [], errors: [], wallSeconds: 0 };

/** Adds errors to a result. */
const spoil = (result: Omit<Result, "outcome">, outcome: "failed" | "unknown", errors: readonly string[]): Result => ({
  ...result,
  outcome,
  failed: Math.max(1, result.failed),
  errors: [...new Set([...result.errors, ...errors])].slice(0, 5),
});

/** `files` belong to one suite. Each gets a result, unless the run is interrupted. */
export async function runFiles(files: readonly string[], options: FileOptions): Promise<void> {
  let left = files;
  // Vitest cannot end a single file. It is ended as a whole, and started again with the files that have no result.
  while (left.length > 0 && !options.signal.aborted) {
    const done = await runVitest(left, options);
    if (done.size === 0 && !options.signal.aborted) {
      for (const file of left) options.onResult(file, spoil(noTests, "unknown", ["vitest did not start it"]));
      return;
    }
    left = left.filter((file) => !done.has(file));
  }
}

async function runVitest(files: readonly string[], options: FileOptions): Promise<ReadonlyMap<string, Result>> {
  const clock = createClock();
  const run = trackFiles(clock.seconds, (file, result) => {
    // A single file can wait for the exit code, which is then its own.
    if (files.length > 1) options.onResult(file, result);
  });
  const overdue = new AbortController();
  const signal = anySignal(options.signal, overdue.signal);
  const watchdog = setInterval(() => {
    if (!signal.aborted && run.failOverdue(options.limitMinutes)) overdue.abort();
  }, 250);
  const program = join(import.meta.dirname, "vitest-process.ts");
  const succeeded = await runGroup([process.execPath, program, options.pattern, ...files], {
    env: options.env,
    signal,
    onLine(line) {
      clock.observe(line);
      options.onLine(line);
    },
    // What fails while its processes are being ended says nothing about a test.
    onMessage: (event) => signal.aborted || run.handle(event as VitestEvent),
  });
  clearInterval(watchdog);

  if (options.signal.aborted || run.hasOverdueFile()) run.finishEarly();
  else run.finish(succeeded, files.length === 1 ? "failed" : "unknown");
  const [file = ""] = files;
  const result = files.length === 1 ? run.results.get(file) : undefined;
  if (result && (result.outcome !== "passed" || succeeded)) options.onResult(file, result);
  return run.results;
}

/** Turns the events of one vitest process into results. `now` gives seconds. */
function trackFiles(now: () => number, onResult: FileOptions["onResult"]) {
  const results = new Map<string, Result>();
  const running = new Map<string, { readonly since: number; readonly errors: string[] }>();
  const strayErrors: string[] = [];
  let lastEventAt = now();
  let hasOverdueFile = false;

  function settle(file: string, result: Result): void {
    running.delete(file);
    results.set(file, result);
    onResult(file, result);
  }

  function failRunning(file: string, ...more: string[]): void {
    const { since, errors } = running.get(file)!;
    settle(file, spoil({ ...noTests, wallSeconds: now() - since }, "failed", [...errors, ...more]));
  }

  function handle(event: VitestEvent): void {
    lastEventAt = now();
    const { file = "" } = event;
    const under = running.get(file);
    const earlier = results.get(file);
    if (event.kind === "started") running.set(file, { since: now(), errors: [] });
    else if (event.kind === "ended") {
      const result = { ...event.result, wallSeconds: now() - (under?.since ?? now()) };
      settle(file, under?.errors.length ? spoil(result, "failed", under.errors) : result);
    } else if (under) under.errors.push(event.error);
    else if (earlier) settle(file, spoil(earlier, "failed", [event.error]));
    else strayErrors.push(event.error);
  }

  /** Returns whether vitest must be ended, which is also so if it hangs before or after its files. */
  function failOverdue(limitMinutes: number): boolean {
    const isOverdue = (since: number) => now() - since > limitMinutes * 60;
    for (const [file, { since }] of running) {
      if (!isOverdue(since)) continue;
      failRunning(file, `took more than ${limitMinutes} minutes: it hangs, or must be split`);
      hasOverdueFile = true;
    }
    return hasOverdueFile || isOverdue(lastEventAt);
  }

  function doubtPasses(outcome: "failed" | "unknown", errors: readonly string[]): void {
    for (const [file, result] of results) if (result.outcome === "passed") settle(file, spoil(result, outcome, errors));
  }

  function finishEarly(): void {
    for (const [file, { errors }] of running) if (errors.length > 0) failRunning(file);
    if (strayErrors.length > 0) doubtPasses("unknown", strayErrors);
  }

  /** A failure that no file accounts for could be that of any, so the passes become `doubted`. */
  function finish(succeeded: boolean, doubted: "failed" | "unknown"): void {
    const crashed = [...running.keys()];
    for (const file of crashed) failRunning(file, "its process ended before its tests did", ...strayErrors);
    const hasFailure = [...results.values()].some(({ outcome }) => outcome === "failed");
    if (strayErrors.length > crashed.length) doubtPasses(doubted, strayErrors);
    else if (!succeeded && !hasFailure) doubtPasses(doubted, ["vitest failed after its tests"]);
  }

  return { results, handle, failOverdue, hasOverdueFile: () => hasOverdueFile, finishEarly, finish };
}

/** A clock that stands still while testkit/programs/ installs something, which it announces in the output. */
function createClock() {
  let excludedMs = 0;
  let pause: { readonly since: number; readonly until: string } | undefined;
  const pausedMs = () => (pause ? Math.min(performance.now() - pause.since, maxInstallationMs) : 0);
  return {
    seconds: () => (performance.now() - excludedMs - pausedMs()) / 1_000,
    observe(line: string): void {
      if (installation.test(line)) pause ??= { since: performance.now(), until: `finished ${line}` };
      if (line !== pause?.until) return;
      excludedMs += pausedMs();
      pause = undefined;
    },
  };
}
