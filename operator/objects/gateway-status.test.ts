import { expect, test } from "vitest";
import { readQuickstart } from "../api/testing/quickstart.ts";
import type { StoredObject } from "../kube/object-types-and-accessors.ts";
import { readGateways } from "./gateway-status.ts";
import { type Component, swarmLabels } from "./names.ts";

const { spec } = readQuickstart();

const stored = (kind: string, name: string, component: Component, more: object): StoredObject => ({
  apiVersion: "v1",
  kind,
  ...more,
  metadata: {
    name,
    uid: "u",
    resourceVersion: "1",
    generation: 2,
    labels: swarmLabels("q", component),
    annotations: { "validatorswarm.io/revision": "r" },
  },
});
const selector = { matchLabels: swarmLabels("q", "gateway") };
const workload = (kind: string, replicas: number, status: object) =>
  stored(kind, "q-gateway", "gateway", { spec: { replicas, selector }, status: { observedGeneration: 2, ...status } });
const set = (replicas: number, status: object) => workload("Deployment", replicas, status);
const read = (found: StoredObject, ...pods: readonly StoredObject[]) =>
  readGateways("q", spec, [found], { pods, claims: [], now: 0 });

test("all are of a revision once no pod of another one is left", () => {
  const isReplaced = (status: object) => read(set(2, status)).replaced;
  expect(isReplaced({ replicas: 3, updatedReplicas: 2, availableReplicas: 2 })).toBe(false);
  expect(isReplaced({ replicas: 2, updatedReplicas: 2, availableReplicas: 2 })).toBe(true);
  expect(isReplaced({ observedGeneration: 1, replicas: 2, updatedReplicas: 2 })).toBe(false);
});

test("zero gateways is a fault when the spec requests some, regardless of the scaler", () => {
  const message = "Deployment q-gateway is scaled to zero.";
  expect(read(set(0, {}))).toMatchObject({ wanted: 1, ready: 0, stopped: true, message });
});

test("a gateway on a lost node is distinguished from a failing one", () => {
  const gateway = (name: string, reason?: string) => {
    const conditions = [
      { type: "ContainersReady", status: reason === undefined ? "True" : "False" },
      { type: "Ready", status: "False", reason },
    ];
    return stored("Pod", name, "gateway", { status: { conditions } });
  };
  const two = set(2, { replicas: 2, updatedReplicas: 1 });
  const [away, failing] = [gateway("q-gateway-0"), gateway("q-gateway-1", "ContainersNotReady")];
  const message =
    "The node of q-gateway-0 does not answer. Bring it back or, if its machine is certainly off, taint it with node.kubernetes.io/out-of-service.";
  expect(read(two, away)).toMatchObject({ nodeLost: true, message });
  const evicted = stored("Pod", "q-gateway-2", "gateway", { status: { phase: "Failed", reason: "Evicted" } });
  expect(read(two, away, evicted).nodeLost).toBe(true);
  expect([read(two, away, failing).nodeLost, read(two).nodeLost]).toEqual([false, false]);
});

test("a gateway that has a successor is not waited for, although its lost node never confirms its end", () => {
  const conditions = [
    { type: "ContainersReady", status: "True" },
    { type: "Ready", status: "False" },
  ];
  const pod = stored("Pod", "q-gateway-a", "gateway", { status: { conditions } });
  const evicted = { ...pod, metadata: { ...pod.metadata, deletionTimestamp: "2026-01-01T00:00:00Z" } };
  const replaced = set(1, { replicas: 1, updatedReplicas: 1, availableReplicas: 1 });
  expect(read(replaced, evicted)).toMatchObject({ nodeLost: false, message: "" });
});

test("the netting writer counts as no gateway, but its faults are reported, and a rollout waits for it", () => {
  const gateways = set(2, { replicas: 2, updatedReplicas: 2, availableReplicas: 2 });
  const withWriter = (status: object) => {
    const writer = stored("StatefulSet", "q-writer", "netting-writer", {
      status: { observedGeneration: 2, ...status },
    });
    return readGateways("q", spec, [gateways, writer], { pods: [], claims: [], now: 0 });
  };
  const running = { replicas: 1, updatedReplicas: 1, availableReplicas: 1 };
  expect(withWriter(running)).toMatchObject({ wanted: 2, ready: 2, replaced: true, message: "" });
  expect(withWriter({})).toMatchObject({
    ready: 2,
    message: "StatefulSet q-writer has 0 of 1 pods. Until it runs, banks in a netting group cannot pay.",
  });
  expect(withWriter({ ...running, availableReplicas: 0 }).replaced).toBe(false);
  expect(withWriter({ ...running, updatedReplicas: 0 }).replaced).toBe(false);
});

test("gateways that are refused for want of the webhooks' account name the manifest that has it", () => {
  const message = 'error looking up service account bank/q-webhooks: serviceaccount "q-webhooks" not found';
  const conditions = [{ type: "ReplicaFailure", status: "True", reason: "FailedCreate", message }];
  expect(read(set(1, { conditions })).message).toMatch(/not found\. .*manifests\/webhooks\.yaml/);
});

test("an unready gateway is reported with the kubelet's message", () => {
  const waiting = { reason: "ImagePullBackOff", message: "no such image" };
  const containerStatuses = [{ name: "gateway", state: { waiting } }];
  const pod = stored("Pod", "q-gateway-a", "gateway", { status: { containerStatuses } });
  expect(read(set(1, { replicas: 1 }), pod).message).toContain("no such image");
});

test("a residency zone that shares no region with the gateways' is named", () => {
  const regions = spec.regions.map((region) => (region.name === "us-east" ? { ...region, zones: ["US"] } : region));
  const institutions = [
    { bic: "QSWADEFFXXX", zone: "EU" },
    { bic: "QSWBUS33XXX", zone: "US" },
  ];
  const gateway = { ...spec.gateway, institutions };
  expect(readGateways("q", { ...spec, regions, gateway }, [], { pods: [], claims: [], now: 0 }).unservedZones).toEqual([
    "US",
  ]);
});

test.each([
  ["LoadBalancer", [], true],
  ["LoadBalancer", [{ hostname: "pay.bank.example" }], false],
  ["ClusterIP", [], false],
])("a Service of type %s with the ingress %j awaits an address: %s", (type, ingress, awaitsAddress) => {
  const service = stored("Service", "q-gateway", "gateway", { spec: { type }, status: { loadBalancer: { ingress } } });
  expect(readGateways("q", spec, [], { pods: [], claims: [], now: 0 }, [service])).toMatchObject({ awaitsAddress });
});
