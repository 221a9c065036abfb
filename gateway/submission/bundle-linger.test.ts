import { performance } from "node:perf_hooks";
import { expect, onTestFinished, test, vi } from "vitest";
import { createLinger } from "./bundle-linger.ts";

test.each([
  { when: "the gateway has spare CPU", utilization: 0.5, queued: [100], waits: 0 },
  { when: "other work keeps it busy", utilization: 1, queued: [1], waits: 0 },
  { when: "the bundle fills up", utilization: 1, queued: [100, 300, 512], waits: 2 },
  { when: "the interval ends", utilization: 1, queued: [100], waits: 5 },
])("a bundle is sent after $waits waits when $when", async ({ utilization, queued, waits }) => {
  let checks = 0;
  // Each wait counts as 50 ms.
  const loop = vi.spyOn(performance, "eventLoopUtilization").mockImplementation(() => {
    const ms = 50 * (checks - 1);
    return { active: ms * utilization, idle: ms * (1 - utilization), utilization };
  });
  onTestFinished(() => loop.mockRestore());
  await createLinger()(() => queued[checks++] ?? queued.at(-1)!);
  // The queue is also read by the last check, and for the bundle's size.
  expect(checks - 2).toBe(waits);
});
