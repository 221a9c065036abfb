import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { createPatience } from "./transfer-deadline.ts";

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

test("a transfer may take a second for each of its parts, and not for ever", () => {
  const { signal, extend } = createPatience(600_000);
  for (let part = 0; part < 2_000; part++) {
    extend();
    vi.advanceTimersByTime(900);
  }
  vi.advanceTimersByTime(799_999);
  expect(signal.aborted).toBe(false);
  vi.advanceTimersByTime(1);
  expect(signal.aborted).toBe(true);
});
