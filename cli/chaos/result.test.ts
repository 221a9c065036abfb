import { expect, test } from "vitest";
import { evaluateHypothesis } from "./result.ts";

const bounds = { commitGap: 5_000, settlementGap: 30_000, recovery: 90_000 };
const safe = { violations: [], acknowledged: 10, votes: 0 };
const withinBounds = { commitGap: 5_000, settlementGap: 30_000, recovery: 0, unhealthyReason: "" };

test("a hypothesis holds when safety and every bound did", () => {
  expect(evaluateHypothesis(bounds, safe, withinBounds)).toEqual({ held: true, failures: [] });
});

test("reports every violated condition", () => {
  const measurements = {
    commitGap: 5_001,
    settlementGap: 31_000,
    recovery: undefined,
    unhealthyReason: "ann does not answer",
  };
  const { held, failures } = evaluateHypothesis(bounds, { ...safe, violations: ["a double vote"] }, measurements);
  expect(held).toBe(false);
  expect(failures).toEqual([
    "a double vote",
    "no commit for 5.0 s",
    "no settlement for 31.0 s",
    "not healthy 90.0 s after the fault: ann does not answer",
  ]);
});
