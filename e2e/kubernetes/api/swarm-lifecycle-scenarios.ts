/** A swarm's life on a real API server. Each scenario but the last leaves four seats and one operator. */

import { renameSync } from "node:fs";
import { beforeAll, expect, test } from "vitest";
import {
  childKinds,
  configMaps,
  deployments,
  persistentVolumeClaims,
  pods,
  secrets,
  services,
  statefulSets,
  swarmCheckpoints,
} from "../../../operator/kube/kinds.ts";
import { arrayAt, type Kind, numberAt, textAt } from "../../../operator/kube/object-types-and-accessors.ts";
import { mainContainer, mainContainerStatus } from "../../../operator/objects/containers.ts";
import {
  componentOf,
  gatewayName,
  generationLabel,
  genesisName,
  greenGatewayName,
  managedSelector,
  operatorKeySecret,
  seatLabel,
  writerName,
} from "../../../operator/objects/names.ts";
import type { PlaneForDevnet } from "../../../testkit/control-plane/devnet-node.ts";
import { scenario, useCleanup } from "../../../testkit/scenario.ts";
import { reservePorts } from "../../../testkit/swarm/ports.ts";
import { inStage } from "../../../testkit/swarm/status.ts";
import { eventually } from "../../../testkit/wait.ts";
import { pollUntil, type Suite } from "../api-clients-fixture.ts";
import { isReconciled } from "../swarm-watcher.ts";
import { defineExtensionScenarios } from "./extensions.ts";
import { applyQuickstart, type OperatedSwarm } from "./operated-swarm.ts";
import { findUnusedPermissions, listOperatorRequests } from "./operator-rbac.ts";

const name = "quickstart";
const resource = `vsw/${name}`;
/** Enough time for many reconciliations, each of which reads everything again. */
const idleMs = 20_000;
/** Covers the wait for the next scheduled checkpoint, plus one run. */
const checkpointTimeoutMs = 180_000;

let swarm: OperatedSwarm;

const patchSpec = (spec: object) => swarm.kubectl("patch", resource, "--type=merge", "-p", JSON.stringify({ spec }));
const namesOf = async (kind: Kind, component?: "validator") =>
  (await swarm.objects.list(kind, component)).map(({ metadata }) => metadata.name);

/** Waits until this many seats vote, and nothing is left of other identities. */
async function expectSeats(seats: number): Promise<void> {
  await swarm.watcher.waitFor(`${seats} seats vote`, 115_000, isReconciled(seats));
  await swarm.kubectl("wait", "--for=condition=Ready", resource, "--timeout=115s");
  for (const kind of [pods, persistentVolumeClaims])
    await eventually(async () => expect(await namesOf(kind, "validator")).toHaveLength(seats));
}

/** The validators' process ids, which change at every restart. */
async function processes(): Promise<readonly string[]> {
  const found = await swarm.objects.list(pods, "validator");
  const ids = found.map((pod) => textAt(mainContainerStatus(pod), "containerID"));
  expect(ids).not.toContain("");
  return ids;
}

async function expectSeatServices(count: number): Promise<void> {
  const list = async () => (await swarm.objects.list(services)).filter(({ metadata }) => metadata.labels?.[seatLabel]);
  await eventually(async () => expect(await list()).toHaveLength(count), 30_000);
}

