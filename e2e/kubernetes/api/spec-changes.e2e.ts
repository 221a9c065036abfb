/** On a real API server, a swarm's objects depend on its present spec, and not on the specs that it had before. */
import { basename } from "node:path";
import * as fc from "fast-check";
import { beforeAll, expect } from "vitest";
import { seed } from "../../../lib/testing/property-seed.ts";
import { readSample } from "../../../operator/api/testing/extensions.ts";
import type { ApiResponse } from "../../../operator/kube/api-client.ts";
import {
  certificates,
  childKinds,
  nettingAgents,
  secrets,
  services,
  swarmExports,
  validatorSwarms,
} from "../../../operator/kube/kinds.ts";
import {
  arrayAt,
  type Kind,
  pathOf,
  readObject,
  type StoredObject,
} from "../../../operator/kube/object-types-and-accessors.ts";
import { inFixedOrder } from "../../../operator/objects/gateway.ts";
import {
  appliedAnnotation,
  managedSelector,
  startupAnnotation,
  templateOriginAnnotation,
} from "../../../operator/objects/names.ts";
import { startupDigest } from "../../../operator/objects/workload.ts";
import { startModelKubelet } from "../../../operator/testing/model-kubelet.ts";
import { startRealControlPlane } from "../../../testkit/control-plane/devnet-node.ts";
import { scenario, useCleanup } from "../../../testkit/scenario.ts";
import { sized } from "../../../testkit/size.ts";
import { deriveManifest, readManifest } from "../../../testkit/swarm/manifests.ts";
import { eventually } from "../../../testkit/wait.ts";
import { createSuite, kubernetesUnderTest } from "../api-clients-fixture.ts";
import { startModelIssuer, startModelledOperator } from "./modelled-operator.ts";
import { permittingOrders, randomSettings, type Settings } from "./random-settings.ts";

const name = "quickstart";
const timeoutMs = 30_000;

const defer = useCleanup();
const plane = await startRealControlPlane(kubernetesUnderTest());
defer(plane.stop);
const suite = createSuite(plane);
defer(suite.close);
const stop = new AbortController();
defer(() => stop.abort());

beforeAll(async () => {
  startModelKubelet(plane.api, stop.signal);
  await startModelIssuer(suite, stop.signal);
});

let namespaces = 0;
async function createNamespace(): Promise<string> {
  const namespace = `bank-${++namespaces}`;
  await suite.send("POST", "/api/v1/namespaces", { metadata: { name: namespace } });
  // The server admits no pod before this account exists.
  await suite.send("POST", `/api/v1/namespaces/${namespace}/serviceaccounts`, { metadata: { name: "default" } });
  return namespace;
}

async function list(kind: Kind, namespace: string, labelSelector?: string): Promise<readonly StoredObject[]> {
  const answer = await suite.send("GET", pathOf(kind, namespace), undefined, { labelSelector });
  if (answer.kind !== "ok") throw new Error(answer.failure.message);
  return arrayAt(answer.body, "items").flatMap((each) => readObject(kind, each) ?? []);
}

function swarmWith(settings: Settings["swarm"]) {
  const { genesis, regions } = readManifest(name).spec;
  const withKey = (each: object, i = 9) => ({ ...each, key: `${i}a`.repeat(32) });
  const base = deriveManifest(name, {
    genesis: { institutions: genesis.institutions.map(withKey), delegate: withKey(genesis.delegate) },
    // The settings may list a store for one zone, and move a bank to the other.
    regions: regions.map((region: object) => ("zones" in region ? { ...region, zones: ["CH", "EU"] } : region)),
    rollout: { strategy: "Rolling" },
    archive: null,
    gateway: null,
  });
  return deriveManifest(base, settings);
}

/** An object that was read lacks the operator's claim on its status. Without any managers, the server keeps its own. */
function withSpec({ metadata: { managedFields: _, ...metadata }, ...object }: StoredObject, spec: object) {
  return { ...object, metadata, spec };
}

