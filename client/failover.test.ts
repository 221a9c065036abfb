import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { failOver } from "./failover.ts";

beforeEach(() => void vi.useFakeTimers({ toFake: ["setInterval", "clearInterval"] }));
afterEach(() => void vi.useRealTimers());

function startRequest(silent = new Set<number>()) {
  const targets = [0, 1, 2].map((at) => ({ at, isSilent: () => silent.has(at), ...Promise.withResolvers<string>() }));
  const tried: number[] = [];
  const result = failOver(targets, 0, ({ at, promise }) => {
    tried.push(at);
    return promise;
  });
  return { targets, silent, tried, result };
}

test("a slow validator is waited for, and a silent one is not", async () => {
  const { targets, silent, tried, result } = startRequest();
  await vi.advanceTimersByTimeAsync(5_000);
  expect(tried).toEqual([0]);
  silent.add(0);
  await vi.advanceTimersByTimeAsync(100);
  targets[1]!.resolve("second");
  expect([await result, tried]).toEqual(["second", [0, 1]]);
});

test("a silent validator is tried last, and its late answer counts", async () => {
  const { targets, tried, result } = startRequest(new Set([0]));
  for (const at of [1, 2]) {
    targets[at]!.reject(new Error("refused"));
    await vi.advanceTimersByTimeAsync(1_000);
  }
  targets[0]!.resolve("late");
  expect([await result, tried]).toEqual(["late", [1, 2, 0]]);
});
