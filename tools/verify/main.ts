/**
 * `npm run verify`: runs every suite, or only the gate; `--help` explains the options. Ends with a table and `N passed,
 * N failed`.
 */
import { execFileSync } from "node:child_process";
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { availableParallelism } from "node:os";
import { join, relative } from "node:path";
import { parseArgs } from "node:util";
import { type Result, runSuite } from "./run.ts";
import { allSuites, gateSuites, type Suite } from "./suites.ts";

const root = join(import.meta.dirname, "../..");
const directory = join(root, ".cache/verify");
const resultsFile = join(directory, "results.json");
/**
 * Lines printed of a failed suite's log, for readers who cannot open the file; its last lines are repeated below the
 * table.
 */
const tailLines = 80;
const lastLines = 24;

const help = `npm run verify -- [--gate] [--only NAME]… [--again]

Runs the suites that have not passed yet: run it again after an interruption or a fix.

  --gate        the part that has to pass before anything lands, from the beginning; needs nothing but npm
  --only NAME   this suite, whether it has passed or not
  --again       all of them

${allSuites.map(({ name, npm, minutes }) => `  ${name.padEnd(18)} npm ${npm.join(" ").padEnd(36)} ${minutes} min`).join("\n")}

Minutes are those of two cores. The first run also builds third-party programs with Go.`;

/** The last known result of a suite, with the commit that it ran on. */
interface RecordedResult extends Result {
  readonly commit: string;
}

const { values } = parseArgs({
  options: {
    gate: { type: "boolean", default: false },
    only: { type: "string", multiple: true },
    again: { type: "boolean", default: false },
    help: { type: "boolean", default: false },
  },
});
const all = values.gate ? gateSuites : allSuites;
const unknown = values.only?.find((name) => all.every((suite) => suite.name !== name));
if (values.help || unknown !== undefined) {
  if (unknown !== undefined) console.error(`There is no suite ${unknown}.\n`);
  console.log(help);
  process.exit(unknown === undefined ? 0 : 2);
}

const logOf = ({ name }: Suite) => join(directory, `${name}.log`);
const repeat = ({ name }: Suite) => `npm run verify -- ${values.gate ? "--gate " : ""}--only ${name}`;
const began = performance.now();
const minutes = () => ((performance.now() - began) / 60_000).toFixed(1).padStart(5);
const logProgress = (line: string) => console.log(`${minutes()} min  ${line}`);
const commit = currentCommit();
mkdirSync(directory, { recursive: true });
const results = new Map<string, RecordedResult>(values.gate ? [] : readResults());
if (values.again || all.every(({ name }) => results.get(name)?.passed)) results.clear();
const wanted = all.filter(({ name }) => values.only?.includes(name) ?? !results.get(name)?.passed);
const failureTails: string[] = [];
const stopping = new AbortController();
for (const signal of ["SIGINT", "SIGTERM"] as const) process.once(signal, () => stopping.abort());

const programs = Promise.withResolvers<void>();
if (!wanted.some(({ name }) => name === "programs")) programs.resolve();
stopping.signal.addEventListener("abort", () => programs.resolve());
await Promise.all([
  runSequentially(wanted.filter(({ computes }) => !computes)),
  runSequentially(wanted.filter(({ computes }) => computes)),
]);

const shown = values.only ? wanted : all;
console.log(
  `\n${shown.map(formatRow).join("\n")}\n${availableParallelism()} cores, ${minutes().trim()} minutes, ${commit}`,
);
for (const ending of failureTails) console.log(ending);
const passed = shown.filter(({ name }) => results.get(name)?.passed).length;
console.log(`${passed} passed, ${shown.length - passed} failed`);
process.exitCode = passed === shown.length ? 0 : 1;

/** Runs suites one after the other. */
async function runSequentially(suites: readonly Suite[]): Promise<void> {
  for (const suite of suites) {
    if (suite.needsPrograms) await programs.promise;
    if (stopping.signal.aborted) return;
    await runOne(suite);
    if (suite.name === "programs") programs.resolve();
  }
}

async function runOne(suite: Suite): Promise<void> {
  const { name, npm } = suite;
  const log = logOf(suite);
  const output: string[] = [];
  logProgress(`${name}: npm ${npm.join(" ")}, about ${suite.minutes} minutes`);
  const result = await runSuite(
    suite,
    log,
    (line) => {
      output.push(line);
      if (output.length > tailLines) output.shift();
      if (/^(passed|FAILED|──| [✓×]) /.test(line)) logProgress(`  ${name}: ${line.trim()}`);
    },
    stopping.signal,
  );
  // An interrupted run has no result.
  if (stopping.signal.aborted) return;
  results.set(name, { ...result, commit });
  if (!values.gate) writeFileSync(resultsFile, JSON.stringify([...results], undefined, 2));
  if (!result.passed && process.env["CI"] !== undefined) {
    console.log(output.join("\n"));
    const failureLines = output.filter((line) => !/^((\d+ )?passed | ✓ |\s*$)/.test(line));
    failureTails.push(`\n${name}:\n${failureLines.slice(-lastLines).join("\n")}\n`);
  }
  logProgress(formatRow(suite));
}

function formatRow(suite: Suite): string {
  const known = results.get(suite.name);
  if (known === undefined) return `not run            ${suite.name}`;
  const { passed, seconds, verdict } = known;
  const words = [
    `${passed ? "passed" : "FAILED"} ${seconds.toFixed(0).padStart(6)} s  ${suite.name.padEnd(18)} ${verdict}`,
    ...(known.commit === commit ? [] : [`on ${known.commit}`]),
    ...(passed ? [] : [`log: ${relative(root, logOf(suite))}; again: ${repeat(suite)}`]),
  ];
  return words.join("  ");
}

function readResults(): readonly (readonly [string, RecordedResult])[] {
  try {
    return JSON.parse(readFileSync(resultsFile, "utf8"));
  } catch {
    return [];
  }
}

/** The commit's id, with `+` when files differ from it. */
function currentCommit(): string {
  const git = (...args: string[]) =>
    execFileSync("git", args, { cwd: root, encoding: "utf8", stdio: ["ignore", "pipe", "ignore"] }).trim();
  try {
    return `${git("rev-parse", "--short", "HEAD")}${git("status", "--porcelain") === "" ? "" : "+"}`;
  } catch {
    return "no commit";
  }
}
