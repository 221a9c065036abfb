/** A reporter for vitest. It writes each scenario's result, with its reason for skipping, to `BENCH_RESULTS`. */
import { writeFileSync } from "node:fs";
import type { Reporter, TestCase, TestModule } from "vitest/node";
import type { FileRun, ScenarioResult } from "./verdict.ts";

const resultsFile = process.env["BENCH_RESULTS"]!;

function resultOf(test: TestCase): ScenarioResult[] {
  const title = test.fullName;
  const result = test.result();
  if (result.state !== "skipped") return [{ title, state: result.state === "passed" ? "passed" : "failed" }];
  // The filter of titles skips a test without a note.
  return result.note ? [{ title, state: "skipped", note: result.note }] : [];
}

export default class implements Reporter {
  onTestRunEnd(modules: readonly TestModule[], unhandledErrors: readonly { readonly message: string }[]): void {
    const scenarios = modules.flatMap(({ children }) => [...children.allTests()].flatMap(resultOf));
    const scopes = modules.flatMap((module) => [module, ...module.children.allSuites()]);
    const [error] = [...scopes.flatMap((scope) => scope.errors()), ...unhandledErrors];
    const run: Omit<FileRun, "measurements"> = { scenarios, ...(error && { failure: error.message.split("\n")[0]! }) };
    writeFileSync(resultsFile, JSON.stringify(run));
  }
}
