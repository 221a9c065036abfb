import { expect, onTestFinished, test, vi } from "vitest";
import { initialPollState } from "./poll-schedule.ts";
import { createPoller, type Pod, type PollerOptions } from "./poller.ts";

test("a pod that has reconnected while a request was under way is asked again after that fails", async () => {
  const pod = {
    state: { target: { identity: "a" }, status: { role: "validator", epoch: 0, height: 1 } },
    pollState: initialPollState,
    polling: false,
  } as Pod;
  const chainReport = vi.fn(async () => {
    pod.pollState = initialPollState;
    throw new Error("the connection was lost");
  });
  const delays: number[] = [];
  const poller = createPoller({
    clock: { monotonic: () => 1_000, after: (ms: number) => delays.push(ms) && (() => {}) },
    roundEveryMs: 3_000,
    pods: new Map([["a", Object.assign(pod, { connection: { chainReport } })]]),
    lightClient: () => ({ outcomes: () => [], governance: () => undefined, trustedEpoch: () => 0 }),
    transition: { isUnderWay: false },
  } as unknown as PollerOptions);
  onTestFinished(poller.close);
  await poller.round();
  expect(delays).toEqual([3_000]);
  await poller.round();
  expect(chainReport).toHaveBeenCalledTimes(2);
});
