import { expect, onTestFinished, test, vi } from "vitest";
import { defaultNetworkLimits as limits } from "../limits.ts";
import { createDialer, nextDelay } from "./dialer.ts";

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

test.each([
  { peers: 3, cpuMs: 100, withinMs: 500 },
  { peers: 149, cpuMs: 60, withinMs: 20_000 },
])("$peers handshakes of $cpuMs ms on one core end within $withinMs ms", async ({ peers, cpuMs, withinMs }) => {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  const connected = new Set<string>();
  let concurrent = 0;
  const dialer = createDialer({
    ...{ self: "a", limits, banned: () => false, slowdown: () => 1 },
    state: (peer) => (connected.has(peer) ? "ready" : "none"),
    async dial(peer) {
      let workMs = cpuMs;
      concurrent += 1;
      for (let elapsed = 0; workMs > 0 && elapsed < limits.dialTimeoutMs; elapsed += 50) {
        await new Promise((resolve) => setTimeout(resolve, 50));
        workMs -= 50 / concurrent;
      }
      concurrent -= 1;
      if (workMs <= 0) connected.add(peer);
      return { answered: true };
    },
  });
  dialer.setPeers(Array.from({ length: peers }, (_, n) => ({ peer: `peer ${n}`, addresses: ["address"] })));
  await vi.advanceTimersByTimeAsync(withinMs);
  dialer.stop();
  expect(connected.size).toBe(peers);
});

test("a late process dials one peer at a time, first those that leave it to it, and hurries once it is punctual", async () => {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  const dialled: string[] = [];
  let slowdown = 12;
  const dialer = createDialer({
    ...{ self: "m", limits, banned: () => false, slowdown: () => slowdown },
    state: (peer) => (dialled.includes(peer) ? "ready" : "none"),
    dial: async (peer) => ({ answered: dialled.push(peer) > 0 }),
  });
  onTestFinished(dialer.stop);
  dialer.setPeers([..."abcwxyz"].map((peer) => ({ peer, addresses: ["address"] })));
  await vi.advanceTimersByTimeAsync(29_000);
  expect(dialled.join("")).toMatch(/^[w-z]{3}$/);
  slowdown = 1;
  await vi.advanceTimersByTimeAsync(3_000);
  expect(dialled).toHaveLength(7);
});
