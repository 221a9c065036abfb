import { expect, test } from "vitest";
import { createAdmission } from "./admission.ts";

test("retries of refused clients are staggered at the rate at which the queue drains, within half a minute", () => {
  let monotonic = 5_000;
  // The queue takes two seconds to empty, a tenth of it 200 ms.
  const admission = createAdmission({
    clock: { now: () => ({ monotonic, wall: 0 }) },
    limits: { retryAfterMs: 250 },
    submissions: { reserve: () => undefined, payments: 10, bytes: 1_000, waitedMs: 2_000 },
  });
  const wait = () => admission.refuse(100).retryAfterMs;
  expect([wait(), wait(), wait()]).toEqual([250, 450, 650]);
  monotonic += 500;
  expect(wait()).toBe(350);
  for (let i = 0; i < 1_000; i++) wait();
  expect(wait()).toBe(30_000);
  monotonic += 60_000;
  expect(wait()).toBe(250);
});
