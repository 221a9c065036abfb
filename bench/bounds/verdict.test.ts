import { expect, test } from "vitest";
import type { Bound } from "../../testkit/bound-table.ts";
import { needsLong } from "../../testkit/size.ts";
import { addRun, noHistory, type Run } from "../../tools/verify/history.ts";
import { type FileRun, judge, runForBounds } from "./verdict.ts";

const bound: Bound = { what: "a gap", is: "≤", limit: 10, unit: "ms" };
const failed = { errors: ["a drain: no port"] };
const skipped = { notRun: ["an upgrade: needs 4 cores"] };
const unmeasured = "one of its files has no measurements for these sources";

const runOf = (values: readonly number[], rest: Partial<FileRun> = {}): FileRun => ({
  errors: [],
  notRun: [],
  measured: {
    hostSpeed: 1,
    log: "",
    figures: [...values.map((value) => ({ name: "gap", value })), { name: "another", value: 99 }],
  },
  ...rest,
});

test.each([
  ["≤", [3, 10], "met", 10],
  ["≤", [11, 3], "missed", 11],
  ["<", [3, 10], "missed", 10],
  ["≥", [100, 10], "met", 10],
  ["≥", [9, 100], "missed", 9],
  [">", [100, 10], "missed", 10],
] as const)("a limit of %s 10 with %j in two files is %s", (is, values, kind, worst) => {
  const runs = values.map((value) => runOf([value]));
  expect(judge("gap", { ...bound, is }, runs)).toEqual({ kind, worst });
});

test.each([
  ["nothing was measured", [runOf([])], "failed", "no scenario measured it"],
  ["a file failed", [runOf([3]), runOf([3], failed)], "failed", "a drain: no port"],
  ["a file has no result", [runOf([3]), undefined], "failed", unmeasured],
  ["a file ran beside others", [runOf([3]), runOf([], { measured: undefined })], "failed", unmeasured],
  ["a scenario skipped itself", [runOf([3], skipped)], "skipped", "an upgrade: needs 4 cores"],
])("a bound is not met if %s", (_, runs, kind, reason) => {
  expect(judge("gap", bound, runs)).toMatchObject({ kind, reason });
});

test("a miss counts although its scenario failed later", () => {
  expect(judge("gap", bound, [runOf([11], failed)]).kind).toBe("missed");
});

test("skipped scenarios with other titles or of the nightly sizes do not count", () => {
  expect(judge("gap", { ...bound, titles: /crash/ }, [runOf([3], skipped)]).kind).toBe("met");
  expect(judge("gap", bound, [runOf([3], { notRun: [`a soak: ${needsLong}`] })]).kind).toBe("met");
});

const pass: Run = {
  outcome: "passed",
  passed: 1,
  failed: 0,
  notRun: [],
  errors: [],
  wallSeconds: 1,
  fingerprint: "present",
  seed: "1",
  log: "",
  digests: "",
};
const failure: Run = { ...pass, outcome: "failed", failed: 1, errors: ["no port"] };

test.each<[string, Run[], string[] | undefined]>([
  ["a pass", [pass], []],
  ["a failure", [pass, failure], ["no port"]],
  ["a pass after a failure on the same sources", [failure, pass], ["no port"]],
  ["a pass with another seed than the failure's", [failure, { ...pass, seed: "2" }], ["no port"]],
  ["a pass after a mend", [{ ...failure, fingerprint: "former" }, pass], []],
  ["a failure on other sources", [{ ...failure, fingerprint: "former" }], undefined],
])("the errors that count for a bound after %s", (_, runs, errors) => {
  expect(runForBounds(runs.reduce(addRun, noHistory), "present")?.errors).toEqual(errors);
});
