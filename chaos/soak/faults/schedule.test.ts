import { expect, test } from "vitest";
import { createRandom } from "../../../lib/random.ts";
import { isCalm, shuffleKinds, wasMissed } from "./schedule.ts";

const minute = 60_000;

test.each([
  [360, [0, 47, 48, 119, 120, 168, 361], [false, false, true, true, false, true, true]],
  [60, [23, 24], [false, true]],
  [40, [0, 39], [false, false]],
])("a stretch of %d minutes is calm for long enough to judge growth, or never", (minutes, times, expected) => {
  expect(times.map((at) => isCalm(at * minute, minutes * minute, 30 * minute))).toEqual(expected);
});

test("a kind that has never happened comes first, until it has been missed three times", () => {
  const firsts = (misses: number) => {
    const past = [{ kind: "a", outcome: "happened" } as const, ...Array(misses).fill({ kind: "b", outcome: "missed" })];
    return new Set(Array.from({ length: 20 }, (_, seed) => shuffleKinds(["a", "b"], past, createRandom(seed))[0]));
  };
  expect([firsts(2), firsts(3)]).toEqual([new Set(["b"]), new Set(["a", "b"])]);
});

test("of the kinds that have never happened, those come first that a calm rules out", () => {
  const past = [{ kind: "rollback", outcome: "happened" }] as const;
  const order = shuffleKinds(["rollback", "scale", "rollout"], past, Math.random, (kind) => kind !== "scale");
  expect(order).toEqual(["rollout", "scale", "rollback"]);
});

test("only the try after a missed one is spared the faults of validators", () => {
  const past = [
    { kind: "rollout", outcome: "missed" },
    { kind: "scale", outcome: "happened" },
    { kind: "rollout", outcome: "happened" },
  ] as const;
  expect([0, 1, 2, 3].map((count) => wasMissed("rollout", past.slice(0, count)))).toEqual([false, true, true, false]);
});