async function submit(namespace: string, { swarm, exporter, agent }: Settings): Promise<void> {
  const documents = [
    [validatorSwarms, swarmWith(swarm)],
    [swarmExports, readSample("SwarmExport", exporter)],
    [nettingAgents, readSample("NettingAgent", agent)],
  ] as const;
  for (const [kind, document] of documents) {
    let answer: ApiResponse;
    // The operator may write the object between the two requests.
    do {
      const [found] = await list(kind, namespace);
      answer = found
        ? await suite.send("PUT", pathOf(kind, namespace, found.metadata.name), withSpec(found, document.spec))
        : await suite.create(kind, { ...document, metadata: { name: document.metadata.name, namespace } });
    } while (answer.kind === "failed" && answer.failure.status === 409);
    if (answer.kind === "failed") throw new Error(answer.failure.message);
  }
}

async function expectReconciled(namespace: string): Promise<void> {
  for (const kind of [validatorSwarms, swarmExports, nettingAgents])
    for (const { metadata, status } of await list(kind, namespace)) {
      // No exporter runs here that could report its progress.
      const conditions = arrayAt(status, "conditions")
        .map(Object)
        .filter(({ reason }) => reason !== "AwaitingExporter");
      const obstacles = conditions.filter(({ type, status }) => /Reconciling|Stalled/.test(type) && status === "True");
      expect(obstacles, `${kind.kind} in ${namespace}`).toEqual([]);
      expect(status).toMatchObject({ observedGeneration: metadata.generation });
    }
}

async function reconcile(namespace: string, settings: Settings): Promise<void> {
  await submit(namespace, settings);
  await eventually(() => expectReconciled(namespace), timeoutMs);
}

/** Values that any two swarms differ in, whatever their past. Only whether the field is there is compared. */
const ownToEachSwarm = new Set([
  ...["uid", "clusterIP", "clusterIPs", "nodePort", "healthCheckNodePort"],
  ...["genesis", "genesis.json", "chainId"],
  // These are digests of texts that contain one of the above, or the namespace.
  ...[appliedAnnotation, templateOriginAnnotation, "validatorswarm.io/config"],
  // So is this one, which `expectCurrentDigests` therefore compares with its own swarm's configuration.
  startupAnnotation,
]);

/** Returns the part of an object that must not depend on the past. Each exception is something that has to persist. */
function withoutPast({ kind, metadata, status: _, ...body }: StoredObject): object {
  const { labels, annotations, ownerReferences } = metadata;
  // A certificate serves until it is due, whoever made its Secret first.
  if (kind === "Secret") return { labels, annotations };
  const own = { labels, annotations, ownerReferences };
  // A running pod's spec cannot change. The planner decides when the pod is replaced, and records that in annotations.
  if (kind === "Pod") return { ...own, annotations: { ...annotations, "validatorswarm.io/placing": undefined } };
  // These records are about the past: what was audited, planned and announced.
  if (/-(commands|explain|state)$/.test(metadata.name)) return own;
  // Kubernetes lets no template of a claim change. The claims themselves are compared.
  if (kind === "StatefulSet") return { ...own, spec: { ...Object(body["spec"]), volumeClaimTemplates: undefined } };
  return { ...own, ...body };
}

/** Every pod template has the digest of the configuration that its pods would read now, and not of an earlier one. */
function expectCurrentDigests(objects: readonly StoredObject[]): void {
  const workloads = objects.filter(({ kind }) => kind === "Deployment" || kind === "StatefulSet");
  expect(workloads).not.toEqual([]);
  for (const workload of workloads) {
    const { metadata, spec } = Object(workload["spec"]).template;
    const [{ name: program, args }] = spec.containers;
    const { configMap } = spec.volumes.find((volume: { name: string }) => volume.name === "config");
    const files = objects.find((each) => each.kind === "ConfigMap" && each.metadata.name === configMap.name);
    const config = JSON.parse(Object(files?.["data"])[basename(args.at(-1))]);
    const digest = startupDigest(program, program === "gateway" ? inFixedOrder(config) : config);
    expect(metadata.annotations[startupAnnotation], workload.metadata.name).toBe(digest);
  }
}

/** By kind and name. */
async function objectsIn(namespace: string): Promise<Record<string, unknown>> {
  const lists = await Promise.all(
    [...childKinds, secrets, certificates].map((kind) => list(kind, namespace, managedSelector)),
  );
  expectCurrentDigests(lists.flat());
  const titled = lists.flat().map((object) => [`${object.kind} ${object.metadata.name}`, withoutPast(object)]);
  const revive = (field: string, value: unknown): unknown => {
    if (ownToEachSwarm.has(field)) return "(its own)";
    return field.endsWith(".json") && value ? JSON.parse(String(value), revive) : value;
  };
  return JSON.parse(JSON.stringify(Object.fromEntries(titled)).replaceAll(namespace, "NAMESPACE"), revive);
}

