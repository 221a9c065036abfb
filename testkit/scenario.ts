/** vitest helpers of the end-to-end suites. Call the `use…` functions at the top of a file or of a `describe`. */
import { mkdtempSync, rmSync } from "node:fs";
import { availableParallelism, tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeEach, expect, type RunnerTask, type TestContext, test } from "vitest";
import { createSwarmDirectory } from "./swarm/directory.ts";
import { type Swarm, startSwarm } from "./swarm/swarm.ts";

/** Defines a test that is annotated with the figures that `run` returns as a string. */
export function scenario(name: string, run: (context: Pick<TestContext, "skip">) => unknown): void {
  test(name, async ({ annotate, skip }) => {
    const figures = await run({ skip });
    if (typeof figures === "string" && figures !== "") await annotate(figures);
  });
}

/** Skips a scenario on a host with fewer cores, so that it is reported as not run. Give it a smaller size that does. */
export function requireCores({ skip }: Pick<TestContext, "skip">, cores: number): void {
  if (availableParallelism() < cores) skip(`needs ${cores} cores`);
}

/** Fails the test with the first five faults, if there are any. Returns `claim`. */
export function expectNoFaults(claim: string, faults: readonly string[]): string {
  expect(faults.slice(0, 5), claim).toEqual([]);
  return claim;
}

/** Returns a function that registers a cleanup. All run after the last test, newest first, even if setup failed. */
export function useCleanup(): (cleanup: () => unknown) => void {
  const stack = new AsyncDisposableStack();
  afterAll(() => stack.disposeAsync());
  return (cleanup) => stack.defer(async () => void (await cleanup()));
}

/** Returns a function for hooks: whether a test of this scope has failed, or its setup, so that none has started. */
export function useFailureCheck(): () => boolean {
  const started: RunnerTask[] = [];
  const failed = (task: RunnerTask) => task.result?.state === "fail";
  beforeEach(({ task }) => void started.push(task));
  return () => started.length === 0 || started.some(failed);
}

/** Creates a temporary directory that is kept if the file fails. Call it before `useCleanup`, so it is removed last. */
export function useLogDirectory(prefix: string): string {
  const directory = mkdtempSync(join(tmpdir(), prefix));
  let tasks: readonly RunnerTask[] = [];
  beforeEach(({ task }) => {
    tasks = task.file.tasks;
  });
  // These listeners replace vitest's, which would report the errors only after the logs are gone.
  const unhandled: unknown[] = [];
  const record = (error: unknown) => {
    console.error(error);
    unhandled.push(error);
  };
  process.on("uncaughtException", record).on("unhandledRejection", record);
  afterAll(() => {
    process.off("uncaughtException", record).off("unhandledRejection", record);
    const passed = tasks.length > 0 && unhandled.length === 0 && tasks.every(({ result }) => result?.state !== "fail");
    if (passed) rmSync(directory, { recursive: true, force: true });
    else console.log(`logs: ${directory}`);
    if (unhandled.length > 0) throw new AggregateError(unhandled, "unhandled errors");
  });
  return directory;
}

/** Shares a swarm among the tests of this scope. The first call of the result starts it. */
export function useSwarm(...[manifest, spec, options]: Parameters<typeof startSwarm>): () => Promise<Swarm> {
  const hasFailed = useFailureCheck();
  const defer = useCleanup();
  return lazy(async () => {
    const directory = createSwarmDirectory();
    defer(() => directory.finish(hasFailed()));
    const swarm = await startSwarm(manifest, spec, { directory: directory.path, ...options });
    defer(swarm.close);
    return swarm;
  });
}

/** Returns a function that calls `run` the first time, and gives every caller that result. */
export function lazy<Result>(run: () => Promise<Result>): () => Promise<Result> {
  let result: Promise<Result> | undefined;
  return () => (result ??= run());
}

/** Defines a scenario that later ones build on. They await the result, which runs it if a name filter skipped it. */
export function step(name: string, run: () => Promise<unknown>): () => Promise<unknown> {
  const runOnce = lazy(run);
  scenario(name, runOnce);
  return runOnce;
}