export function defineLifecycleScenarios(suite: Suite<PlaneForDevnet>, directory: string): void {
  const defer = useCleanup();
  beforeAll(async () => {
    swarm = await applyQuickstart(suite, directory, defer);
    await expectSeats(4);
  });

  scenario("kubectl get, swarm status and swarm explain show the applied quickstart", async () => {
    expect(await swarm.kubectl("get", "vsw")).toMatch(/^quickstart +True +Reconciled +sources +Idle +4 +4 +15 /m);
    expect(await swarm.cli("status", name)).toContain("eu-west");
    expect(await swarm.cli("explain", name)).toMatch(/\w/);
  });
  scenario("kubectl scale to 7 while the operator is killed, and back while two operators lead", testScaling);
  scenario("a disk is lost, another identity takes the seat and its port on the nodes", testDiskLoss);
  scenario("validators get more memory while they run", testResize);
  scenario("gateways move to another port, and have no volumes", () => testGateways(defer));
  scenario("an idle operator writes only its lease, even with a non-canonical spec", () => testIdleOperator(suite));
  scenario("scheduled checkpoints: read over mutual TLS, restored, the oldest deleted", testCheckpoints);
  scenario("inherited labels reach every object and go again, and no validator restarts", testInheritedMetadata);
  scenario("a restricted namespace with a quota on requests admits every pod", () => testQuota(suite));
  scenario("the netting writer comes and goes with its setting", testWriter);
  scenario("a new release gets a green gateway, which is removed when the spec is reverted", testGreenGateway);
  defineExtensionScenarios(suite, () => swarm);
  scenario("an operator upgrade restarts no validator", testOperatorUpgrade);

  scenario("kubectl delete keeps the volumes; nothing was refused, nothing secret was logged", async () => {
    await swarm.kubectl("delete", resource, "--timeout=115s");
    expect(await namesOf(pods, "validator")).toEqual([]);
    expect(await namesOf(persistentVolumeClaims, "validator")).toHaveLength(4);
    expect(await namesOf(configMaps)).toContain(genesisName(name));

    expect(await swarm.leader().kill("SIGTERM")).toBe(0);
    const seed = (await swarm.objects.read(secrets, operatorKeySecret(name), "key")).trim();
    expect(seed).toMatch(/^[0-9a-f]{64}$/);
    const lines = swarm.operators.flatMap((each) => each.lines()).map((line) => JSON.stringify(line));
    expect(lines.filter((line) => line.includes(seed) || /forbidden/i.test(line))).toEqual([]);
    const refused = listOperatorRequests(suite).filter(({ code }) => code === 401 || code === 403);
    // A quota has refused a netting agent's volume.
    expect(refused.filter(({ verb, resource }) => `${verb} ${resource}` !== "create persistentvolumeclaims")).toEqual(
      [],
    );
  });

  test("the operator has used every permission", ({ task, skip }) => {
    const isPartial = task.suite!.tasks.some(({ mode }) => mode === "skip");
    skip(isPartial, "it takes all scenarios of -t lifecycle");
    expect(findUnusedPermissions(suite)).toEqual([]);
  });
}

async function testScaling(): Promise<void> {
  const next = swarm.startOperator();
  await pollUntil("the second waits", 30_000, () => next.port() > 0);
  const before = await processes();
  const { epoch: firstEpoch = 0 } = swarm.watcher.status()!;
  await swarm.kubectl("scale", resource, "--replicas=7");
  await swarm.watcher.waitFor("the set has begun to change", 120_000, ({ epoch = 0 }) => epoch > firstEpoch);
  await swarm.leader().kill("SIGKILL");
  await pollUntil("the second leads", 60_000, next.isLeader);
  await expectSeats(7);

  const other = swarm.startOperator({ lease: "of-another-chart" });
  await pollUntil("both lead, each by a Lease of its own", 30_000, other.isLeader);
  await swarm.kubectl("scale", resource, "--replicas=4");
  await expectSeats(4);
  expect(await processes()).toEqual(before);
  expect(swarm.operators.filter((each) => each.isLeader())).toEqual([next, other]);
  await other.kill("SIGTERM");
}

async function testDiskLoss(): Promise<void> {
  const seat = `${name}-eu-west-0`;
  const service = async () => (await swarm.objects.get(services, seat))["spec"];
  await patchSpec({ exposure: { type: "NodePort" } });
  await expectSeatServices(4);
  const nodePort = numberAt(arrayAt(await service(), "ports")[0], "nodePort");
  expect(nodePort).toBeGreaterThan(0);

  const volume = swarm.volumeOf(await swarm.objects.get(persistentVolumeClaims, `${seat}-g1`));
  renameSync(volume, `${volume}-lost`);
  await swarm.watcher.waitFor("another holds the seat", 110_000, ({ seats }) =>
    seats.some(({ identity, role }) => identity === `${seat}-g2` && role === "validator"),
  );
  await expectSeats(4);
  await eventually(async () => expect(await service()).toHaveProperty(["selector", generationLabel], "2"), 30_000);
  expect(await service()).toHaveProperty("ports.0.nodePort", nodePort);
  await patchSpec({ exposure: { type: "ClusterIP" } });
  await expectSeatServices(0);
}

