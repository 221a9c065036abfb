import { expect, test } from "vitest";
import type { StoredObject } from "../kube/object-types-and-accessors.ts";
import { identityLabels } from "./names.ts";
import { portAddress, readPod } from "./pod.ts";

const metadata = {
  name: "q-eu-0-g1",
  uid: "u",
  resourceVersion: "1",
  labels: identityLabels("q", { seat: "q-eu-0", generation: 1 }),
};

test("a service mesh's container is not mistaken for the validator", () => {
  const terminated = (exitCode: number) => ({ terminated: { exitCode, reason: "Error" } });
  const pod: StoredObject = {
    apiVersion: "v1",
    kind: "Pod",
    metadata,
    spec: {
      nodeName: "n",
      containers: [
        { name: "istio-proxy", ports: [{ name: "rpc", containerPort: 1 }] },
        { name: "validator", ports: [{ name: "rpc", containerPort: 7101 }] },
      ],
    },
    status: {
      podIP: "10.0.0.1",
      containerStatuses: [
        { name: "istio-proxy", restartCount: 9, lastState: terminated(1) },
        { name: "validator", restartCount: 2, lastState: terminated(137) },
      ],
    },
  };
  expect(readPod(pod, new Set())).toMatchObject({ restarts: 2, lastEnd: { exitCode: 137 } });
  expect(portAddress(pod, "rpc")).toBe("10.0.0.1:7101");
});

test("a pod rejected by its kubelet has ended; one marked failed by another component may still run", () => {
  const spec = { nodeName: "n", containers: [{ name: "validator" }] };
  const stateOf = (more: object) => {
    const status = { phase: "Failed", ...more };
    return readPod({ apiVersion: "v1", kind: "Pod", metadata, spec, status }, new Set())?.state;
  };
  expect(stateOf({ reason: "OutOfcpu", message: "Pod was rejected: Node didn't have enough room" })).toBe("ended");
  // The garbage collector of pods gives no reason.
  expect(stateOf({})).toBe("running");
  const containerStatuses = [{ name: "validator", state: { running: {} } }];
  expect(stateOf({ reason: "Evicted", containerStatuses })).toBe("running");
});

test("an operator that may not list nodes sees by the pod that its node is lost", () => {
  const isLost = (...conditions: readonly object[]) => {
    const spec = { nodeName: "n", containers: [{ name: "validator" }] };
    const status = { phase: "Running", conditions };
    return readPod({ apiVersion: "v1", kind: "Pod", metadata, spec, status }, new Set())?.nodeLost;
  };
  const containers = { type: "ContainersReady", status: "True" };
  const unready = { type: "Ready", status: "False" };
  expect(isLost({ type: "Ready", status: "True" }, containers)).toBe(false);
  expect(isLost(unready, containers)).toBe(true);
  // A kubelet, which says why.
  expect(isLost({ ...unready, reason: "ReadinessGatesNotReady" }, containers)).toBe(false);
  const why = { reason: "ContainersNotReady" };
  const starting = [
    { ...unready, ...why },
    { ...containers, status: "False", ...why },
  ];
  expect(isLost(...starting)).toBe(false);
  // It was not ready when its node was lost.
  const evicted = { type: "DisruptionTarget", status: "True", reason: "DeletionByTaintManager" };
  expect(isLost(...starting, evicted)).toBe(true);
});

test("a pod that its kubelet ended during its init containers has ended, although its containers still wait", () => {
  const stateOf = (...more: readonly object[]) => {
    const spec = { nodeName: "n", containers: [{ name: "validator" }] };
    const containerStatuses = [{ name: "validator", state: { waiting: { reason: "PodInitializing" } } }];
    const status = {
      phase: "Failed",
      conditions: [{ type: "Initialized", status: "False" }, ...more],
      containerStatuses,
    };
    return readPod({ apiVersion: "v1", kind: "Pod", metadata, spec, status }, new Set())?.state;
  };
  expect(stateOf()).toBe("ended");
  expect(stateOf({ type: "DisruptionTarget", status: "True", reason: "DeletionByPodGC" })).toBe("running");
});
