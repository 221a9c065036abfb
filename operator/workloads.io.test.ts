/**
 * What holds for every object of a swarm that has all components, over a real HTTP API. A service mesh puts its proxy
 * first in every pod.
 */
import { randomUUID } from "node:crypto";
import { afterAll, beforeAll, expect, test } from "vitest";
import type { JsonObject } from "../devnet/api-server/json.ts";
import { eventually } from "../testkit/wait.ts";
import { readSample } from "./api/testing/extensions.ts";
import { readQuickstartDocument } from "./api/testing/quickstart.ts";
import { createCertificates } from "./certificates/swarm-certificates.ts";
import { clusterPlatform } from "./cluster/platform.ts";
import { startOperator } from "./controller.ts";
import { systemClock } from "./kube/clock.ts";
import {
  childKinds,
  nettingAgents,
  pods,
  secrets,
  swarmCheckpoints,
  swarmExports,
  validatorSwarms,
} from "./kube/kinds.ts";
import { createMetrics } from "./kube/metrics.ts";
import { arrayAt, type Kind, type StoredObject, textAt } from "./kube/object-types-and-accessors.ts";
import { createFixture, type Fixture } from "./kube/testing/fixture.ts";
import { mainContainer, mainContainerName } from "./objects/containers.ts";
import {
  componentOf,
  containerOfComponent,
  defaultContainerAnnotation,
  revisionAnnotation,
  swarmOf,
} from "./objects/names.ts";
import { startModelKubelet } from "./testing/model-kubelet.ts";
import { createModelValidators, modelKey } from "./testing/model-validators.ts";

const namespace = "bank";
const name = "quickstart";
const timeoutMs = 20_000;
/** It has the name of another component's container. */
const proxy = { name: "exporter", image: "proxy:1", ports: [{ name: "rpc", containerPort: 1 }] };

const podTemplate = {
  labels: { tier: "settlement", "app.kubernetes.io/component": "mine" },
  annotations: { "sidecar.istio.io/inject": "true", [defaultContainerAnnotation]: "agent" },
  resources: { limits: { memory: "3Gi" } },
  nodeSelector: { pool: "settlement" },
  affinity: { podAntiAffinity: { preferredDuringSchedulingIgnoredDuringExecution: [] } },
  tolerations: [{ key: "pool", operator: "Exists" }],
  topologySpreadConstraints: [{ topologyKey: "rack" }],
  priorityClassName: "settlement",
  terminationGracePeriodSeconds: 77,
  imagePullPolicy: "Never",
  // The operator has a volume of this name too.
  volumes: [{ name: "tls", emptyDir: {} }],
  sidecars: [{ name: "agent", image: "agent:1", volumeMounts: [{ name: "tls", mountPath: "/tls" }] }],
};

function swarmWithEverything() {
  const { spec, ...document } = readQuickstartDocument();
  const withKey = (each: object, i = 9) => ({ ...each, key: `${i}a`.repeat(32) });
  const { institutions, delegate } = spec.genesis;
  const features = {
    image: "validator-swarm:1",
    genesis: { ...spec.genesis, institutions: institutions.map(withKey), delegate: delegate && withKey(delegate) },
    authority: { keySecretName: "key" },
    inheritedMetadata: {
      labels: { team: "payments", tier: "any", cost: "1", "app.kubernetes.io/instance": "mine" },
      annotations: { "example.org/owner": "bank", "sidecar.istio.io/inject": "false" },
    },
    podTemplate,
    exposure: { type: "NodePort" },
    rollout: { strategy: "BlueGreen" },
    gateway: {
      netting: {},
      podTemplate,
      groups: [{ name: "own" }],
      institutions: [{ bic: institutions[0].bic, group: "own" }],
    },
    archive: { destination: { pvc: {} }, podTemplate },
    checkpoints: { everyBlocks: 1_000, destination: { pvc: {} }, podTemplate },
  };
  return { ...document, spec: { ...spec, ...features } };
}

let fixture: Fixture;
let done: Promise<unknown>;
const stop = new AbortController();
/** Addresses at which the operator has looked for validators. */
const addresses = new Set<string>();

const resourceOf = ({ group, version, plural }: Kind) => `${group}/${version}/${plural}`;
const at = (kind: Kind, object = name) => ({ resource: resourceOf(kind), namespace, name: object });
const create = (kind: Kind, object: string, document: object) =>
  fixture.server.objects.create(at(kind, object), { ...document, metadata: { name: object, namespace } }, "kubectl");
const change = (spec: JsonObject) => fixture.server.objects.merge(at(validatorSwarms), { spec }, "kubectl");

const list = (kind: Kind) => fixture.server.objects.list(resourceOf(kind), namespace) as unknown as StoredObject[];
const allObjects = () => [...childKinds, secrets].flatMap(list);
const titleOf = ({ kind, metadata }: StoredObject) => `${kind} ${metadata.name}`;
const validatorPods = () => list(pods).filter((pod) => componentOf(pod) === "validator");

