/** Gateways with volumes of their own over a real HTTP API. */
import { afterAll, expect, test } from "vitest";
import { gatewayProgram } from "../../gateway/runtime/config.ts";
import { parseConfig } from "../../lib/service/config.ts";
import type { ValidatorSwarmSpec } from "../api/validator-swarm.ts";
import { configMaps, persistentVolumeClaims, statefulSets } from "../kube/kinds.ts";
import { numberAt, textAt } from "../kube/object-types-and-accessors.ts";
import { swarmLabels } from "../objects/names.ts";
import { revisionOf } from "../plan/rollout/revision.ts";
import { ensureGateways } from "./gateways.ts";
import { createSwarmFixture } from "./testing/swarm-fixture.ts";
import { applyGatewayRetainPolicy, resizeVolumes } from "./volume-lifecycle.ts";

const [namespace, name] = ["bank", "production-gateway"];
const labels = swarmLabels("production", "gateway");

const { fixture, context, spec: given, objects } = await createSwarmFixture("production", statefulSets);
afterAll(() => fixture[Symbol.asyncDispose]());

function ensure(storage: Partial<ValidatorSwarmSpec["gateway"]["storage"]> = {}, hibernate = false) {
  const gateway = { ...given.gateway, storage: { ...given.gateway.storage, ...storage } };
  const spec = { ...given, gateway, hibernate };
  const revisions = { serving: revisionOf(spec), green: undefined };
  return ensureGateways({ ...context, spec, validators: [], revisions });
}

const find = (kind: typeof statefulSets) => objects.get(kind, `${namespace}/${name}`);
const replicas = () => numberAt(find(statefulSets)?.["spec"], "replicas");

/** Creates a gateway's claim as the cluster's own controller would. */
function addVolume(gateway: number): void {
  const claim = `data-${name}-${gateway}`;
  const path = { resource: "/v1/persistentvolumeclaims", namespace, name: claim };
  const spec = { resources: { requests: { storage: "2Gi" } } };
  const metadata = { name: claim, namespace, labels };
  fixture.server.objects.create(path, { metadata, spec }, "controller");
}

test("no gateway runs while the swarm hibernates, even if an autoscaler owns the replicas", async () => {
  await ensure();
  const path = { resource: "apps/v1/statefulsets", namespace, name };
  fixture.server.objects.merge(path, { spec: { replicas: 7 } }, "autoscaler");
  const scaled = async (hibernate: boolean) => {
    expect(await ensure({}, hibernate)).toEqual({ kind: "ensured" });
    return replicas();
  };
  expect([await scaled(false), await scaled(true), await scaled(false)]).toEqual([7, 0, given.gateway.replicas]);
});

test("webhooks for which shards leave no room are named and left out, so that gateways still start", async () => {
  const webhook = { url: "https://bank.example/", maxOpenRequests: 2 };
  const institutions = Array.from({ length: 97 }, (_, at) => ({ bic: `QSWADEFF${100 + at}`, webhook }));
  const banks = institutions.map(({ bic }) => ({ ...given.genesis.institutions[0]!, bic }));
  const spec = {
    ...given,
    genesis: { ...given.genesis, institutions: banks },
    gateway: { ...given.gateway, institutions },
  };
  const validators = [{ seat: "a-0", url: "https://a-0.example" }];
  const shards = Array.from({ length: 10 }, (_, at) => ({ name: `p${at + 1}`, validators }));
  const revisions = { serving: revisionOf(spec), green: undefined };
  const result = await ensureGateways({ ...context, spec, validators: [], shards, revisions });
  expect(result).toMatchObject({ message: expect.stringContaining("webhooks of QSWADEFF195, QSWADEFF196:") });
  const config = JSON.parse(textAt(find(configMaps)?.["data"], "config.json"));
  expect(() => parseConfig(gatewayProgram, { ...config, validators })).not.toThrow();
});

test("each has a volume, which stays when its pod goes and when there are fewer gateways", () => {
  expect(find(statefulSets)?.["spec"]).toMatchObject({
    persistentVolumeClaimRetentionPolicy: { whenDeleted: "Retain", whenScaled: "Retain" },
    volumeClaimTemplates: [{ metadata: { name: "data" }, spec: { resources: { requests: { storage: "2Gi" } } } }],
  });
});

