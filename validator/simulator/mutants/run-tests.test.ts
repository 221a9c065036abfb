import { expect, test } from "vitest";
import { evaluateTestControl, evaluateTestMutant, type TestRun } from "./run-tests.ts";

const run = (...failureMessages: string[]): TestRun => ({
  results: [
    { fullName: "a forgery is refused", status: failureMessages.length > 0 ? "failed" : "passed", failureMessages },
  ],
  message: "",
});
const notLoaded = { results: [], message: "SyntaxError" };
const mutant = { test: { file: "forgery.test.ts", title: "is refused" } };

test("only the expected failure catches a mutant", () => {
  expect(evaluateTestMutant(mutant, run("AssertionError: expected 1 to be 0")).passed).toBe(true);
  expect(evaluateTestMutant({ ...mutant, failsWith: "settles" }, run("AssertionError: setup")).passed).toBe(false);
  for (const other of [run(), run("TypeError: x is undefined"), run("Error: Test timed out"), notLoaded])
    expect(evaluateTestMutant(mutant, other).passed).toBe(false);
});

test("a control passes only if a test of each title ran and passed", () => {
  expect(evaluateTestControl(["is refused"], run()).passed).toBe(true);
  expect(evaluateTestControl(["is refused", "renamed"], run()).passed).toBe(false);
  expect(evaluateTestControl(["is refused"], run("AssertionError")).passed).toBe(false);
});
