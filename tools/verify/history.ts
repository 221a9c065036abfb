/** What is known about one test file from earlier runs, and what follows from it. Nothing here reads a clock or a file. */
import type { Measured } from "./measurements.ts";

/** One execution of a test file, or of a command such as `npm run check`. */
export interface Result {
  /** `unknown`: something failed, but not demonstrably this file. */
  readonly outcome: "passed" | "failed" | "unknown";
  /** Numbers of tests. `failed` is at least 1 unless the outcome is `passed`. */
  readonly passed: number;
  readonly failed: number;
  /** Skipped tests, each with its note. */
  readonly notRun: readonly string[];
  /** What went wrong. Empty for a pass. */
  readonly errors: readonly string[];
  /** Without first installations of third-party programs. */
  readonly wallSeconds: number;
  /** Of the test's process and of those that it waited for. Absent if it could not be measured. */
  readonly cpuSeconds?: number | undefined;
  /** What `npm run bench -- --bounds` judges. Absent if other files ran beside it, because they distort its durations. */
  readonly measured?: Measured | undefined;
}

export interface Run extends Result {
  /** A digest of the file's inputs and of the conditions under which it ran (sources.ts). */
  readonly fingerprint: string;
  /** The variable `SEED`. */
  readonly seed: string;
  /** The log's path. */
  readonly log: string;
  /** The path of the file that lists the digests of the tree on which it ran. */
  readonly digests: string;
}

export interface History {
  /** Oldest first, and at most one for each fingerprint. */
  readonly passes: readonly Run[];
  /** Failures whose seed has not passed since, on any sources. */
  readonly failures: readonly Run[];
  /** Failures whose seed has since run on other sources. A later pass with the same seed and sources is flaky. */
  readonly mended: readonly Run[];
  /** A failure that passed when it was repeated unchanged. It stays through all changes, until `explainFlaky`. */
  readonly flaky?: Run | undefined;
  /** What people found to be the causes of earlier flaky failures. */
  readonly causes: readonly string[];
}

export const noHistory: History = { passes: [], failures: [], mended: [], causes: [] };

/** Entries of each list of a history, enough to switch between a few branches. */
export const maxEntries = 10;

const append = <Entry>(list: readonly Entry[], ...entries: readonly Entry[]) =>
  [...list, ...entries].slice(-maxEntries);

/**
 * A run replaces the pass with its fingerprint and, unless its outcome is unknown, the failure with its seed. A pass
 * with both the seed and the fingerprint of an earlier failure marks the file as flaky. A pass without measurements
 * keeps those of the pass that it replaces, so that running the gate does not erase a missed bound.
 */
export function addRun(history: History, run: Run): History {
  const { passes } = forgetPass(history, run.fingerprint);
  if (run.outcome === "unknown") return { ...history, passes };

  const hasSameSeed = (earlier: Run) => earlier.seed === run.seed;
  const isRepeated = (earlier: Run) => hasSameSeed(earlier) && earlier.fingerprint === run.fingerprint;
  const otherFailures = history.failures.filter((failure) => !hasSameSeed(failure));
  const former = append(history.mended, ...history.failures.filter(hasSameSeed));
  const mended = former.filter((failure) => !isRepeated(failure));
  if (run.outcome === "failed") return { ...history, passes, failures: append(otherFailures, run), mended };

  const flaky = history.flaky ?? former.find(isRepeated);
  const measured = run.measured ?? findPass(history, run.fingerprint)?.measured;
  return { ...history, passes: append(passes, { ...run, measured }), failures: otherFailures, mended, flaky };
}

const findPass = (history: History, fingerprint: string): Run | undefined =>
  history.passes.find((pass) => pass.fingerprint === fingerprint);

export const forgetPass = (history: History, fingerprint: string): History => ({
  ...history,
  passes: history.passes.filter((pass) => pass.fingerprint !== fingerprint),
});

/** Records why the file was flaky, which lets it count as passed again. */
export const explainFlaky = (history: History, cause: string): History => ({
  ...history,
  flaky: undefined,
  causes: append(history.causes, cause),
});

/**
 * The run that decides the file's result: its latest open failure on any sources, or else its pass with this fingerprint.
 * A failure stays open until its seed passes, because a pass with other random inputs says nothing about it.
 */
export const standingRun = (history: History, fingerprint: string): Run | undefined =>
  history.failures.at(-1) ?? findPass(history, fingerprint);
