/** Gateways and the netting writer over a real HTTP API. */
import { afterAll, expect, test } from "vitest";
import { gatewayProgram } from "../../gateway/runtime/config.ts";
import { parseConfig } from "../../lib/service/config.ts";
import type { ValidatorSwarmSpec } from "../api/validator-swarm.ts";
import { configMaps, deployments, persistentVolumeClaims, services, statefulSets } from "../kube/kinds.ts";
import { numberAt, textAt } from "../kube/object-types-and-accessors.ts";
import { swarmLabels } from "../objects/names.ts";
import { revisionOf } from "../plan/rollout/revision.ts";
import { ensureGateways } from "./gateways.ts";
import { createSwarmFixture } from "./testing/swarm-fixture.ts";
import { applyWriterRetainPolicy, resizeVolumes } from "./volume-lifecycle.ts";

const [namespace, name] = ["bank", "production-gateway"];
const writer = "production-writer";

const { fixture, context, spec: given, objects } = await createSwarmFixture("production", deployments);
afterAll(() => fixture[Symbol.asyncDispose]());

type Storage = Partial<NonNullable<ValidatorSwarmSpec["gateway"]["netting"]>["storage"]>;

const withWriter = (spec: ValidatorSwarmSpec, storage: Storage | undefined): ValidatorSwarmSpec => ({
  ...spec,
  gateway: { ...spec.gateway, netting: storage && { storage: { size: "2Gi", ...storage } } },
});

/** With `storage`, the swarm has a netting writer. */
function ensure(storage?: Storage, hibernate = false) {
  const spec = { ...withWriter(given, storage), hibernate };
  const revisions = { serving: revisionOf(spec), green: undefined };
  return ensureGateways({ ...context, spec, validators: [], revisions });
}

const find = (kind: typeof statefulSets, named = name) => objects.get(kind, `${namespace}/${named}`);
const replicas = () => numberAt(find(deployments)?.["spec"], "replicas");
const volumes = () => objects.list(persistentVolumeClaims);

/** Creates the writer's claim as the cluster's own controller would. */
function addVolume(): void {
  const claim = `data-${writer}-0`;
  const path = { resource: "/v1/persistentvolumeclaims", namespace, name: claim };
  const spec = { resources: { requests: { storage: "2Gi" } } };
  const metadata = { name: claim, namespace, labels: swarmLabels("production", "netting-writer") };
  fixture.server.objects.create(path, { metadata, spec }, "controller");
}

test("no gateway runs while the swarm hibernates, even if an autoscaler owns the replicas", async () => {
  await ensure();
  const path = { resource: "apps/v1/deployments", namespace, name };
  fixture.server.objects.merge(path, { spec: { replicas: 7 } }, "autoscaler");
  const scaled = async (hibernate: boolean) => {
    expect(await ensure(undefined, hibernate)).toEqual({ kind: "ensured" });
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

test("the writer has a volume, which stays when its pod goes", async () => {
  expect(await ensure({})).toEqual({ kind: "ensured" });
  expect(find(statefulSets, writer)?.["spec"]).toMatchObject({
    persistentVolumeClaimRetentionPolicy: { whenDeleted: "Retain", whenScaled: "Retain" },
    volumeClaimTemplates: [{ metadata: { name: "data" }, spec: { resources: { requests: { storage: "2Gi" } } } }],
  });
});

test.each([0, 2])("the writer cannot be scaled to %i by hand", async (replicas) => {
  fixture.server.objects.merge(
    { resource: "apps/v1/statefulsets", namespace, name: writer },
    { spec: { replicas } },
    "kubectl",
  );
  expect(await ensure({})).toEqual({ kind: "ensured" });
  expect(find(statefulSets, writer)?.["spec"]).toMatchObject({ replicas: 1 });
});

test("that volume is expanded in place, without a restart; a new class is rejected with a message", async () => {
  const specs = () => [find(statefulSets, writer)?.["spec"], find(deployments)?.["spec"]];
  const before = specs();
  const storage = { size: "50Gi", storageClassName: "other" };
  expect(await ensure(storage)).toEqual({ kind: "ensured" });
  expect(specs()).toEqual(before);

  addVolume();
  const claims = volumes().map((claim) => ({ ...claim, status: { phase: "Bound" } }));
  expect(await resizeVolumes({ ...context, spec: withWriter(given, storage), claims })).toMatchObject({
    kind: "refused",
    message: expect.stringMatching(/keeps its StorageClass.*kubectl delete statefulset production-writer/),
  });
  expect(volumes()).toMatchObject([{ spec: { resources: { requests: { storage: "50Gi" } } } }]);
});

test.each([{ storageClassName: "fast" }, {}])(
  "a class that gives no volume can be corrected to %j",
  async (corrected) => {
    const { fixture, context, all } = await createSwarmFixture("quickstart", statefulSets);
    await using _ = fixture;
    const specWith = (storage: Storage) => withWriter(context.spec, storage);
    /** Applies the gateways, and returns the claim that the writer's StatefulSet would make. */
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
      message: expect.stringMatching(/has no volume yet.*kubectl delete statefulset quickstart-writer/),
    });
    fixture.server.objects.remove({ resource: "apps/v1/statefulsets", namespace, name: "quickstart-writer" });
    const made = await claimUnder(spec);
    expect(made.spec.storageClassName).toBe(corrected.storageClassName);
    expect(await resizeVolumes({ ...context, spec, claims: [made] })).toEqual({ kind: "ensured" });
  },
);

test("without netting the writer goes, and its volume stays until the swarm's retain policy applies", async () => {
  expect(await ensure()).toEqual({ kind: "ensured" });
  expect([find(statefulSets, writer), find(services, writer)]).toEqual([undefined, undefined]);
  const deleteSwarm = (retainPolicy: "Retain" | "Delete") => {
    const spec = { ...given, storage: { ...given.storage, retainPolicy } };
    return applyWriterRetainPolicy({ ...context, spec, claims: volumes() });
  };
  expect(await deleteSwarm("Retain")).toEqual({ kind: "ensured" });
  expect(volumes().map((each) => each.metadata.deletionTimestamp)).toEqual([undefined]);
  expect(await deleteSwarm("Delete")).toEqual({ kind: "ensured" });
  expect(volumes().filter((each) => each.metadata.deletionTimestamp === undefined)).toEqual([]);
});

test("edits by hand are reverted, except the number of gateways", async () => {
  await ensure();
  const { objects } = fixture.server;
  const config = { resource: "/v1/configmaps", namespace, name };
  const written = objects.get(config).body["data"];
  objects.merge(config, { data: { "config.json": "{}" } }, "kubectl-edit");
  objects.merge({ resource: "/v1/services", namespace, name }, { spec: { type: "ExternalName" } }, "kubectl-edit");
  const edited = { replicas: 9, strategy: { rollingUpdate: { maxSurge: 5 } } };
  objects.merge({ resource: "apps/v1/deployments", namespace, name }, { spec: edited }, "kubectl-edit");
  expect(await ensure()).toEqual({ kind: "ensured" });
  expect(objects.get(config).body["data"]).toEqual(written);
  expect(find(services)?.["spec"]).toMatchObject({ type: given.gateway.service.type });
  expect(find(deployments)?.["spec"]).toMatchObject({ replicas: 9, strategy: { rollingUpdate: { maxSurge: 1 } } });
});
