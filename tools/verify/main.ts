/** `npm run verify`: runs the test files that have no passing result. Ends with `N passed, N failed`, which counts tests. */
import { appendFileSync, readFileSync, writeFileSync } from "node:fs";
import { availableParallelism } from "node:os";
import { basename, join, resolve } from "node:path";
import { memoize } from "../../lib/memoize.ts";
import { exitWithUsage } from "../../lib/script-arguments.ts";
import { hostSpeed } from "../../lib/testing/cpu-speed.ts";
import { explainFlaky, forgetPass, type Result, standingRun } from "./history.ts";
import { measuringInto, readMeasurements } from "./measurements.ts";
import { parseOptions, selectFiles } from "./options.ts";
import { groupJobs, type Job, planJobs } from "./plan.ts";
import { startRecorder, watchSources } from "./recorder.ts";
import { countTests, formatResult, formatSummary, type Row } from "./report.ts";
import { runCommand } from "./run-command.ts";
import { runFiles } from "./run-files.ts";
import { conditionsOf } from "./sources.ts";
import { createRunFolder, openStore, readDigests } from "./store.ts";
import { checkCommand, isEndToEnd, suiteOf } from "./suites.ts";

/** Lines printed of a log with failures. */
const tailLines = 80;

const began = performance.now();
const options = parseOptions();
const isFiltered = options.pattern !== "";
const conditions = conditionsOf(options);
// Paths are relative, because npm runs scripts in the repository's root.
const currentSources = watchSources(conditions);
const store = openStore(options.isLong);
const selected = select();
/** The results of this run, whether or not they could be saved. */
const results = new Map<string, NonNullable<Row["run"]>>();
const stopping = new AbortController();

if (selected.size === 0) exitWithUsage("No test file matches.");
if (options.cause !== undefined) recordCause(options.cause);
else if (options.isDryRun) printPlan(plan());
else await runAll(plan());

function select(): ReadonlyMap<string, string> {
  return selectFiles([...currentSources().tree.keys()], options);
}

function plan(): readonly Job[] {
  const jobs = planJobs([...selected.keys()], {
    sources: currentSources(),
    historyOf: store.read,
    readDigests: memoize(readDigests),
    isAfresh: options.isAgain || options.isGate || isFiltered,
    seed: options.seed,
    defaultSeed: new Date().toISOString().slice(0, 10).replaceAll("-", ""),
  });
  if (!options.isGate) return jobs;
  // The gate's parts keep their order, cheapest first, so earlier failures neither lead nor get a process of their own.
  const order = [...selected.keys()];
  return jobs
    .map((job) => ({ ...job, hasFailed: false }))
    .toSorted((a, b) => order.indexOf(a.name) - order.indexOf(b.name));
}

function printPlan(jobs: readonly Job[]): void {
  for (const { name, reason } of jobs) console.log(`${name}: ${reason}`);
  for (const name of selected.keys()) if (store.read(name).flaky) console.log(`${name}: flaky, and awaits --cause`);
  console.log(`${jobs.length} of ${selected.size} would run`);
}

function recordCause(cause: string): void {
  const flaky = [...selected.keys()].filter((name) => store.read(name).flaky);
  const [name] = flaky;
  if (name === undefined) exitWithUsage("No selected file is flaky.");
  if (flaky.length > 1) exitWithUsage(`A cause is that of one file. Choose it with --file: ${flaky.join(", ")}`);
  store.update(name, (history) => explainFlaky(history, cause));
  console.log(`${name} no longer counts as flaky. Put the cause into the commit that mends it.`);
}

async function runAll(jobs: readonly Job[]): Promise<void> {
  const host = `${availableParallelism()} cores with ${hostSpeed()} of the reference machine's speed`;
  logProgress(`${jobs.length} of ${selected.size} to run, on ${host}`);
  for (const signal of ["SIGINT", "SIGTERM", "SIGHUP"] as const) process.once(signal, () => stopping.abort());
  // If this run is interrupted, the next one must not take the older passes for its results.
  if (options.isAgain && !isFiltered) {
    const { fingerprintOf } = currentSources();
    for (const { name } of jobs) store.update(name, (history) => forgetPass(history, fingerprintOf(name)));
  }
  const folder = createRunFolder();
  for (const [index, group] of groupJobs(jobs).entries()) {
    if (stopping.signal.aborted) break;
    const hasPassed = await runGroupOfJobs(group, folder, index + 1);
    if (options.isGate && !hasPassed) break;
  }
  printSummary();
}