async function testResize(): Promise<void> {
  const before = await processes();
  await patchSpec({ podTemplate: { resources: { requests: { memory: "96Mi" } } } });
  await eventually(async () => {
    for (const pod of await swarm.objects.list(pods, "validator"))
      expect(mainContainer(pod)).toHaveProperty("resources.requests.memory", "96Mi");
  });
  expect(await processes()).toEqual(before);
}

async function testGateways(defer: (cleanup: () => unknown) => void): Promise<void> {
  const { base: port, release } = await reservePorts();
  defer(release);
  await patchSpec({ gateway: { port, replicas: 2 } });
  await eventually(async () => {
    const set = await swarm.objects.get(deployments, gatewayName(name));
    expect(mainContainer(Object(set["spec"]).template)).toHaveProperty("ports.0.containerPort", port);
    const observedGeneration = set.metadata.generation;
    expect(set["status"]).toMatchObject({ observedGeneration, updatedReplicas: 2, availableReplicas: 2 });
  }, 115_000);
  expect(await swarm.objects.list(persistentVolumeClaims, "gateway")).toEqual([]);
}

async function testWriter(): Promise<void> {
  for (const [netting, expected] of [
    [{}, [writerName(name)]],
    [null, []],
  ]) {
    await patchSpec({ gateway: { netting } });
    await eventually(async () => expect(await namesOf(statefulSets)).toEqual(expected), 30_000);
  }
  await expectSeats(4);
}

/** A spec that the server normalizes: it drops empty fields and canonicalizes quantities. */
const nonCanonicalGateway = {
  service: { annotations: { "example.org/a": "" } },
  podTemplate: {
    resources: { requests: { cpu: "1000m", memory: "1024Mi" }, limits: {} },
    affinity: { nodeAffinity: {}, podAntiAffinity: { requiredDuringSchedulingIgnoredDuringExecution: [] } },
    tolerations: [{ key: "a", value: "" }, { operator: "Exists" }],
    topologySpreadConstraints: [{ topologyKey: "kubernetes.io/hostname", labelSelector: { matchLabels: {} } }],
  },
};

async function testIdleOperator(suite: Suite<PlaneForDevnet>): Promise<void> {
  const exposure = { type: "NodePort", annotations: { "example.org/a": "" } };
  await patchSpec({ gateway: nonCanonicalGateway, exposure });
  await expectSeatServices(4);
  const reads = ["get", "list", "watch"];
  let last = { count: 0, at: performance.now() };
  await eventually(() => {
    const writes = listOperatorRequests(suite).filter((one) => !reads.includes(one.verb) && one.resource !== "leases");
    if (writes.length > last.count) last = { count: writes.length, at: performance.now() };
    expect(performance.now() - last.at, `ms since it wrote ${writes.at(-1)?.resource}`).toBeGreaterThan(idleMs);
  }, 110_000);
  await patchSpec({ exposure: { type: "ClusterIP" } });
}

async function testInheritedMetadata(): Promise<void> {
  const before = await processes();
  for (const team of ["payments", "treasury", null]) {
    await patchSpec({ inheritedMetadata: { labels: { team } } });
    const kinds = [...childKinds, secrets, swarmCheckpoints].map(({ plural }) => plural).join();
    const others = `${managedSelector},${team === null ? "team" : `team!=${team}`}`;
    await eventually(
      async () => expect(await swarm.kubectl("get", kinds, "-l", others, "-o", "name")).toBe(""),
      115_000,
    );
  }
  await expectSeats(4);
  expect(await processes()).toEqual(before);
}