/** Pods, and the pod templates of workloads, each under the name of its object. */
const allPods = (): StoredObject[] =>
  allObjects().flatMap((object) => {
    const { template } = Object(object["spec"]);
    if (!template) return object.kind === pods.kind ? [object] : [];
    return [{ ...object, ...template, metadata: { ...template.metadata, name: object.metadata.name } }];
  });

beforeAll(async () => {
  fixture = await createFixture();
  fixture.server.admission(({ resource }, body) => {
    const { containers, restartPolicy } = Object(body["spec"]);
    if (resource === resourceOf(pods) && restartPolicy) containers.unshift(structuredClone(proxy));
    return undefined;
  });
  const { signal } = stop;
  const api = fixture.client("operator");
  const validators = createModelValidators((key) => operator.enqueue(key));
  const operator = startOperator({
    api,
    clock: systemClock,
    random: Math.random,
    scope: { kind: "namespaces", namespaces: [namespace] },
    metrics: createMetrics(),
    signal,
    identity: "operator-0",
    lease: { namespace, name: "operator" },
    uniqueId: randomUUID,
    platform: clusterPlatform("validator-swarm:1", "operators"),
    certificates: createCertificates({ api, clock: systemClock, signal, secret: { namespace: "own", name: "ca" } }),
    validators: {
      ...validators,
      follow(key, swarm) {
        for (const { address } of swarm.targets) addresses.add(address);
        validators.follow(key, swarm);
      },
    },
    keys: {
      operator: async () => ({ kind: "ok", key: modelKey }),
      institutions: async () => ({ kind: "ok", keys: new Map() }),
    },
  });
  done = Promise.all([operator.done, startModelKubelet(fixture.client("kubelet"), signal).done]);

  const hasComponents = (...wanted: readonly string[]) =>
    eventually(() => expect(allPods().map(componentOf)).toEqual(expect.arrayContaining([...wanted])), timeoutMs);
  const swarm = swarmWithEverything();
  create(validatorSwarms, name, swarm);
  create(swarmCheckpoints, "now", { apiVersion: swarm.apiVersion, kind: swarmCheckpoints.kind, spec: { swarm: name } });
  create(swarmExports, "books", readSample("SwarmExport", { podTemplate }));
  create(nettingAgents, "retail", readSample("NettingAgent", { podTemplate }));
  const conditions = () => arrayAt(list(validatorSwarms)[0]?.["status"], "conditions");
  const ready = expect.objectContaining({ type: "Ready", status: "True" });
  await eventually(() => expect(conditions()).toContainEqual(ready), timeoutMs);
  change({ image: "validator-swarm:2" });
  // Only a shard has a relayer, and it has no gateways.
  await hasComponents(...Object.keys(containerOfComponent).filter((component) => component !== "relayer"));
}, 3 * timeoutMs);

afterAll(async () => {
  stop.abort();
  await done;
  await fixture[Symbol.asyncDispose]();
});

test("every object has the inherited metadata from its creation on, and the operator's own labels", () => {
  const created = fixture.server.objects
    .history()
    .flatMap(({ type, entry }) => (type === "ADDED" ? [entry.object as unknown as StoredObject] : []))
    .filter(({ kind, metadata }) => metadata.namespace === namespace && !/Swarm|Netting|Lease|Event/.test(kind));
  expect(new Set(created.map(({ kind }) => kind))).toEqual(new Set([...childKinds, secrets].map(({ kind }) => kind)));
  const claims = created.flatMap(({ spec }) => arrayAt(spec, "volumeClaimTemplates") as StoredObject[]);
  expect(claims).toHaveLength(1);
  for (const object of [...created, ...claims, ...allPods()]) {
    const metadata = { labels: { team: "payments" }, annotations: { "example.org/owner": "bank" } };
    expect(object, titleOf(object)).toMatchObject({ metadata });
    expect(swarmOf(object), titleOf(object)).toBe(name);
  }
});

test("every pod has all that its template says", () => {
  const { nodeSelector, affinity, priorityClassName, terminationGracePeriodSeconds } = podTemplate;
  for (const pod of allPods()) {
    const annotations = { "sidecar.istio.io/inject": "true", [defaultContainerAnnotation]: mainContainerName(pod) };
    expect(pod.metadata, titleOf(pod)).toMatchObject({ labels: { tier: "settlement" }, annotations });
    expect(pod["spec"], titleOf(pod)).toMatchObject({
      nodeSelector,
      affinity,
      priorityClassName,
      terminationGracePeriodSeconds,
      tolerations: [{ key: "pool" }],
      topologySpreadConstraints: [{ topologyKey: "rack" }],
      initContainers: [{ name: "agent", restartPolicy: "Always", volumeMounts: [{ name: "sidecar-tls" }] }],
    });
    expect(mainContainer(pod), titleOf(pod)).toMatchObject({
      imagePullPolicy: "Never",
      resources: podTemplate.resources,
    });
  }
});

