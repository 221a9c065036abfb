import { expect, test } from "vitest";
import type { Clock } from "../io-interfaces.ts";
import { createStallDetector } from "./stall-detector.ts";

/** A detector whose timer never fires, as in a starved process. */
function starvedDetector() {
  const time = { monotonic: 0, wall: 0 };
  const clock = { now: () => time, after: () => () => {} } as unknown as Clock;
  const quiet = { restedUntil: () => 0, waitingSince: () => undefined, onChange() {}, onCheck() {} };
  const detector = createStallDetector({ clock, tickMs: () => 1_000, ...quiet });
  function blockAfter(ms: number): number {
    time.monotonic += ms;
    detector.recordProgress();
    return detector.recentStallMs;
  }
  return { detector, blockAfter };
}

test("a stall that no check saw is remembered for ten seconds, with its greatest delay", () => {
  const { detector, blockAfter } = starvedDetector();
  expect([6_000, 9_000, 7_000, 5_000, 4_000, 1_000].map(blockAfter)).toEqual([0, 8_000, 8_000, 8_000, 8_000, 0]);
  expect(detector.reason).toBe("");
});
