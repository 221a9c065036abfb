import { expect, test } from "vitest";
import { addRun, explainFlaky, type History, maxEntries, noHistory, type Run, standingRun } from "./history.ts";

/** Each step is `OUTCOME SOURCES SEED`, or `explained`. */
function tell(story: string): History {
  return story.split(", ").reduce((history, step) => {
    if (step === "explained") return explainFlaky(history, "a race");
    const [outcome, fingerprint, seed] = step.split(" ");
    return addRun(history, { outcome, fingerprint, seed } as Run);
  }, noHistory);
}

test.each([
  ["a pass holds", "passed A 1", "passed"],
  ["a pass on other sources says nothing", "passed B 1", "no result"],
  ["a pass outlasts a visit to another branch", "passed A 1, passed B 1", "passed"],
  ["a later failure overrules a pass", "passed A 1, failed A 2", "failed"],
  ["a doubt withdraws a pass", "passed A 1, unknown A 1", "no result"],
  ["a mended failure is gone", "failed B 1, passed A 1", "passed"],
  ["another seed does not mend a failure", "failed A 1, passed A 2", "failed"],
  ["nor does another seed on other sources", "failed B 1, passed A 2", "failed"],
  ["each seed that failed must pass", "failed B 1, failed B 2, passed A 2", "failed"],
  ["an unchanged failure that passes is flaky", "failed A 1, passed A 1", "passed, flaky"],
  ["so is one whose mend was undone", "failed A 1, passed B 1, passed A 1", "passed, flaky"],
  ["and one that failed elsewhere in between", "failed A 1, failed B 1, passed A 1", "passed, flaky"],
  ["no change and no pass clears that", "failed B 1, passed B 1, passed A 1, passed A 1", "passed, flaky"],
  ["a cause does", "failed A 1, passed A 1, explained, passed A 1", "passed"],
  ["until it happens again", "failed A 1, passed A 1, explained, failed A 1, passed A 1", "passed, flaky"],
  ["a cause does not mend a failure", "failed A 1, explained", "failed"],
])("%s", (_, story, verdict) => {
  const history = tell(story);
  expect(`${standingRun(history, "A")?.outcome ?? "no result"}${history.flaky ? ", flaky" : ""}`).toBe(verdict);
});

test("a pass keeps the measurements of the one that it replaces, unless it has its own", () => {
  const speedAfter = (...speeds: readonly (number | undefined)[]) => {
    const passes = speeds.map((hostSpeed) => {
      const measured = hostSpeed === undefined ? undefined : { hostSpeed, figures: [] };
      return { outcome: "passed", fingerprint: "A", seed: "1", measured } as unknown as Run;
    });
    return standingRun(passes.reduce(addRun, noHistory), "A")?.measured?.hostSpeed;
  };
  expect(speedAfter(0.5, undefined)).toBe(0.5);
  expect(speedAfter(0.5, 0.25)).toBe(0.25);
});

test("a history is bounded", () => {
  const steps = Array.from(
    { length: 2 * maxEntries },
    (_, n) => `failed F${n} ${n}, passed P${n} ${n}, failed F x${n}`,
  );
  const { passes, failures, mended } = tell(steps.join(", "));
  expect([passes.length, failures.length, mended.length]).toEqual([maxEntries, maxEntries, maxEntries]);
});