/** Returns whether all of them passed. */
async function runGroupOfJobs(jobs: readonly Job[], folder: string, number: number): Promise<boolean> {
  const { name: first, seed, reason } = jobs[0]!;
  const isAlone = jobs.length === 1;
  const title = isAlone ? first : selected.get(first)!;
  logProgress(isAlone ? `${first}: ${reason}` : `${title}: ${jobs.length} files`);
  const log = join(folder, `${number}-${basename(title).replace(/[^\w.]+/g, "-")}.log`);
  writeFileSync(log, "");
  const onDiscarded = (name: string, path: string) => logProgress(`  not saved, because ${path} was written: ${name}`);
  const recorder = startRecorder({ store, currentSources, folder, log, onDiscarded });

  const measurements = resolve(folder, `${number}-measurements.jsonl`);

  function onResult(name: string, reported: Result): void {
    const job = jobs.find((each) => each.name === name);
    if (job === undefined) return;
    const measured = isAlone ? { hostSpeed: hostSpeed(), figures: readMeasurements(measurements), log } : undefined;
    const result = { ...reported, measured };
    results.set(name, { ...result, seed, log });
    // Some of a file's tests can show that it fails, but not that it passes.
    const speaksForFile = !isFiltered || result.outcome === "failed";
    // Commands other than `check` run only in the gate, which always runs afresh, so their results are not saved.
    if (speaksForFile && (suiteOf(name) !== undefined || name === checkCommand)) recorder.add(job, result);
    logProgress(`  ${formatResult(name, result)}`);
  }
  function onLine(line: string): void {
    appendFileSync(log, `${line}\n`);
    if (isEndToEnd(first) && /^ ?[✓×] |^installing /.test(line)) logProgress(`  ${line.trim()}`);
  }

  const running = {
    env: { ...conditions.env, ...measuringInto(measurements), SEED: seed },
    limitMinutes: conditions.limitMinutes,
    onLine,
    signal: stopping.signal,
  };
  const names = jobs.map(({ name }) => name);
  if (suiteOf(first) !== undefined) await runFiles(names, { ...running, pattern: options.pattern, onResult });
  else {
    const result = await runCommand(first, running);
    if (result) onResult(first, result);
  }
  recorder.flush();
  const hasPassed = names.every((name) => results.get(name)?.outcome === "passed");
  if (!hasPassed && !stopping.signal.aborted)
    console.log(readFileSync(log, "utf8").split("\n").slice(-tailLines).join("\n"));
  return hasPassed;
}

/** The gate and a filtered run are judged by what they ran. Any other run needs a pass of each file on the tree as it is now. */
function printSummary(): void {
  const { fingerprintOf } = currentSources();
  const rows = [...select()].flatMap(([name, group]): Row[] => {
    const run = results.get(name);
    const history = store.read(name);
    if (options.isGate && history.flaky) logProgress(`${name} has been flaky, which fails npm run verify`);
    if (options.isGate || isFiltered) return [{ name, group, run, flaky: undefined }];
    const standing = run && run.outcome !== "passed" ? run : standingRun(history, fingerprintOf(name));
    return [{ name, group, run: standing, flaky: history.flaky }];
  });
  // Parts of the gate that were never begun are no failures of their own.
  const hasFailure = rows.some(({ run }) => run && run.outcome !== "passed");
  const shown = options.isGate && hasFailure ? rows.filter(({ run }) => run) : rows;
  const { passed, failed } = countTests(shown);
  logProgress(stopping.signal.aborted ? "interrupted" : shown.length < rows.length ? "stopped at a failure" : "done");
  if (isFiltered && passed + failed === 0) exitWithUsage(`No test that matches "${options.pattern}" has run.`);
  console.log(`\n${formatSummary(shown, `npm run verify --${options.isLong ? " --long" : ""}`)}`);
  process.exitCode = failed === 0 ? 0 : 1;
}

function logProgress(line: string): void {
  console.log(`${((performance.now() - began) / 60_000).toFixed(1).padStart(5)} min  ${line}`);
}
