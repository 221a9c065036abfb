import { expect, test } from "vitest";
import { awaitReady, untilAwake } from "./bring-up.ts";
import type { Crash, OpenedView } from "./swarm-view.ts";

test("a start waits for a hibernating swarm until somebody wakes it, and says how", async () => {
  const swarm = (hibernate: boolean) => ({ metadata: { name: "quickstart" }, spec: { hibernate } });
  const view = { swarm: swarm(false) };
  let look = () => {};
  const watch = (listener: () => void) => {
    look = listener;
    return () => {};
  };
  const said: string[] = [];
  const opened = { view, watch } as unknown as OpenedView;
  const { signal } = new AbortController();
  const awake = untilAwake(opened, (line) => said.push(line), signal).then(() => said.push("awake"));
  // Other objects may be seen before the swarm.
  look();
  view.swarm = swarm(true);
  look();
  look();
  await new Promise((resolve) => setImmediate(resolve));
  expect(said).toEqual(["quickstart hibernates: npx swarm wake quickstart starts it"]);
  view.swarm = swarm(false);
  look();
  await awake;
  expect(said).toHaveLength(2);
});

test("a start is given up once a process has ended four times in it, however often before", async () => {
  let crash: (crash: Crash) => void = () => {};
  const watch = () => () => {};
  const view = { layout: { logs: "nowhere" }, state: { watch } };
  const onCrash = (listener: typeof crash) => {
    crash = listener;
    return () => {};
  };
  const opened = { view, watch, onCrash, status: () => undefined } as unknown as OpenedView;
  let outcome: unknown;
  const over = awaitReady(opened, () => {}, new AbortController().signal).then((given) => {
    outcome = given;
  });
  for (const pod of ["a", "a", "a", "b"]) crash({ pod, how: "exit code 1" });
  await new Promise((resolve) => setImmediate(resolve));
  expect(outcome).toBeUndefined();
  crash({ pod: "a", how: "exit code 1" });
  await over;
  expect(outcome).toMatchObject({ kind: "failed", reason: expect.stringContaining("a does not start (exit code 1)") });
});
