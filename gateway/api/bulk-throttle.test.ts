import { expect, test } from "vitest";
import { createBulkThrottle } from "./bulk-throttle.ts";

function afterRejection(bytes: number) {
  const clock = { now: 0 };
  const throttle = createBulkThrottle(() => clock.now);
  throttle.noteActivity("B");
  throttle.noteActivity("A");
  throttle.charge("A", bytes);
  clock.now = 100;
  return { clock, throttle };
}

test("after a large rejection an institution's documents share 2 MB a second, and others' do not wait", () => {
  const { throttle } = afterRejection(60e6);
  expect(["A", "A", "B"].map((bic) => throttle.reserve(bic, 16_384))).toEqual([8, 16, 0]);
});

test("a large document gives way to another institution's payment, and not to its own", () => {
  const { throttle } = afterRejection(0);
  throttle.noteActivity("B");
  expect(["A", "B"].map((bic) => throttle.reserve(bic, 16_384))).toEqual([2, 0]);
});

test("a megabyte of rejections is tolerated", () => {
  expect(afterRejection(1e6).throttle.reserve("A", 16_384)).toBe(0);
});

test("throttling lasts while others send, and for at most a minute", () => {
  const { clock, throttle } = afterRejection(1e12);
  clock.now = 55_000;
  expect(throttle.reserve("A", 16_384)).toBe(0);
  throttle.noteActivity("B");
  expect(throttle.reserve("A", 16_384)).toBe(8);
  clock.now = 60_000;
  expect(throttle.reserve("A", 16_384)).toBe(0);
});
