import { expect, test } from "vitest";
import { nextDelay } from "./dialer.ts";
import { defaultNetworkLimits as limits } from "./limits.ts";

/** Returns the wait before the next dial, ms, after these dials. Each was answered or not. */
const after = (answers: readonly boolean[]) =>
  answers.reduce((delay, answered) => nextDelay(delay, answered, limits), limits.redialMs);
const times = (count: number, answered: boolean) => Array.from({ length: count }, () => answered);

test("a peer that is down is dialled every two seconds; one that refuses connections, every ten", () => {
  expect(after(times(3, true))).toBe(8 * limits.redialMs);
  expect(after(times(20, false))).toBe(limits.redialMaxMs);
  expect(after(times(20, true))).toBe(limits.refusedMaxMs);
});

test("a peer that refused and then went down is redialled as soon as one that was never up", () => {
  expect(after([...times(20, true), false])).toBe(limits.redialMaxMs);
});
