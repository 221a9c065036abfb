import { expect, onTestFinished, test, vi } from "vitest";
import { createExclusions } from "./exclusions.ts";

test("a member is left out for five times what it cost, and an absent one until it calls again", () => {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  let isSilent = true;
  const { add, list } = createExclusions(() => isSilent, 100);
  add("barred", 0, 1);
  add("barred", 1, 30);
  add("absent", 2, 30);
  const barredAfter = (ms: number) => {
    vi.advanceTimersByTime(ms);
    return list("barred");
  };
  expect([99, 1, 49, 1].map(barredAfter)).toEqual([[0, 1], [1], [1], []]);
  expect(list("absent")).toEqual([2]);
  isSilent = false;
  expect(list("absent")).toEqual([]);
});
