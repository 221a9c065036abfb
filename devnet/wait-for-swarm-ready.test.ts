import { expect, onTestFinished, test, vi } from "vitest";
import type { Crash } from "../cli/live/observer.ts";
import type { SwarmObserver } from "./live-swarm-state.ts";
import { waitUntilAwake, waitUntilReady } from "./wait-for-swarm-ready.ts";

test("startup waits for a hibernating swarm to be woken, and prints how to wake it", async () => {
  const swarm = (hibernate: boolean) => ({ metadata: { name: "quickstart" }, spec: { hibernate } });
  const view = { swarm: swarm(false) };
  let notify = () => {};
  const watch = (listener: () => void) => {
    notify = listener;
    return () => {};
  };
  const lines: string[] = [];
  const opened = { view, watch } as unknown as SwarmObserver;
  const { signal } = new AbortController();
  const awake = waitUntilAwake(opened, (line) => lines.push(line), signal).then(() => lines.push("awake"));
  // Other objects may be seen before the swarm.
  notify();
  view.swarm = swarm(true);
  notify();
  notify();
  await new Promise((resolve) => setImmediate(resolve));
  expect(lines).toEqual(["quickstart hibernates: npx swarm wake quickstart starts it"]);
  view.swarm = swarm(false);
  notify();
  await awake;
  expect(lines).toHaveLength(2);
});

test("startup fails once a process has exited four times during it, ignoring earlier restarts", async () => {
  let crash: (crash: Crash) => void = () => {};
  const watch = () => () => {};
  const view = { swarm: { spec: { replicas: 4 } }, layout: { logs: "nowhere" }, state: { watch } };
  const onCrash = (listener: typeof crash) => {
    crash = listener;
    return () => {};
  };
  const opened = { view, watch, onCrash, status: () => undefined } as unknown as SwarmObserver;
  let outcome: unknown;
  const over = waitUntilReady(opened, () => {}, new AbortController().signal).then((given) => {
    outcome = given;
  });
  for (const pod of ["a", "a", "a", "b"]) crash({ pod, cause: "exit code 1" });
  await new Promise((resolve) => setImmediate(resolve));
  expect(outcome).toBeUndefined();
  crash({ pod: "a", cause: "exit code 1" });
  await over;
  expect(outcome).toMatchObject({ kind: "failed", reason: expect.stringContaining("a does not start (exit code 1)") });
});

test("startup prints a request to confirm the date once, and gives the swarm its full time afterwards", async () => {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  const ready = { type: "Ready", status: "False", reason: "DateUnconfirmed", message: "run: swarm chain confirm-date" };
  let notify = () => {};
  const watch = (listener: () => void) => {
    notify = listener;
    return () => {};
  };
  const view = { swarm: { spec: { replicas: 4 } }, seats: [], state: { watch, seats: () => [] } };
  const status = () => ({ chainId: "ab", conditions: [ready] });
  const opened = { view, watch, status, pods: () => [], onCrash: () => () => {} } as unknown as SwarmObserver;
  const lines: string[] = [];
  const ended = vi.fn();
  void waitUntilReady(opened, (line) => lines.push(line), new AbortController().signal).then(ended);
  await vi.advanceTimersByTimeAsync(599_000);
  notify();
  expect(lines.slice(1)).toEqual([ready.message]);
  ready.reason = "SeatsMissing";
  notify();
  await vi.advanceTimersByTimeAsync(59_000);
  expect(ended).not.toHaveBeenCalled();
  await vi.advanceTimersByTimeAsync(2_000);
  expect(ended).toHaveBeenCalledWith({ kind: "failed", reason: expect.stringContaining("no progress") });
});
