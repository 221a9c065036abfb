/** Gateways with volumes of their own over a real HTTP API, also where an earlier operator had made others. */
import { afterAll, beforeAll, expect, test } from "vitest";
import type { ValidatorSwarmSpec } from "../api/validator-swarm.ts";
import { clusterPlatform } from "../cluster/platform.ts";
import { deployments, persistentVolumeClaims, statefulSets } from "../kube/kinds.ts";
import { numberAt, type StoredObject } from "../kube/objects.ts";
import { operatorName, swarmLabels } from "../objects/names.ts";
import { revisionOf } from "../plan/revision.ts";
import { createExpectations } from "./expectations.ts";
import { ensureGateways } from "./gateways.ts";
import { createSwarmFixture, type SwarmFixture } from "./testing/swarm-fixture.ts";
import { applyGatewayRetainPolicy, expandVolumes } from "./volumes.ts";

const [namespace, name] = ["bank", "production-gateway"];
const platform = clusterPlatform("validator-swarm:test", "operators");
const labels = swarmLabels("production", "gateway");

let stored: SwarmFixture;
beforeAll(async () => {
  stored = await createSwarmFixture("production", statefulSets);
});
afterAll(() => stored.fixture[Symbol.asyncDispose]());

function keep(storage: Partial<ValidatorSwarmSpec["gateway"]["storage"]> = {}, hibernate = false) {
  const { swarm, spec: given, objects, writer } = stored;
  const gateway = { ...given.gateway, storage: { ...given.gateway.storage, ...storage } };
  const spec = { ...given, gateway, hibernate };
  const revisions = { serving: revisionOf(spec), green: undefined };
  const shared = { swarm, spec, platform, objects, writer, writes: createExpectations() };
  return ensureGateways({ ...shared, validators: [], protocolVersion: 7, revisions });
}

const find = (kind: typeof deployments) => stored.objects.get(kind, `${namespace}/${name}`);
const replicas = () => numberAt(find(statefulSets)?.["spec"], "replicas");

/** Writes what the cluster's own controller would. */
function serve(available: number): void {
  const { metadata } = find(statefulSets) as StoredObject;
  const status = { observedGeneration: metadata.generation ?? 0, replicas: 5, updatedReplicas: 5 };
  const path = { resource: "apps/v1/statefulsets", namespace, name };
  stored.fixture.server.objects.merge(path, { status: { ...status, availableReplicas: available } }, "controller");
}

/** Creates a gateway's claim as the cluster's own controller would. */
function addVolume(gateway: number, more: object = {}): void {
  const claim = `data-${name}-${gateway}`;
  const path = { resource: "/v1/persistentvolumeclaims", namespace, name: claim };
  const spec = { resources: { requests: { storage: "20Gi" } } };
  const metadata = { name: claim, namespace, labels, ...more };
  stored.fixture.server.objects.create(path, { metadata, spec }, "controller");
}

test("those of an earlier operator stay until as many others take payments", async () => {
  // An operator that ended halfway leaves a StatefulSet that is complete, though too small.
  await keep();
  serve(replicas() ?? 0);
  // An autoscaler had made them five.
  const former = { metadata: { name, namespace, labels }, spec: { replicas: 5 } };
  stored.fixture.server.objects.create({ resource: "apps/v1/deployments", namespace, name }, former, "autoscaler");
  for (const available of [0, 4]) {
    expect(await keep()).toEqual({ kind: "ensured" });
    expect(replicas()).toBe(5);
    expect(find(deployments)).toBeDefined();
    serve(available);
  }
  await keep();
  expect(find(deployments)).toBeDefined();
  serve(5);
  await keep();
  expect(find(deployments)).toBeUndefined();
  await keep();
  expect(replicas()).toBe(5);
});

test("the number that the operator gave the earlier ones does not stay: the spec may ask for fewer by now", async () => {
  const before = replicas();
  const managedFields = [{ manager: operatorName, operation: "Apply", fieldsV1: { "f:spec": { "f:replicas": {} } } }];
  const former = { metadata: { name, namespace, labels, managedFields }, spec: { replicas: 9 } };
  const path = { resource: "apps/v1/deployments", namespace, name };
  stored.fixture.server.objects.create(path, former, operatorName);
  serve(5);
  await keep();
  expect([replicas(), find(deployments)]).toEqual([before, undefined]);
});

