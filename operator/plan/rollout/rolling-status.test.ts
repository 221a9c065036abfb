import { describe, expect, test } from "vitest";
import { failed, inProgress, type Progress } from "../../api/progress.ts";
import { specOf } from "../model-checker/scenarios.ts";
import { now } from "../model-checker/world.ts";
import { observe } from "../model-checker/world-to-snapshot.ts";
import type { Snapshot } from "../observed-state-types.ts";
import { plan } from "../plan.ts";
import { conditionIn, scenarioOf, traceOf } from "../testing/model.ts";

const four = specOf([2, 2, 2, 2], 4);
const next = { ...four, podRevision: "b" };
const scenario = scenarioOf(four, next);
const snapshots = traceOf(scenario).map((world) => observe(world, scenario));

function statusOf(snapshot: Snapshot) {
  const planned = plan(next, snapshot, now);
  return { ...planned.status.rollout, healthy: conditionIn(planned, "RolloutHealthy")?.status };
}

test("a rolling update that goes well is healthy throughout, and says which restart it waits for", () => {
  const statuses = snapshots.map(statusOf);
  expect(new Set(statuses.map(({ healthy }) => healthy))).toEqual(new Set(["True"]));
  const reasons = statuses.map(({ waitingReason }) => waitingReason);
  expect(reasons).toEqual(expect.arrayContaining(["LockHeld", "UpdatedPodNotVoting"]));
  expect(statuses.at(-1)).toMatchObject({ stage: "Idle", waitingFor: "", waitingReason: undefined });
});

describe("a restarted seat that does not vote", () => {
  const starting = ({ pods }: Snapshot) => pods.find(({ revision, ready }) => revision === "b" && !ready);
  const first = snapshots.find(starting)!;
  const withProgress = (progress: Progress) => ({
    ...first,
    pods: first.pods.map((pod) => (pod === starting(first) ? { ...pod, progress } : pod)),
  });
  const waiting = { stage: "Restarting", waitingReason: "UpdatedPodNotVoting" };

  test("halts nothing while its pod starts", () => {
    expect(statusOf(withProgress(inProgress("PodNotReady", "")))).toMatchObject({ ...waiting, healthy: "True" });
  });

  test("halts the update once its pod has failed, or its lock has timed out", () => {
    expect(statusOf(withProgress(failed("CrashLoopBackOff", "")))).toMatchObject({ ...waiting, healthy: "False" });
    expect(statusOf({ ...first, lock: undefined })).toMatchObject({ ...waiting, healthy: "False" });
  });

  test("is waited for also if it is the last", () => {
    const last = statusOf(snapshots.findLast(starting)!);
    expect(last).toMatchObject({ stage: "Restarting", updatedSeats: 4, waitingReason: "LockHeld" });
  });
});
