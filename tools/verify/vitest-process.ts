/** `node vitest-process.ts PATTERN FILE…` runs test files of one suite, and tells its parent about each as it goes. */
import { join, relative, resolve } from "node:path";
import { type Reporter, startVitest, type TestModule, type Vitest } from "vitest/node";
import type { Result } from "./history.ts";
import { configOf, isEndToEnd } from "./suites.ts";

/** `file` is a path from the root. */
export type VitestEvent =
  | { readonly kind: "started"; readonly file: string }
  | { readonly kind: "test-failed"; readonly file: string; readonly error: string }
  | { readonly kind: "ended"; readonly file: string; readonly result: Omit<Result, "wallSeconds"> }
  /** An error outside any test. Vitest does not always know from which file. */
  | { readonly kind: "unhandled"; readonly file: string | undefined; readonly error: string };

const [pattern = "", ...files] = process.argv.slice(2);
const send = (event: VitestEvent) => void process.send?.(event);
const pathOf = (file: string) => relative(process.cwd(), file);
const firstLineOf = (error: { readonly message?: unknown } | undefined) =>
  String(error?.message).split("\n")[0]!.slice(0, 300);

function resultOf(module: TestModule): Omit<Result, "wallSeconds"> {
  const errors = [module, ...module.children.allSuites()].flatMap((suite) => suite.errors().map(firstLineOf));
  const notRun: string[] = [];
  let passed = 0;
  for (const test of module.children.allTests()) {
    const result = test.result();
    if (result.state === "passed") passed += 1;
    else if (result.state === "failed") errors.push(`${test.fullName}: ${firstLineOf(result.errors[0])}`);
    else if (result.state === "pending") errors.push(`${test.fullName}: did not end`);
    else if (result.note !== undefined) notRun.push(`${test.fullName}: ${result.note}`);
    else if (pattern === "") notRun.push(test.fullName);
  }
  if (errors.length === 0 && !["passed", "skipped"].includes(module.state())) errors.push(`it is ${module.state()}`);
  const { cpuSeconds } = module.meta() as Pick<Result, "cpuSeconds">;
  const outcome = errors.length === 0 ? "passed" : "failed";
  return { outcome, passed, failed: errors.length, notRun, errors: errors.slice(0, 5), cpuSeconds };
}

let vitest: Vitest;
const sentErrors = new Set<unknown>();

/** Vitest reports these only at the end, which an interrupted run never reaches. */
function sendUnhandledErrors(): void {
  for (const error of vitest.state.getUnhandledErrors() as { message?: string; VITEST_TEST_PATH?: string }[]) {
    if (sentErrors.has(error)) continue;
    sentErrors.add(error);
    const file = error.VITEST_TEST_PATH && pathOf(error.VITEST_TEST_PATH);
    send({ kind: "unhandled", file, error: `unhandled error: ${firstLineOf(error)}` });
  }
}

const reporter: Reporter = {
  onInit(initialized) {
    vitest = initialized;
  },
  onTestRunStart() {
    const setup = join(import.meta.dirname, "vitest-setup.ts");
    for (const { config } of vitest.projects) config.setupFiles = [setup, ...config.setupFiles];
  },
  onTestModuleQueued: ({ moduleId }) => send({ kind: "started", file: pathOf(moduleId) }),
  onTestCaseResult(test) {
    const { state, errors } = test.result();
    if (state !== "failed") return;
    const error = `${test.fullName}: ${firstLineOf(errors[0])}`;
    send({ kind: "test-failed", file: pathOf(test.module.moduleId), error });
  },
  onTestModuleEnd(module) {
    sendUnhandledErrors();
    send({ kind: "ended", file: pathOf(module.moduleId), result: resultOf(module) });
  },
  onTestRunEnd: sendUnhandledErrors,
};

// A relative path would also select the files whose paths merely contain it.
const started = await startVitest(
  files.map((file) => resolve(file)),
  {
    config: configOf(files[0]!),
    watch: false,
    allowOnly: false,
    reporters: [isEndToEnd(files[0]!) ? "verbose" : "default", reporter],
    ...(isEndToEnd(files[0]!) ? {} : { silent: "passed-only" }),
    ...(pattern === "" ? {} : { testNamePattern: pattern }),
  },
);
await started.exit();
