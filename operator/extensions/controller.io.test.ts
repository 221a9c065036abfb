/** Exports and netting agents beside a model of a swarm, over a real HTTP API. */
import { randomUUID } from "node:crypto";
import { afterAll, afterEach, beforeAll, expect, test } from "vitest";
import type { JsonObject } from "../../devnet/api-server/json.ts";
import { eventually } from "../../testkit/wait.ts";
import { swarmExportApi } from "../api/swarm-export.ts";
import { readSample } from "../api/testing/extensions.ts";
import { readQuickstartDocument } from "../api/testing/quickstart.ts";
import { clusterPlatform } from "../cluster/platform.ts";
import { startOperator } from "../controller.ts";
import { systemClock } from "../kube/clock.ts";
import {
  configMaps,
  deployments,
  extensionKinds,
  nettingAgents,
  persistentVolumeClaims,
  services,
  swarmExports,
  validatorSwarms,
} from "../kube/kinds.ts";
import { createMetrics } from "../kube/metrics.ts";
import { arrayAt, type Kind, textAt } from "../kube/object-types-and-accessors.ts";
import { createFixture, type Fixture } from "../kube/testing/fixture.ts";
import { authoritySecret } from "../objects/names.ts";
import { startModelKubelet } from "../testing/model-kubelet.ts";
import { createModelValidators, modelKey } from "../testing/model-validators.ts";

const maxExports = swarmExportApi.maxPerSwarm;
const namespace = "bank";
const agentName = "quickstart-netting-retail";
const metrics = createMetrics();
const validators = createModelValidators((id) => operator.enqueue(id));
let fixture: Fixture;
let operator: ReturnType<typeof runOperator>;

function runOperator(extensionsImage: string) {
  const stop = new AbortController();
  const { enqueue, done } = startOperator({
    api: fixture.client("operator"),
    clock: systemClock,
    random: Math.random,
    scope: { kind: "namespaces", namespaces: [namespace] },
    metrics,
    signal: stop.signal,
    identity: randomUUID(),
    lease: { namespace, name: "operator" },
    uniqueId: randomUUID,
    platform: { ...clusterPlatform("validator-swarm:1", "operators", extensionsImage), tlsSecret: () => undefined },
    validators,
    keys: {
      operator: async () => ({ kind: "ok", key: modelKey }),
      institutions: async () => ({ kind: "ok", keys: new Map() }),
    },
  });
  function close() {
    stop.abort();
    return done;
  }
  return { enqueue, close };
}

const resourceOf = ({ group, version, plural }: Kind) => `${group}/${version}/${plural}`;
const at = (kind: Kind, name: string) => ({ resource: resourceOf(kind), namespace, name });
const read = (kind: Kind, name: string) => Object(fixture.server.objects.get(at(kind, name)).body);
const exists = (kind: Kind, name: string) => read(kind, name).kind === kind.kind;
const remove = (kind: Kind, name: string) => fixture.server.objects.remove(at(kind, name));
const change = (kind: Kind, name: string, spec: JsonObject) =>
  fixture.server.objects.merge(at(kind, name), { spec }, "kubectl");
const create = (kind: Kind, name: string, document: object) =>
  fixture.server.objects.create(at(kind, name), { ...document, metadata: { name, namespace } }, "kubectl");
const createExport = (name: string, spec = {}) => create(swarmExports, name, readSample("SwarmExport", spec));
const createAgent = (name: string, spec = {}) => create(nettingAgents, name, readSample("NettingAgent", spec));

/** This server has no garbage collector. */
function collectGarbage(): void {
  for (const kind of [deployments, services, configMaps, persistentVolumeClaims])
    for (const object of fixture.server.objects.list(resourceOf(kind), namespace)) {
      const [owner] = arrayAt(object["metadata"], "ownerReferences");
      const ownerKind = extensionKinds.find((each) => each.kind === textAt(owner, "kind"));
      if (ownerKind && read(ownerKind, textAt(owner, "name")).metadata?.uid !== textAt(owner, "uid"))
        remove(kind, textAt(object["metadata"], "name"));
    }
}

