/** Runs the Vitest tests that mutants name, and evaluates their results. */
import { execFile } from "node:child_process";
import { existsSync, readFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import type { Row, TestMutant } from "./types.ts";

/** One test in the output of Vitest's JSON reporter. */
export interface TestResult {
  readonly fullName: string;
  readonly status: string;
  readonly failureMessages: readonly string[];
}

export interface TestRun {
  /** The tests that ran. */
  readonly results: readonly TestResult[];
  /** Why a file did not load, or else Vitest's error output. */
  readonly message: string;
}

/** Returns the environment of a process in the copy at `folder`. Node then compiles only the files that a mutant edits. */
export const withCompileCache = (folder: string) => ({ ...process.env, NODE_COMPILE_CACHE: join(folder, ".cache") });

/** Runs the tests in one process, in the copy of the source at `folder`. With `bail` it ends at the first failure. */
export async function runTests(
  folder: string,
  tests: readonly TestMutant["test"][],
  { limitMs, bail = false }: { readonly limitMs: number; readonly bail?: boolean },
): Promise<TestRun> {
  const report = join(folder, "report.json");
  rmSync(report, { force: true });
  const pattern = tests.map(({ title }) => title.replace(/[$()*+.?[\\\]^{|}]/g, "\\$&")).join("|");
  const flags = [
    `--testNamePattern=${pattern}`,
    "--testTimeout=120000",
    "--maxWorkers=1",
    `--bail=${Number(bail)}`,
    "--reporter=json",
    `--outputFile=${report}`,
  ];
  const errors = await new Promise<string>((resolve) =>
    execFile(
      process.execPath,
      ["node_modules/vitest/vitest.mjs", "run", ...new Set(tests.map(({ file }) => file)), ...flags],
      { cwd: folder, timeout: limitMs, env: withCompileCache(folder) },
      (error) => resolve(error?.message ?? ""),
    ),
  );
  const files: { assertionResults: TestResult[]; message: string }[] = existsSync(report)
    ? JSON.parse(readFileSync(report, "utf8")).testResults
    : [];
  const results = files.flatMap(({ assertionResults }) => assertionResults);
  const message = files.map((file) => file.message).join("") || errors;
  return { results: results.filter(({ status }) => status === "passed" || status === "failed"), message };
}

const headlines = ({ results }: TestRun) =>
  results.flatMap(({ failureMessages }) => failureMessages.map((text) => text.split("\n", 1).join("")));

/** On the unchanged source, every title must name a test, and all of them must pass. */
export function evaluateTestControl(titles: readonly string[], run: TestRun): Row {
  const missing = titles.find((title) => !run.results.some(({ fullName }) => fullName.includes(title)));
  if (missing !== undefined) return { passed: false, text: `no test "${missing}" ran ${run.message}` };
  const failed = run.results.find(({ status }) => status === "failed");
  if (failed) return { passed: false, text: `"${failed.fullName}" failed (${headlines(run)[0]})` };
  return { passed: true, text: `${run.results.length} tests passed` };
}

export function evaluateTestMutant(
  { test, failsWith = "AssertionError" }: Pick<TestMutant, "test" | "failsWith">,
  run: TestRun,
): Row {
  if (run.results.length === 0) return { passed: false, text: `no test "${test.title}" ran ${run.message}` };
  const failures = headlines(run);
  if (failures.length === 0) return { passed: false, text: `SURVIVED "${test.title}"` };
  const expected = failures.find((text) => text.includes(failsWith));
  if (expected === undefined) return { passed: false, text: `CRASHED (${failures[0]}), expected ${failsWith}` };
  return { passed: true, text: `caught by ${test.file} (${expected})` };
}
