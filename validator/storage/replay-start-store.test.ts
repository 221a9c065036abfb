import * as fc from "fast-check";
import { expect, test } from "vitest";
import { height } from "../../protocol/consensus/types.ts";
import { bestStart, replayedPayments, startsToKeep } from "./replay-start-store.ts";
import type { ReplayStart } from "./types.ts";

/** Returns what is kept after checkpoints 1,000 blocks apart, with so many payments before each. */
function keptAfter(intervals: readonly number[]) {
  let kept: readonly ReplayStart[] = [];
  let payments = 0;
  for (const [i, added] of intervals.entries()) {
    payments += added;
    kept = startsToKeep(kept, { height: height(1_000 * (i + 1)), payments });
  }
  return { kept, payments };
}

test("however long a chain has been quiet, a state from before its last payment is kept", async () => {
  const intervals = fc.array(fc.oneof(fc.constant(0), fc.nat(30), fc.nat(30_000)), { maxLength: 40 });
  await fc.assert(
    fc.property(intervals, fc.integer({ min: 1, max: 30_000 }), fc.nat(100), (before, last, quiet) => {
      const { kept, payments } = keptAfter([0, ...before, last, ...Array<number>(quiet).fill(0)]);
      expect(kept.length).toBeLessThanOrEqual(2);
      expect(bestStart(kept, 1, payments)?.payments).toBeLessThanOrEqual(payments - last);
    }),
  );
});

test("on a busy chain the replay begins at the newest state that enough payments have followed", () => {
  const { kept, payments } = keptAfter([50_000, 50_000, 50_000]);
  expect(bestStart(kept, 0, payments + replayedPayments - 1)?.height).toBe(2_000);
  expect(bestStart(kept, 0, payments + replayedPayments)?.height).toBe(3_000);
});

test("payments before the first checkpoint are replayed from genesis, unless that is too long ago", () => {
  const { kept, payments } = keptAfter([5, 0, 0]);
  expect([bestStart(kept, 0, payments)?.height, bestStart(kept, 1, payments)]).toEqual([0, undefined]);
});
