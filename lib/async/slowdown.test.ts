import { expect, onTestFinished, test, vi } from "vitest";
import { maxSlowdown, slowdownAt, stretchTimers } from "./slowdown.ts";

function startTimer(milliseconds: number, slowdown: () => number) {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  const after = (ms: number, call: () => void) => {
    const timer = setTimeout(call, ms);
    return () => clearTimeout(timer);
  };
  const began = Date.now();
  const firedAfter: number[] = [];
  const cancel = stretchTimers(after, slowdown)(milliseconds, () => firedAfter.push(Date.now() - began));
  return { firedAfter, cancel };
}

test("no distance on earth is a slowdown, and none is unbounded", () => {
  expect([0, 250, 1_000, 3_600_000].map(slowdownAt)).toEqual([1, 1, 4, maxSlowdown]);
});

test.each([1, 2.5, 16])("a timer fires once, after %d times its delay", (slowdown) => {
  const { firedAfter } = startTimer(5_000, () => slowdown);
  vi.runAllTimers();
  expect(firedAfter).toEqual([5_000 * slowdown]);
});

test("a stretched timer fires within a second of the slowdown's end", () => {
  let slowdown = 16;
  const { firedAfter } = startTimer(5_000, () => slowdown);
  vi.advanceTimersByTime(20_500);
  slowdown = 1;
  vi.runAllTimers();
  expect(firedAfter).toEqual([21_000]);
});

test("a timer can be cancelled while it is stretched", () => {
  const { firedAfter, cancel } = startTimer(100, () => 4);
  vi.advanceTimersByTime(200);
  cancel();
  vi.runAllTimers();
  expect(firedAfter).toEqual([]);
});
