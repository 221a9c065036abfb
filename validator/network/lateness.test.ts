import { expect, test } from "vitest";
import { createLateness } from "./lateness.ts";

function ownAfter(ticks: readonly number[]): number {
  const lateness = createLateness();
  for (const lateMs of ticks) lateness.recordTick(lateMs);
  return lateness.own();
}

test("one pause is no slowdown, two late ticks are, and it fades within half a minute", () => {
  expect(ownAfter([0, 30_000, 0])).toBe(1);
  expect(ownAfter([1_000, 2_000])).toBe(8);
  expect(ownAfter([30_000, 30_000, ...Array.from({ length: 30 }, () => 0)])).toBe(1);
});

test("a slow peer gets more time only for itself", () => {
  const lateness = createLateness();
  lateness.recordRoundTrip("slow", 1_000);
  expect([lateness.of("slow"), lateness.of("other"), lateness.own()]).toEqual([4, 1, 1]);
});
