import { expect, test } from "vitest";
import { evaluateHypothesis } from "./result.ts";

const bounds = { commitGap: 5_000, settlementGap: 30_000, recovery: 90_000 };
const safe = { violations: [], unknown: [], acknowledged: 10, votes: 0 };
const withinBounds = { commitGap: 5_000, settlementGap: 30_000, recovery: 0, unhealthyReason: "" };
const seen = { state: "seen", detail: "disk-fault" } as const;
const absent = { state: "absent", detail: "disk-fault was not seen" } as const;

test("a hypothesis holds when safety and every bound did, and the symptom was seen", () => {
  expect(evaluateHypothesis(bounds, safe, withinBounds, seen)).toEqual({ verdict: "held", failures: [], doubts: [] });
});

test("it is inconclusive without the symptom, or with a log that cannot be read", () => {
  const inconclusive = (doubt: string) => ({ verdict: "inconclusive", failures: [], doubts: [doubt] });
  expect(evaluateHypothesis(bounds, safe, withinBounds, absent)).toEqual(inconclusive(absent.detail));
  const unread = { ...safe, unknown: ["no log"] };
  expect(evaluateHypothesis(bounds, unread, withinBounds, seen)).toEqual(inconclusive("no log"));
});

test("reports every violated condition, also without the symptom", () => {
  const measurements = {
    commitGap: 5_001,
    settlementGap: 31_000,
    recovery: undefined,
    unhealthyReason: "ann does not answer",
  };
  const { verdict, failures } = evaluateHypothesis(
    bounds,
    { ...safe, violations: ["a double vote"] },
    measurements,
    absent,
  );
  expect(verdict).toBe("failed");
  expect(failures).toEqual([
    "a double vote",
    "no commit for 5.0 s",
    "no settlement for 31.0 s",
    "not healthy 90.0 s after the fault: ann does not answer",
  ]);
});
