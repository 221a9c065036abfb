/** `npm run verify`: runs suites one after the other. Ends with a table and `N passed, N failed`, which counts tests. */
import { appendFileSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { availableParallelism } from "node:os";
import { join } from "node:path";
import { hostSpeed } from "../../lib/testing/cpu-speed.ts";
import { addCounts, formatCounts, noTests } from "./counts.ts";
import { parseOptions } from "./options.ts";
import { formatRow, identifySources, type Result, readResults, tableHeader, writeResults } from "./results.ts";
import { runSuite } from "./run.ts";
import type { Suite } from "./suites.ts";

/** npm runs scripts in the repository's root. */
const cwd = process.cwd();
const directory = ".cache/verify";
/** Lines printed of a failed suite's log. */
const tailLines = 80;

const options = parseOptions();
const sources = identifySources(cwd);
const resultsFile = join(directory, `${sources}${options.isLong ? "-long" : ""}.json`);
const began = performance.now();
const stopping = new AbortController();
for (const signal of ["SIGINT", "SIGTERM"] as const) process.once(signal, () => stopping.abort());

mkdirSync(directory, { recursive: true });
const results = options.resumes ? readResults(resultsFile) : new Map<string, Result>();
for (const suite of options.suites) {
  if (results.get(suite.name)?.failed === 0) {
    logProgress(`${suite.name}: has passed on ${sources}; --again repeats it`);
    continue;
  }
  const result = await run(suite);
  if (stopping.signal.aborted) break;
  results.set(suite.name, result);
  record(suite, result);
}
printSummary();

async function run(suite: Suite): Promise<Result> {
  logProgress(`${suite.name}: ${suite.about}`);
  const log = logOf(suite);
  writeFileSync(log, "");
  const onLine = (line: string) => {
    appendFileSync(log, `${line}\n`);
    // A test that skips itself gives its reason in brackets.
    if (/^(passed|FAILED| ?[✓×]) |^ ?↓ .*ms \[.+\]$/.test(line)) logProgress(`  ${line.trim()}`);
  };
  const slowdown = 1 / hostSpeed();
  // The limit only ends a suite that hangs. It allows for slow hosts, and for a first build of third-party programs.
  const maxMinutes = suite.minutes * (options.isLong ? 30 : 5) + 30;
  const timeout = AbortSignal.timeout(maxMinutes * 60_000);
  const signal = AbortSignal.any([stopping.signal, timeout]);
  const env = { SEED: options.seed, VERIFY_LONG: options.isLong ? "1" : "0" };
  const started = performance.now();
  const counts = await runSuite(suite, options.filters, { cwd, env, onLine, signal });
  if (timeout.aborted) onLine(`Ended after ${maxMinutes} minutes.`);
  if (counts.failed > 0) console.log(readFileSync(log, "utf8").split("\n").slice(-tailLines).join("\n"));
  logProgress(`${suite.name}: ${formatCounts(counts)}`);
  return { ...counts, seconds: (performance.now() - started) / 1_000, slowdown, seed: options.seed };
}

/** Keeps the result for a later run, if it is that of a whole suite on unchanged sources. */
function record({ name }: Suite, result: Result): void {
  if (options.isGate || options.filters.length > 0) return;
  if (identifySources(cwd) === sources) writeResults(resultsFile, readResults(resultsFile).set(name, result));
  else logProgress(`${name}: not recorded, because the sources may have changed during the run`);
}

function printSummary(): void {
  console.log(`\n${tableHeader}`);
  for (const suite of options.suites) console.log(formatRow(suite, results.get(suite.name)));
  const seconds = [...results.values()].reduce((sum, result) => sum + result.seconds, 0);
  console.log(`${(seconds / 60).toFixed(1)} minutes on ${availableParallelism()} cores, sources ${sources}\n`);

  const flags = `${options.isGate ? " --gate" : ""}${options.isLong ? " --long" : ""}`;
  for (const suite of options.suites) {
    const result = results.get(suite.name);
    if (result?.failed)
      console.log(`See ${logOf(suite)}. Repeat with: SEED=${result.seed} npm run verify -- ${suite.name}${flags}`);
  }
  const notRun = { ...noTests, failed: 1 };
  const total = options.suites.map(({ name }) => results.get(name) ?? notRun).reduce(addCounts, noTests);
  console.log(formatCounts(total));
  process.exitCode = total.failed === 0 ? 0 : 1;
}

function logOf({ name }: Suite): string {
  return join(directory, `${name}.log`);
}

function logProgress(line: string): void {
  console.log(`${((performance.now() - began) / 60_000).toFixed(1).padStart(5)} min  ${line}`);
}
