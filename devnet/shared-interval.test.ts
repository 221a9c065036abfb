import { expect, onTestFinished, test, vi } from "vitest";
import { checkEvery } from "./shared-interval.ts";

test("checks of one interval share a timer, which ends with the last of them", () => {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  const calls: string[] = [];
  const stopFirst = checkEvery(500, () => calls.push("first"));
  vi.advanceTimersByTime(200);
  const stopSecond = checkEvery(500, () => calls.push("second"));
  expect(vi.getTimerCount()).toBe(1);
  vi.advanceTimersByTime(300);
  stopFirst();
  vi.advanceTimersByTime(500);
  stopSecond();
  expect([calls, vi.getTimerCount()]).toEqual([["first", "second", "second"], 0]);
});