/** Waits for the reason, and returns the message with the conditions that are true. */
async function reaches(kind: Kind, name: string, reason: string, meanwhile = collectGarbage) {
  return eventually(() => {
    meanwhile();
    const { metadata, status } = read(kind, name);
    const conditions = arrayAt(status, "conditions");
    const reconciling = conditions.find((each) => textAt(each, "type") === "Reconciling");
    expect(reconciling).toMatchObject({ reason, observedGeneration: metadata.generation });
    const holding = conditions.filter((each) => textAt(each, "status") === "True");
    return { holds: holding.map((each) => textAt(each, "type")).join(), message: textAt(reconciling, "message") };
  });
}

beforeAll(async () => {
  fixture = await createFixture();
  operator = runOperator("extensions:1");
  startModelKubelet(fixture.client("kubelet"), fixture.stop.signal);
  const swarm = readQuickstartDocument();
  const { genesis } = swarm.spec;
  for (const [index, holder] of [genesis.delegate, ...genesis.institutions].entries())
    holder.key = `${index}`.repeat(64);
  delete swarm.spec.archive;
  swarm.spec.authority = { keySecretName: "signing" };
  create(validatorSwarms, "quickstart", swarm);
  await eventually(() => expect(read(validatorSwarms, "quickstart").status.chainId).toMatch(/./));
});

afterEach(() => {
  for (const kind of extensionKinds)
    for (const { metadata } of fixture.server.objects.list(resourceOf(kind), namespace))
      remove(kind, textAt(metadata, "name"));
});

afterAll(async () => {
  await operator.close();
  await fixture[Symbol.asyncDispose]();
});

test("an agent keeps its first image through an upgrade of the operator, until its spec names another", async () => {
  const imageOf = (name: string) => read(deployments, name).spec.template.spec.containers[0].image;
  createAgent("retail");
  expect(await reaches(nettingAgents, "retail", "Running")).toMatchObject({ holds: "Ready" });
  const before = read(deployments, agentName);
  await operator.close();
  operator = runOperator("extensions:2");
  createAgent("wholesale", { group: "wholesale" });
  await reaches(nettingAgents, "wholesale", "Running");
  expect(read(deployments, agentName)).toEqual(before);
  expect([agentName, "quickstart-netting-wholesale"].map(imageOf)).toEqual(["extensions:1", "extensions:2"]);
  for (const image of ["extensions:3", null]) {
    change(nettingAgents, "retail", { image });
    await reaches(nettingAgents, "retail", "Running");
    expect(imageOf(agentName)).toBe("extensions:3");
  }
  expect((await metrics.scrape()).text).toContain('operator_netting_agent{swarm="bank/quickstart",group="retail"} 1');
});

test("an agent does not keep an image that never started", async () => {
  createAgent("retail");
  await reaches(nettingAgents, "retail", "Running");
  const { image } = read(nettingAgents, "retail").status;
  change(nettingAgents, "retail", { image: "extensions:missing" });
  await reaches(nettingAgents, "retail", "PodNotReady");
  change(nettingAgents, "retail", { image: null });
  await reaches(nettingAgents, "retail", "Running");
  expect(read(deployments, agentName).spec.template.spec.containers[0].image).toBe(image);
});

test("a group's second agent waits for the first to go, and continues with its volume", async () => {
  createAgent("second");
  await reaches(nettingAgents, "second", "Running");
  const volume = read(persistentVolumeClaims, agentName).metadata;
  expect(volume.ownerReferences).toBeUndefined();
  // It sorts before the one that runs.
  createAgent("first", { storage: { retainPolicy: "Delete" } });
  expect(await reaches(nettingAgents, "first", "Duplicate")).toEqual({
    holds: "Stalled",
    message: "NettingAgent second already serves group retail in swarm quickstart. Delete one of the two.",
  });
  remove(nettingAgents, "second");
  await reaches(nettingAgents, "first", "AwaitingPredecessor", () => {});
  await reaches(nettingAgents, "first", "Running");
  expect(read(persistentVolumeClaims, agentName).metadata).toMatchObject({
    uid: volume.uid,
    ownerReferences: [{ name: "first" }],
  });
  const bound = { status: { capacity: { storage: "50Gi" } } };
  fixture.server.objects.merge(at(persistentVolumeClaims, agentName), bound, "kubelet");
  change(nettingAgents, "first", { storage: { size: "60Gi", retainPolicy: "Retain" } });
  await eventually(() => expect(read(persistentVolumeClaims, agentName).spec.resources.requests.storage).toBe("60Gi"));
  expect(read(persistentVolumeClaims, agentName).metadata.ownerReferences ?? []).toEqual([]);
});

