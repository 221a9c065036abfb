/** Decides which files run, why, in which order and with which seed. */
import { type History, standingRun } from "./history.ts";
import type { Digests } from "./inputs.ts";
import type { Sources } from "./sources.ts";
import { isEndToEnd, suiteOf } from "./suites.ts";

export interface Job {
  /** A test file's path, or a command such as `npm run check`. */
  readonly name: string;
  readonly seed: string;
  readonly reason: string;
  readonly hasFailed: boolean;
}

export interface Planning {
  readonly sources: Sources;
  historyOf(name: string): History;
  /** The digests that an earlier run wrote to this file, if they are still kept. */
  readDigests(file: string): Digests | undefined;
  /** Whether files with a passing result run too. */
  readonly isAfresh: boolean;
  /** A seed for all files. Without one, a failure is repeated with its own seed, and the others get `defaultSeed`. */
  readonly seed: string | undefined;
  readonly defaultSeed: string;
}

/** Returns the jobs for those of `names` that must run: earlier failures first, and otherwise in the given order. */
export function planJobs(names: readonly string[], planning: Planning): readonly Job[] {
  const jobs = names.flatMap((name) => planJob(name, planning) ?? []);
  return jobs.toSorted((a, b) => Number(b.hasFailed) - Number(a.hasFailed));
}

/** Returns undefined if a stored pass still counts. */
function planJob(name: string, planning: Planning): Job | undefined {
  const history = planning.historyOf(name);
  const run = standingRun(history, planning.sources.fingerprintOf(name));
  if (run?.outcome === "failed")
    return { name, seed: planning.seed ?? run.seed, reason: `failed with SEED=${run.seed}`, hasFailed: true };

  const job = { name, seed: planning.seed ?? planning.defaultSeed, hasFailed: false };
  if (planning.isAfresh) return { ...job, reason: "runs afresh" };
  if (run === undefined) return { ...job, reason: describeChange(name, history, planning) };
  // What its tests lacked may have been installed since, and finding that out costs little.
  if (run.notRun.length > 0 && run.passed === 0) return { ...job, reason: "all of its tests were skipped" };
  return undefined;
}

function describeChange(name: string, history: History, { sources, readDigests }: Planning): string {
  const pass = history.passes.at(-1);
  if (pass === undefined) return "has no result";
  const before = readDigests(pass.digests);
  const inputs = sources.inputsOf(name).files;
  const [first, ...others] = before ? inputs.filter((file) => before.get(file) !== sources.digests.get(file)) : [];
  if (first === undefined) return "has passed only with other files, variables or limits, or on another host";
  return others.length === 0 ? `${first} has changed` : `${first} and ${others.length} more have changed`;
}

/**
 * Groups jobs into those that one process runs. Unit and slow tests share vitest's workers, which load common imports
 * once. An end-to-end file gets its own process group, so that nothing that it leaves behind meets the next file. Earlier
 * failures form groups of their own, so that they run first.
 */
export function groupJobs(jobs: readonly Job[]): readonly (readonly Job[])[] {
  const groupOf = ({ name, seed, hasFailed }: Job) =>
    isEndToEnd(name) ? name : `${suiteOf(name) ?? name} ${seed} ${hasFailed}`;
  return [...Map.groupBy(jobs, groupOf).values()];
}
