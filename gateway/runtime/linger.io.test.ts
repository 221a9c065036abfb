import { performance } from "node:perf_hooks";
import { expect, onTestFinished, test, vi } from "vitest";
import { recordBound } from "../../testkit/bounds.ts";
import { createLinger, createReadPause } from "./linger.ts";

test.each([
  { when: "the gateway has spare CPU", utilization: 0.5, queued: [200], waits: 0 },
  { when: "other work keeps it busy", utilization: 1, queued: [1], waits: 0 },
  { when: "the bundle fills up", utilization: 1, queued: [200, 300, 512], waits: 2 },
  { when: "the interval ends", utilization: 1, queued: [200], waits: 8 },
  { when: "a trickle follows a wave", utilization: 1, before: [600, 1], queued: [1], waits: 8 },
])("a bundle is sent after $waits waits when $when", async ({ utilization, before = [], queued, waits }) => {
  let checks = 0;
  // Each wait counts as 50 ms.
  const loop = vi.spyOn(performance, "eventLoopUtilization").mockImplementation(() => {
    const ms = 50 * (checks - 1);
    return { active: ms * utilization, idle: ms * (1 - utilization), utilization };
  });
  onTestFinished(() => loop.mockRestore());
  const linger = createLinger();
  for (const sizes of [...before.map((size) => [size]), queued]) {
    checks = 0;
    await linger(() => sizes[checks++] ?? sizes.at(-1)!);
  }
  expect(checks - 1).toBe(waits);
});

test("a validator's advice delays a bundle until it is full, and at most for a moment", async () => {
  async function waitOf(queued: number, adviceMs: number): Promise<number> {
    const start = performance.now();
    await createLinger()(() => queued, start + adviceMs);
    return performance.now() - start;
  }
  expect(await waitOf(1, 100)).toBeGreaterThanOrEqual(100);
  const queued = vi.fn(() => 512);
  await createLinger()(queued, performance.now() + 3_600_000);
  expect(queued, "once against the advice, and once for saturation").toHaveBeenCalledTimes(2);
  recordBound("components/full-bundle-wait", await waitOf(512, 3_600_000));
  recordBound("components/advised-bundle-wait", await waitOf(1, 3_600_000));
});

test("readers share a pause that ends well before the bundle leaves, whatever a validator advises", async () => {
  const pause = createReadPause();
  expect(pause.current()).toBeUndefined();
  pause.gatherUntil(performance.now() + 30);
  expect(pause.current()).toBeUndefined();

  const start = performance.now();
  pause.gatherUntil(start + 3_600_000);
  const first = pause.current();
  expect(pause.current()).toBe(first);
  await first;
  expect(performance.now() - start).toBeGreaterThan(200);
  let pauses = 1;
  for (let next = pause.current(); next; next = pause.current(), pauses++) await next;
  expect(pauses).toBeLessThanOrEqual(5);
});