test("a flood of exports gets a bounded number of pods and series, and each of them a status", async () => {
  const names = Array.from({ length: 40 }, (_, index) => `e${10 + index}`);
  for (const name of names) createExport(name);
  for (const name of names.slice(maxExports))
    expect(await reaches(swarmExports, name, "TooMany")).toMatchObject({ holds: "Stalled" });
  const running = () => names.filter((name) => exists(deployments, `quickstart-export-${name}`));
  await eventually(() => expect(running()).toEqual(names.slice(0, maxExports)));
  expect((await metrics.scrape()).text.match(/^operator_export_state/gm)).toHaveLength(maxExports);
  remove(swarmExports, names[0]!);
  // The model runs no exporter that could answer.
  expect(await reaches(swarmExports, names[maxExports]!, "AwaitingExporter")).toEqual({
    holds: "Reconciling",
    message: expect.stringContaining("Swarm quickstart has no archive"),
  });
});

test.each([
  { keySecret: "quickstart-gateway-tls" },
  { keySecret: "quickstart-archive-eu-zone-tls" },
  { keySecret: "quickstart-institutions" },
  { keySecret: "signing" },
  { keySecret: authoritySecret },
  { provingKeysClaim: "quickstart-eu-west-0-g1" },
])("gets no pod with a swarm's %j", async (spec) => {
  createAgent("retail", spec);
  expect(await reaches(nettingAgents, "retail", "ReferenceForbidden")).toMatchObject({ holds: "Stalled" });
  expect(exists(deployments, agentName)).toBe(false);
});

test("an export that is changed to the swarm's certificate loses its pod", async () => {
  createExport("books");
  await reaches(swarmExports, "books", "AwaitingExporter");
  change(swarmExports, "books", { credentialsSecret: "quickstart-gateway-tls" });
  await reaches(swarmExports, "books", "ReferenceForbidden");
  expect(exists(deployments, "quickstart-export-books")).toBe(false);
});

test("another's volume of the same name is neither taken over nor mounted", async () => {
  const name = "quickstart-netting-taken";
  create(persistentVolumeClaims, name, { apiVersion: "v1", kind: "PersistentVolumeClaim", spec: {} });
  createAgent("taken", { group: "taken", storage: { retainPolicy: "Delete" } });
  const { message } = await reaches(nettingAgents, "taken", "NameTaken");
  expect(message).toContain(`PersistentVolumeClaim ${name} already exists`);
  expect(read(persistentVolumeClaims, name).metadata.ownerReferences).toBeUndefined();
  expect(exists(deployments, name)).toBe(false);
});

test("an agent follows its swarm when that is paused, hibernates and is deleted", async () => {
  createAgent("retail");
  await reaches(nettingAgents, "retail", "Running");
  change(validatorSwarms, "quickstart", { paused: true });
  await eventually(() => expect(JSON.stringify(read(validatorSwarms, "quickstart").status)).toContain("Paused"));
  const before = read(deployments, agentName);
  change(nettingAgents, "retail", { cycleSeconds: 3 });
  expect(await reaches(nettingAgents, "retail", "SwarmPaused")).toMatchObject({ holds: "Reconciling" });
  expect(read(deployments, agentName)).toEqual(before);

  change(validatorSwarms, "quickstart", { paused: false, hibernate: true });
  expect(await reaches(nettingAgents, "retail", "Hibernating")).toMatchObject({ holds: "" });
  expect(read(deployments, agentName).spec.replicas).toBe(0);

  remove(validatorSwarms, "quickstart");
  await reaches(nettingAgents, "retail", "SwarmMissing");
  expect([deployments, services, configMaps].filter((kind) => exists(kind, agentName))).toEqual([]);
  expect(exists(persistentVolumeClaims, agentName)).toBe(true);
  expect(read(nettingAgents, "retail").metadata.finalizers).toBeUndefined();
  await eventually(() => expect(exists(validatorSwarms, "quickstart")).toBe(false));
});