test("volumes are expanded in place, because claim templates are immutable; a new class is rejected with a message", async () => {
  const before = find(statefulSets);
  expect(await ensure({ size: "50Gi" })).toEqual({ kind: "ensured" });
  expect(await ensure({ storageClassName: "other" })).toEqual({ kind: "ensured" });
  expect(Object(find(statefulSets)?.["spec"]).volumeClaimTemplates).toEqual(
    Object(before?.["spec"]).volumeClaimTemplates,
  );

  addVolume(0);
  const spec = { ...given, gateway: { ...given.gateway, storage: { size: "50Gi", storageClassName: "other" } } };
  const claims = objects.list(persistentVolumeClaims).map((claim) => ({ ...claim, status: { phase: "Bound" } }));
  expect(await resizeVolumes({ ...context, spec, claims })).toMatchObject({
    kind: "refused",
    message: expect.stringMatching(/keeps its StorageClass.*kubectl delete statefulset production-gateway/),
  });
  expect(objects.list(persistentVolumeClaims)).toMatchObject([
    { spec: { resources: { requests: { storage: "50Gi" } } } },
  ]);
});

test.each([{ storageClassName: "fast" }, {}])(
  "a class that gives no volume can be corrected to %j",
  async (corrected) => {
    const { fixture, context, all } = await createSwarmFixture("quickstart", statefulSets);
    await using _ = fixture;
    const specWith = (storage: typeof corrected) => ({
      ...context.spec,
      gateway: { ...context.spec.gateway, storage },
    });
    /** Applies the gateways, and returns the claim that their StatefulSet would make. */
    async function claimUnder(spec: ValidatorSwarmSpec) {
      await ensureGateways({
        ...context,
        spec,
        validators: [],
        revisions: { serving: revisionOf(spec), green: undefined },
      });
      return Object(all()[0]?.["spec"]).volumeClaimTemplates[0];
    }
    const stuck = await claimUnder(specWith({ storageClassName: "typo" }));
    const spec = specWith(corrected);
    expect(await resizeVolumes({ ...context, spec, claims: [stuck] })).toMatchObject({
      message: expect.stringMatching(/has no volume yet.*kubectl delete statefulset quickstart-gateway/),
    });
    fixture.server.objects.remove({ resource: "apps/v1/statefulsets", namespace, name: "quickstart-gateway" });
    const made = await claimUnder(spec);
    expect(made.spec.storageClassName).toBe(corrected.storageClassName);
    expect(await resizeVolumes({ ...context, spec, claims: [made] })).toEqual({ kind: "ensured" });
  },
);

test("deleting the swarm applies the current retain policy to all gateway volumes, including scaled-down ones", async () => {
  addVolume(4);
  const volumes = () => objects.list(persistentVolumeClaims);
  const deleteSwarm = (retainPolicy: "Retain" | "Delete") => {
    const spec = { ...given, storage: { ...given.storage, retainPolicy } };
    return applyGatewayRetainPolicy({ ...context, spec, claims: volumes() });
  };
  expect(await deleteSwarm("Retain")).toEqual({ kind: "ensured" });
  expect(volumes().map((each) => each.metadata.deletionTimestamp)).toEqual([undefined, undefined]);
  expect(await deleteSwarm("Delete")).toEqual({ kind: "ensured" });
  expect(volumes().filter((each) => each.metadata.deletionTimestamp === undefined)).toEqual([]);
});

test("an edited ConfigMap is restored, and a conflict on another object blocks nothing else", async () => {
  const { objects } = fixture.server;
  const config = { resource: "/v1/configmaps", namespace, name };
  const written = objects.get(config).body["data"];
  objects.merge(config, { data: { "config.json": "{}" } }, "kubectl-edit");
  objects.merge({ resource: "/v1/services", namespace, name }, { spec: { type: "ExternalName" } }, "kubectl-edit");
  expect(await ensure({}, true)).toMatchObject({ kind: "refused", message: expect.stringContaining("conflict") });
  expect(objects.get(config).body["data"]).toEqual(written);
  expect(replicas()).toBe(0);
});
