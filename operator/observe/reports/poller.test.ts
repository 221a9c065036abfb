import { expect, onTestFinished, test, vi } from "vitest";
import { initialPollState } from "./poll-schedule.ts";
import { createPoller, type Pod, type PollerOptions } from "./poller.ts";

const newLightClient = () => ({
  outcomes: () => [],
  governance: () => undefined,
  trustedEpoch: () => 0,
  verifyReport: () => ({ kind: "nothing" }),
});

/** `meanwhile` runs during each request, after the pod's state was reset. */
function startPoller(meanwhile: (chain: { lightClient: object }) => unknown) {
  const pod = {
    state: { target: { identity: "a" }, status: { role: "validator", epoch: 0, height: 1 } },
    pollState: initialPollState,
    polling: false,
  } as Pod;
  const chain = { lightClient: newLightClient() };
  const chainReport = vi.fn(async () => {
    pod.pollState = initialPollState;
    return meanwhile(chain);
  });
  const delays: number[] = [];
  const poller = createPoller({
    clock: { monotonic: () => 1_000, after: (ms: number) => delays.push(ms) && (() => {}) },
    roundEveryMs: 3_000,
    pods: new Map([["a", Object.assign(pod, { connection: { chainReport } })]]),
    lightClient: () => chain.lightClient,
    transition: { isUnderWay: false },
  } as unknown as PollerOptions);
  onTestFinished(poller.close);
  return { pod, poller, chainReport, delays };
}

test("a pod that has reconnected while a request was under way is asked again after that fails", async () => {
  const { poller, chainReport, delays } = startPoller(() => Promise.reject(new Error("the connection was lost")));
  await poller.round();
  expect(delays).toEqual([3_000]);
  await poller.round();
  expect(chainReport).toHaveBeenCalledTimes(2);
});

test("a report for a light client that was replaced meanwhile does not count for the new one", async () => {
  const { pod, poller } = startPoller((chain) => Object.assign(chain, { lightClient: newLightClient() }));
  await poller.round();
  expect(pod.pollState).toBe(initialPollState);
});
