import { expect, test } from "vitest";
import { evaluateHypothesis } from "./result.ts";

const bounds = { commitGap: 5_000, settlementGap: 30_000, recovery: 90_000 };
const safe = { violations: [], acknowledged: 10, votes: 0 };
const well = { commitGap: 5_000, settlementGap: 30_000, recovery: 0, missing: "" };

test("a hypothesis holds when safety and every bound did", () => {
  expect(evaluateHypothesis(bounds, safe, well)).toEqual({ held: true, against: [] });
});

test("reports every violated condition", () => {
  const figures = { commitGap: 5_001, settlementGap: 31_000, recovery: undefined, missing: "ann does not answer" };
  const { held, against } = evaluateHypothesis(bounds, { ...safe, violations: ["a double vote"] }, figures);
  expect(held).toBe(false);
  expect(against).toEqual([
    "a double vote",
    "no commit for 5.0 s",
    "no settlement for 31.0 s",
    "not whole 90.0 s after the fault: ann does not answer",
  ]);
});
