import { expect, test } from "vitest";
import type { Crash, SwarmObserver } from "./live-swarm-state.ts";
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