async function testQuota({ plane, kubectl }: Suite<PlaneForDevnet>): Promise<void> {
  const inQuota = (...args: readonly string[]) => kubectl(["-n", "quota", ...args]);
  await kubectl(["create", "namespace", "quota"]);
  await kubectl(["label", "namespace", "quota", "pod-security.kubernetes.io/enforce=restricted"]);
  await inQuota("wait", "--for=create", "serviceaccount/default", "--timeout=60s");
  await inQuota("create", "quota", "ample", "--hard=requests.cpu=100,requests.memory=100Gi");
  // The controller that counts usage does not run here.
  const hard = { "requests.cpu": "100", "requests.memory": "100Gi" };
  const status = { hard, used: { "requests.cpu": "0", "requests.memory": "0" } };
  await inQuota("patch", "quota/ample", "--subresource=status", "--type=merge", "-p", JSON.stringify({ status }));
  async function refusalOf(spec: unknown): Promise<string> {
    const pod = JSON.stringify({ apiVersion: "v1", kind: "Pod", metadata: { name: "tried" }, spec });
    return (await plane.kubectl(["-n", "quota", "create", "--dry-run=server", "-f", "-"], pod)).stderr;
  }
  const found = await swarm.objects.list(pods);
  expect(found.map(componentOf)).toEqual(expect.arrayContaining(["validator", "gateway"]));
  const withoutRequests = {
    ...Object(found[0]?.["spec"]),
    containers: [{ ...mainContainer(found[0]!), resources: {} }],
  };
  await eventually(async () => expect(await refusalOf(withoutRequests)).toContain("failed quota: ample"));
  for (const { metadata, spec } of found) expect(await refusalOf(spec), metadata.name).toBe("");
}

async function testCheckpoints(): Promise<void> {
  await patchSpec({ checkpoints: { schedule: "* * * * *", retention: 1, destination: { pvc: { size: "1Gi" } } } });
  const verified = expect.objectContaining({ type: "Verified", status: "True" });
  /** Scheduled checkpoints sort by age. */
  async function verifiedOldest(): Promise<string> {
    const [oldest] = await swarm.objects.list(swarmCheckpoints);
    expect(arrayAt(oldest?.["status"], "conditions")).toContainEqual(verified);
    return oldest!.metadata.name;
  }
  const first = await eventually(verifiedOldest, checkpointTimeoutMs);
  await eventually(async () => expect(await verifiedOldest()).not.toBe(first), checkpointTimeoutMs);
  expect(await namesOf(swarmCheckpoints)).not.toContain(first);
  await patchSpec({ checkpoints: null });
}

async function testGreenGateway(): Promise<void> {
  await patchSpec({
    rollout: { strategy: "BlueGreen", shadow: { minPayments: 10_000 } },
    image: swarm.nextImage.replace("@", ":green@"),
  });
  await swarm.watcher.waitFor("every green has started", 240_000, inStage("Shadowing"));
  await eventually(async () => expect(await namesOf(deployments)).toContain(greenGatewayName(name)));
  await patchSpec({ image: null });
  await eventually(async () => expect(await namesOf(deployments)).not.toContain(greenGatewayName(name)));
  await expectSeats(4);
}

async function testOperatorUpgrade(): Promise<void> {
  const before = await processes();
  expect(await swarm.leader().kill("SIGTERM")).toBe(0);
  const next = swarm.startOperator({ image: swarm.nextImage });
  await pollUntil("the next leads", 30_000, next.isLeader);
  // Ready for a new generation shows that the next operator has reconciled.
  await patchSpec({ gateway: { replicas: 1, service: { annotations: { "example.org/b": "" } } } });
  await expectSeats(4);
  expect(await processes()).toEqual(before);
  const probe = (path: string) => fetch(`http://127.0.0.1:${next.port()}/${path}`);
  expect(await (await probe("metrics")).text()).toMatch(/^operator_leader\{.*\} 1$/m);
  for (const path of ["healthz", "readyz"]) expect((await probe(path)).status, path).toBe(200);
}
