import { describe, expect, test } from "vitest";
import { patienceMs } from "../api/progress.ts";
import type { StoredObject } from "../kube/object-types-and-accessors.ts";
import { swarmLabels } from "./names.ts";
import { endsLocked, podProgress, type Surroundings, workloadProgress } from "./workload-progress.ts";

const start = "2027-01-01T00:00:00Z";
const after = (ms: number) => Date.parse(start) + ms;
const labels = { app: "a" };

const stored = (kind: string, name: string, more: object): StoredObject => ({
  apiVersion: "v1",
  kind,
  metadata: { name, uid: name, resourceVersion: "1", generation: 2, creationTimestamp: start, labels },
  ...more,
});
const volumes = [{ persistentVolumeClaim: { claimName: "data" } }];
const pod = (status: object) => stored("Pod", "p", { spec: { volumes }, status });
const condition = (type: string, status: string, reason = "", message = "") => ({
  type,
  status,
  reason,
  message,
  lastTransitionTime: start,
});
const ready = pod({ conditions: [condition("Ready", "True")] });
const proxy = { name: "proxy", ready: true, state: { running: { startedAt: start } } };
const withContainer = (own: object) => pod({ containerStatuses: [proxy, { name: "own", image: "i:9", ...own }] });
const waiting = (reason: string, message: string) => withContainer({ state: { waiting: { reason, message } } });
const warning = (kind: string, reason: string, message: string) => (about: StoredObject) =>
  about.kind === kind ? { reason, message, since: after(0) } : undefined;

describe("a pod", () => {
  const at = (ms: number, subject: StoredObject, more: Partial<Surroundings> = {}) =>
    podProgress(subject, { claims: [], now: after(ms), ...more });
  const unscheduled = pod({ conditions: [condition("PodScheduled", "False", "Unschedulable", "0/3 nodes")] });
  const claims = [stored("PersistentVolumeClaim", "data", { status: { phase: "Pending" } })];
  const { refusal, infrastructure } = patienceMs;

  test.each([
    [
      "ImagePullBackOff",
      refusal,
      waiting("ImagePullBackOff", "not found"),
      "Container own of pod p, image i:9: not found.",
    ],
    ["CreateContainerConfigError", refusal, waiting("CreateContainerConfigError", "no secret"), "no secret"],
    ["CannotRun", refusal, waiting("rpc error: code = 2", "odd"), "odd"],
    ["Unschedulable", infrastructure, unscheduled, "Pod p: 0/3 nodes."],
  ])("%s is quoted at once, and fails only when it lasts", (reason, patience, subject, words) => {
    const message = expect.stringContaining(words);
    expect(at(patience - 1, subject)).toEqual({ state: "InProgress", reason, message });
    expect(at(patience, subject)).toEqual({ state: "Failed", reason, message });
  });

  test("Events say why a volume is not provisioned or mounted", () => {
    const noClass = warning("PersistentVolumeClaim", "ProvisioningFailed", "no class");
    expect(at(0, unscheduled, { claims, warningOf: noClass }).message).toBe("PersistentVolumeClaim data: no class.");
    const warningOf = warning("Pod", "FailedMount", "no secret");
    expect(at(infrastructure, pod({}), { warningOf })).toMatchObject({ state: "Failed", reason: "FailedMount" });
  });

  test("a crash loop looks the same in each of its states, and one crash is none", () => {
    const terminated = { reason: "OOMKilled", exitCode: 137 };
    const states = [{ waiting: { reason: "CrashLoopBackOff" } }, { running: { startedAt: start } }, { terminated }];
    const message = "Container own of pod p ended: OOMKilled, exit code 137.";
    for (const state of states) {
      const crashed = (restartCount: number) => withContainer({ state, lastState: { terminated }, restartCount });
      expect(at(0, crashed(3))).toEqual({ state: "Failed", reason: "CrashLoopBackOff", message });
      expect(at(0, crashed(1)).state).toBe("InProgress");
    }
  });

  test("a crash after a long run is no loop, however many came before", () => {
    const terminated = { exitCode: 1, startedAt: "2026-12-01T00:00:00Z", finishedAt: start };
    expect(at(0, withContainer({ state: { terminated }, restartCount: 9 })).state).toBe("InProgress");
  });

  test("a slow one never fails, whatever happened to it before", () => {
    const lastState = { terminated: { exitCode: 1 } };
    const slow = withContainer({ state: { running: { startedAt: start } }, lastState, restartCount: 9 });
    expect(at(86_400_000, slow)).toMatchObject({ state: "InProgress", reason: "PodNotReady" });
    expect(at(86_400_000, pod({}))).toMatchObject({ state: "InProgress", reason: "PodStarting" });
  });
});

