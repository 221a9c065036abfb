import { expect, test } from "vitest";
import type { Bound } from "./table.ts";
import { type FileRun, judge, type ScenarioResult } from "./verdict.ts";

const bound: Bound = { what: "a gap", is: "≤", limit: 10, unit: "ms" };
const passed: ScenarioResult = { title: "a crash", state: "passed" };
const failed: ScenarioResult = { title: "a drain", state: "failed" };
const skipped: ScenarioResult = { title: "an upgrade", state: "skipped", note: "needs 4 cores" };

const runOf = (values: readonly number[], ...scenarios: readonly ScenarioResult[]): FileRun => ({
  scenarios,
  measurements: [...values.map((value) => ({ name: "gap", value })), { name: "another", value: 99 }],
});

test.each([
  ["≤", [3, 10], "met", 10],
  ["≤", [11, 3], "missed", 11],
  ["<", [3, 10], "missed", 10],
  ["≥", [100, 10], "met", 10],
  ["≥", [9, 100], "missed", 9],
  [">", [100, 10], "missed", 10],
] as const)("a limit of %s 10 with %j in two files is %s", (is, values, kind, worst) => {
  const runs = values.map((value) => runOf([value], passed));
  expect(judge("gap", { ...bound, is }, runs)).toEqual({ kind, worst });
});

test.each([
  ["nothing was measured", runOf([], passed), "failed", "no scenario measured it"],
  ["a scenario failed", runOf([3], passed, failed), "failed", '"a drain" failed'],
  ["a hook failed", { ...runOf([3], passed), failure: "no port" }, "failed", "no port"],
  ["a scenario skipped itself", runOf([3], passed, skipped), "skipped", "needs 4 cores"],
])("a bound is not met if %s", (_, run, kind, reason) => {
  expect(judge("gap", bound, [run])).toMatchObject({ kind, reason });
});

test("a miss counts although its scenario failed later", () => {
  expect(judge("gap", bound, [runOf([11], failed)]).kind).toBe("missed");
});

test("scenarios with other titles do not count", () => {
  expect(judge("gap", { ...bound, titles: /crash/ }, [runOf([3], passed, failed, skipped)]).kind).toBe("met");
});