test("no gateway runs while the swarm hibernates, even if an autoscaler owns the replicas", async () => {
  const path = { resource: "apps/v1/statefulsets", namespace, name };
  stored.fixture.server.objects.merge(path, { spec: { replicas: 7 } }, "autoscaler");
  const scaled = async (hibernate: boolean) => {
    expect(await keep({}, hibernate)).toEqual({ kind: "ensured" });
    return replicas();
  };
  expect([await scaled(false), await scaled(true), await scaled(false)]).toEqual([7, 0, stored.spec.gateway.replicas]);
});

test("each has a volume, which stays when its pod goes and when there are fewer gateways", () => {
  expect(find(statefulSets)?.["spec"]).toMatchObject({
    persistentVolumeClaimRetentionPolicy: { whenDeleted: "Retain", whenScaled: "Retain" },
    volumeClaimTemplates: [{ metadata: { name: "data" }, spec: { resources: { requests: { storage: "20Gi" } } } }],
  });
});

test("volumes are expanded in place, because claim templates are immutable; a new class is rejected with a message", async () => {
  const before = find(statefulSets);
  expect(await keep({ size: "50Gi" })).toEqual({ kind: "ensured" });
  expect(await keep({ storageClassName: "other" })).toMatchObject({
    kind: "refused",
    message: expect.stringContaining("keep their StorageClass"),
  });
  expect(Object(find(statefulSets)?.["spec"]).volumeClaimTemplates).toEqual(
    Object(before?.["spec"]).volumeClaimTemplates,
  );

  addVolume(0);
  const { spec: given, objects, writer } = stored;
  await expandVolumes({
    claims: objects.list(persistentVolumeClaims),
    spec: { ...given, gateway: { ...given.gateway, storage: { size: "50Gi" } } },
    key: `${namespace}/production`,
    writer,
    writes: createExpectations(),
  });
  expect(objects.list(persistentVolumeClaims)).toMatchObject([
    { spec: { resources: { requests: { storage: "50Gi" } } } },
  ]);
});

test("deleting the swarm applies the current retain policy to all gateway volumes, including scaled-down ones", async () => {
  const { apiVersion, kind, metadata } = find(statefulSets) as StoredObject;
  addVolume(4, { ownerReferences: [{ apiVersion, kind, name, uid: metadata.uid }] });
  const { spec: given, objects, writer } = stored;
  const volumes = () => objects.list(persistentVolumeClaims);
  const leave = (retainPolicy: "Retain" | "Delete") =>
    applyGatewayRetainPolicy({
      claims: volumes(),
      spec: { ...given, storage: { ...given.storage, retainPolicy } },
      key: `${namespace}/production`,
      writer,
      writes: createExpectations(),
    });
  expect(await leave("Retain")).toEqual({ kind: "ensured" });
  expect(volumes().map((each) => each.metadata.ownerReferences ?? [])).toEqual([[], []]);
  expect(await leave("Delete")).toEqual({ kind: "ensured" });
  expect(volumes().filter((each) => each.metadata.deletionTimestamp === undefined)).toEqual([]);
});

test("an edited ConfigMap is restored, and a conflict on another object blocks nothing else", async () => {
  const { objects } = stored.fixture.server;
  const config = { resource: "/v1/configmaps", namespace, name };
  const written = objects.get(config).body["data"];
  objects.merge(config, { data: { "config.json": "{}" } }, "kubectl-edit");
  objects.merge({ resource: "/v1/services", namespace, name }, { spec: { type: "ExternalName" } }, "kubectl-edit");
  expect(await keep({}, true)).toMatchObject({ kind: "refused", message: expect.stringContaining("conflict") });
  expect(objects.get(config).body["data"]).toEqual(written);
  expect(replicas()).toBe(0);
});