async function expectSameObjects(changed: string, fresh: string): Promise<void> {
  const [found, wanted] = await Promise.all([objectsIn(changed), objectsIn(fresh)]);
  // No setting deletes a volume, and the lock is made when the first pod has to be replaced.
  const mayRemain = (title: string) => /^PersistentVolumeClaim |-disruption-lock$/.test(title) && !(title in wanted);
  expect(Object.fromEntries(Object.entries(found).filter(([title]) => !mayRemain(title)))).toEqual(wanted);
}

/** An archive cannot be removed, nor can the store of a zone that has a region. Their other settings can. */
function withStoresOf(first: Settings, drawn: Settings): Settings {
  if (!first.swarm["archive"]) return drawn;
  const { destination, zones } = Object(first.swarm["archive"]);
  const archive = { destination, zones, ...Object(drawn.swarm["archive"]) };
  return { ...drawn, swarm: { ...drawn.swarm, archive } };
}

async function expectNoTraceOf(first: Settings, drawn: Settings): Promise<void> {
  const second = withStoresOf(first, drawn);
  const changed = await createNamespace();
  const fresh = await createNamespace();
  await using operator = startModelledOperator(suite.api, [changed, fresh], permittingOrders);
  await Promise.all([reconcile(changed, first).then(() => reconcile(changed, second)), reconcile(fresh, second)]);
  await eventually(() => expectSameObjects(changed, fresh), timeoutMs);
  await eventually(async () => expect(await operator.writesOfReconcile(`${changed}/${name}`)).toEqual([]), timeoutMs);
  await expectSameObjects(changed, fresh);
}

const defaults: Settings = { swarm: {}, exporter: {}, agent: {} };

scenario("a swarm that loses every setting ends as one that never had any", async () => {
  const full = (await fc.sample(randomSettings(true), { numRuns: 1 }))[0]!;
  await expectNoTraceOf({ ...full, swarm: { ...full.swarm, tls: { issuerRef: { name: "bank" } } } }, defaults);
});

scenario("a running swarm that is exposed ends as one that always was", () =>
  expectNoTraceOf(defaults, { ...defaults, swarm: { exposure: { type: "LoadBalancer" } } }),
);

scenario("the objects after random specs A and then B equal those after B alone, and are then left alone", async () => {
  const numRuns = sized({ usual: 6, long: 100 });
  const settings = fc.noBias(randomSettings(false));
  await fc.assert(fc.property(settings, settings, expectNoTraceOf), { seed, numRuns, endOnFailure: true });
  return `${numRuns} pairs of specs`;
});

scenario("a load balancer keeps its class and takes all other changes, until a person deletes it", async () => {
  const namespace = await createNamespace();
  await using _ = startModelledOperator(suite.api, [namespace]);
  const exposed = (settings: object) => ({
    ...defaults,
    swarm: { gateway: { service: { type: "LoadBalancer", ...settings } } },
  });
  const service = async () =>
    (await list(services, namespace)).find(({ metadata }) => metadata.name === `${name}-gateway`);
  await reconcile(namespace, exposed({ loadBalancerClass: "example.org/old" }));
  const { uid } = (await service())!.metadata;

  for (const [loadBalancerClass, range] of [
    ["example.org/new", "192.0.2.0/24"],
    [undefined, "198.51.100.0/24"],
  ]) {
    await submit(namespace, exposed({ loadBalancerClass, loadBalancerSourceRanges: [range] }));
    await eventually(async () => {
      const spec = { loadBalancerClass: "example.org/old", loadBalancerSourceRanges: [range] };
      expect(await service()).toMatchObject({ metadata: { uid }, spec });
      expect(JSON.stringify(await list(validatorSwarms, namespace))).toContain(
        `kubectl delete service ${name}-gateway`,
      );
    }, timeoutMs);
  }
  await suite.kubectl(["delete", "service", "-n", namespace, `${name}-gateway`]);
  await eventually(async () => {
    expect((await service())?.["spec"]).toMatchObject({ loadBalancerSourceRanges: ["198.51.100.0/24"] });
    await expectReconciled(namespace);
  }, timeoutMs);
  expect((await service())?.["spec"]).not.toHaveProperty("loadBalancerClass");
});