test("a validator that ends without its wrapping key is locked in each state, until it has run for a while", () => {
  const terminated = { exitCode: 10 };
  const validator = (state: object) => {
    const made = pod({ containerStatuses: [{ name: "validator", state, lastState: { terminated }, restartCount: 3 }] });
    return { ...made, metadata: { ...made.metadata, labels: swarmLabels("s", "validator") } };
  };
  const running = { running: { startedAt: start } };
  for (const state of [{ waiting: { reason: "CrashLoopBackOff" } }, running, { terminated }]) {
    expect(endsLocked(validator(state), after(0))).toBe(true);
    const progress = podProgress(validator(state), { claims: [], now: after(0) });
    expect(progress).toMatchObject({ state: "Failed", reason: "VolumeLocked" });
  }
  expect(endsLocked(validator(running), after(30_000))).toBe(false);
});

describe("a workload", () => {
  const of = (kind: string, status: object, more: Partial<Surroundings> = {}) => {
    const spec = { replicas: 1, selector: { matchLabels: labels } };
    const workload = stored(kind, "w", { spec, status: { observedGeneration: 2, ...status } });
    return workloadProgress(workload, { pods: [], claims: [], now: after(patienceMs.refusal), ...more });
  };
  const all = { replicas: 1, updatedReplicas: 1, availableReplicas: 1 };

  test("is current only when every pod is ready and of its newest template", () => {
    expect(of("Deployment", all, { pods: [ready, pod({ phase: "Failed" })] }).state).toBe("Current");
    for (const change of [{ observedGeneration: 1 }, { replicas: 2 }, { availableReplicas: 0 }, { replicas: 0 }])
      expect(of("Deployment", { ...all, ...change }).state).toBe("InProgress");
  });

  test("fails with a new pod that cannot run, although the former one serves", () => {
    const pods = [waiting("ErrImagePull", "not found"), ready];
    expect(of("Deployment", { ...all, replicas: 2 }, { pods })).toMatchObject({
      state: "Failed",
      reason: "ErrImagePull",
    });
  });

  test("does not fail with a pod that a corrected template replaces", () => {
    const corrected = { ...pod({}), metadata: { ...ready.metadata, creationTimestamp: "2027-01-01T00:00:10Z" } };
    const pods = [waiting("ErrImagePull", "not found"), corrected];
    expect(of("Deployment", { replicas: 2, updatedReplicas: 1 }, { pods }).state).toBe("InProgress");
  });

  test("quotes the refusal of its pods", () => {
    const conditions = [condition("ReplicaFailure", "True", "FailedCreate", "exceeded quota")];
    expect(of("Deployment", { conditions })).toMatchObject({
      state: "Failed",
      message: "Deployment w: exceeded quota.",
    });
    expect(of("StatefulSet", {}, { warningOf: warning("StatefulSet", "FailedCreate", "exceeded quota") })).toEqual({
      state: "Failed",
      reason: "FailedCreate",
      message: "StatefulSet w has 0 of 1 pods: exceeded quota.",
    });
  });
});