/** Kubernetes takes a missing request from the limit. */
function expectRequestsAndRestrictions(pod: StoredObject): void {
  for (const container of [mainContainer(pod), ...arrayAt(pod["spec"], "initContainers")]) {
    const { requests, limits } = Object(container).resources;
    expect(Object.keys({ ...limits, ...requests }).sort(), titleOf(pod)).toEqual(["cpu", "memory"]);
    expect(container).toMatchObject({ securityContext: { readOnlyRootFilesystem: true } });
  }
  expect(pod["spec"]).toMatchObject({ automountServiceAccountToken: false, securityContext: { runAsNonRoot: true } });
}

test("every container requests CPU and memory, and is restricted", () => {
  for (const pod of allPods()) expectRequestsAndRestrictions(pod);
});

test("every program that serves is restarted when it freezes", () => {
  for (const pod of allPods().filter((each) => componentOf(each) !== "checkpoint")) {
    const { livenessProbe, ports } = Object(mainContainer(pod));
    expect(livenessProbe?.httpGet.path, titleOf(pod)).toBe("/healthz");
    expect(ports, titleOf(pod)).toContainEqual(expect.objectContaining({ name: livenessProbe.httpGet.port }));
  }
});

test("no signal opens a debugger in any pod", () => {
  for (const pod of allPods())
    expect(arrayAt(mainContainer(pod), "command"), titleOf(pod)).toContain("--disable-sigusr1");
});

test("the status of a cluster warns that no auditor's key is set", () => {
  const warning = expect.objectContaining({ type: "AuditSealed", status: "False", reason: "NoAuditorKey" });
  expect(arrayAt(list(validatorSwarms)[0]!["status"], "conditions")).toContainEqual(warning);
});

test("the operator calls validators, not the proxies before them", () => {
  for (const pod of validatorPods()) expect(arrayAt(pod["spec"], "containers")).toMatchObject([proxy, {}]);
  expect([...addresses].filter(Boolean)).toEqual(["127.0.0.1:7101"]);
});

test(
  "a change of the inherited metadata reaches every object, and replaces no validator",
  async () => {
    const uids = () => validatorPods().map(({ metadata }) => metadata.uid);
    const before = uids();
    const revisions = () => new Set(validatorPods().map(({ metadata }) => metadata.annotations?.[revisionAnnotation]));
    const revisionsBefore = revisions();
    const allHave = (wanted: readonly (string | undefined)[]) =>
      eventually(() => {
        for (const object of [...allObjects(), ...allPods()]) {
          const { labels = {}, annotations = {} } = object.metadata;
          expect([labels["team"], labels["cost"], annotations["example.org/owner"]], titleOf(object)).toEqual(wanted);
        }
      }, timeoutMs);
    const [first] = validatorPods();
    fixture.server.objects.merge(at(pods, first?.metadata.name), { metadata: { labels: { theirs: "1" } } }, "another");

    change({ inheritedMetadata: { labels: { team: "treasury", cost: null } } });
    await allHave(["treasury", undefined, "bank"]);
    change({ inheritedMetadata: null });
    await allHave([undefined, undefined, undefined]);
    expect(JSON.stringify(allObjects().map(({ metadata }) => metadata.annotations))).not.toContain("inherited");
    for (const pod of allPods()) expect(pod.metadata.labels, titleOf(pod)).toMatchObject({ tier: "settlement" });
    expect(validatorPods()[0]?.metadata.labels).toMatchObject({ theirs: "1" });
    expect(uids()).toEqual(expect.arrayContaining(before));
    expect(revisions()).toEqual(revisionsBefore);
  },
  2 * timeoutMs,
);

test(
  "what is removed from a template goes from its workloads, which keep their requests",
  async () => {
    change({ gateway: { podTemplate: { priorityClassName: null } }, archive: { podTemplate: null } });
    const changed = () => allPods().filter((pod) => /gateway|archiver/.test(componentOf(pod) ?? ""));
    await eventually(() => {
      for (const pod of changed()) expect(pod["spec"], titleOf(pod)).not.toHaveProperty("priorityClassName");
    }, timeoutMs);
    for (const pod of changed()) expectRequestsAndRestrictions(pod);
  },
  timeoutMs,
);

test(
  "a checkpoint's run ends with its own container, although the proxy keeps the pod running",
  async () => {
    const run = list(pods).find((pod) => componentOf(pod) === "checkpoint")!;
    const terminated = { exitCode: 1, message: "the disk is full", finishedAt: new Date().toISOString() };
    const containerStatuses = [
      { name: proxy.name, state: { running: {} } },
      { name: "checkpoint", state: { terminated } },
    ];
    expect(textAt(run["status"], "phase")).toBe("Running");
    fixture.server.objects.merge(at(pods, run.metadata.name), { status: { containerStatuses } }, "kubelet");
    await eventually(() => expect(JSON.stringify(list(swarmCheckpoints))).toContain("the disk is full"), timeoutMs);
  },
  timeoutMs,
);
