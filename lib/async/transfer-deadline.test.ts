import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { createTransferDeadline } from "./transfer-deadline.ts";

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

test("each chunk extends a transfer's deadline by one second, and a stalled transfer aborts", () => {
  const { signal, extend } = createTransferDeadline(600_000);
  for (let part = 0; part < 2_000; part++) {
    extend();
    vi.advanceTimersByTime(900);
  }
  vi.advanceTimersByTime(799_999);
  expect(signal.aborted).toBe(false);
  vi.advanceTimersByTime(1);
  expect(signal.aborted).toBe(true);
});
