/**
 * Takes the quickstart from its manifest to a running swarm and deletes it again: with the operator's process and RBAC
 * permissions, a real API server, real validators behind fake pods, and kubectl as the client.
 */
import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { mkdtempSync, readFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, beforeEach, describe } from "vitest";
import { stringify } from "yaml";
import { runProcess } from "../../../lib/testing/run-process.ts";
import {
  persistentVolumeClaims,
  pods,
  services,
  swarmCheckpoints,
  validatorSwarms,
} from "../../../operator/kube/kinds.ts";
import {
  arrayAt,
  isRecord,
  type JsonRecord,
  type Kind,
  numberAt,
  pathOf,
  textAt,
} from "../../../operator/kube/object-types-and-accessors.ts";
import {
  gatewayName,
  generationLabel,
  genesisName,
  greenGatewayName,
  operatorKeySecret,
  seatLabel,
} from "../../../operator/objects/names.ts";
import type { ControlPlane } from "../../../testkit/control-plane/control-plane.ts";
import { scenario, useCleanup, useFailureCheck } from "../../../testkit/scenario.ts";
import { bodyOf, installCrds, pollUntil, type Suite } from "./api-clients-fixture.ts";
import { createAddressAllocator, type FakeKubelet, startFakeKubelet } from "./fake-kubelet.ts";
import { createValidatorRunner, type ValidatorRunner } from "./fake-pod-validator-processes.ts";
import { type OperatorProcess, startOperatorProcess, writeAccountKubeconfig } from "./operator-process.ts";
import {
  account,
  accountNamespace,
  assertLeastPrivilege,
  listOperatorRequests,
  testNamespacedOperator,
} from "./operator-rbac.ts";
import { loadQuickstartManifest } from "./quickstart-manifest.ts";

const root = join(import.meta.dirname, "../../..");
const namespace = "bank";
const swarm = "quickstart";
/** kubectl's own requests may take two minutes. */
const waitSeconds = 115;
/** Enough time for many reconciliations, each of which reads everything again. */
const idleMs = 20_000;
const isWrite = (verb: string) => !["get", "list", "watch"].includes(verb);
/** Covers the wait for the next scheduled checkpoint, plus one run. */
const checkpointTimeoutMs = 180_000;

let kubelet: FakeKubelet;
/** The operator that holds the lease. */
let leader: OperatorProcess;

interface Environment {
  readonly suite: Suite<ControlPlane>;
  readonly runner: ValidatorRunner;
  readonly kubectl: (args: readonly string[], input?: string) => Promise<string>;
  readonly start: (name: string, options?: { readonly image?: string; readonly lease?: string }) => OperatorProcess;
}

export function defineReconcileScenarios(suite: Suite<ControlPlane>): void {
  scenario("a namespace-scoped operator needs no permissions in other namespaces", () => testNamespacedOperator(suite));
  describe("quickstart", () => defineQuickstartSteps(suite));
}

function defineQuickstartSteps(suite: Suite<ControlPlane>): void {
  const stop = new AbortController();
  const directory = mkdtempSync(join(tmpdir(), "swarm-pods-"));
  const addressOf = createAddressAllocator();
  const api = suite.client("kubelet");
  const runner = createValidatorRunner({ api, directory, addressOf });
  const kubectl = (args: readonly string[], input?: string) => suite.kubectl(["-n", namespace, ...args], input);
  let kubeconfig: string;
  const operators: OperatorProcess[] = [];
  const start: Environment["start"] = (name, { image = "validator-swarm:e2e", lease = account } = {}) => {
    const args = ["--image", image, "--lease-namespace", accountNamespace, "--lease-name", lease];
    const started = startOperatorProcess(suite, name, kubeconfig, args);
    operators.push(started);
    return started;
  };
  const defer = useCleanup();
  const hasFailed = useFailureCheck();
  beforeAll(async () => {
    defer(() => runner.close());
    await suite.kubectl(["create", "namespace", namespace]);
    // The server admits no pod before this account exists.
    await kubectl(["wait", "--for=create", "serviceaccount/default", "--timeout=60s"]);
    await installCrds(suite);
    await suite.kubectl(["apply", "-f", join(root, "manifests/operator/cluster.yaml")]);
    kubeconfig = await writeAccountKubeconfig(suite, accountNamespace, account);
    const regions = arrayAt(loadQuickstartManifest()["spec"], "regions").map((each) => textAt(each, "name"));
    kubelet = await startFakeKubelet({ api, namespace, regions, runner, addressOf, signal: stop.signal });
    defer(async () => {
      await Promise.all(operators.map((each) => each.kill("SIGKILL")));
      stop.abort();
      await kubelet.done;
    });
    leader = start("operator-a");
  });

  beforeEach(({ skip }) => skip(hasFailed(), "each step depends on the one before"));
  afterAll(async () => {
    if (!hasFailed()) return;
    for (const { name, lines } of operators)
      for (const line of lines().slice(-12)) console.log(`        ${name}: ${JSON.stringify(line)}`);
    const { stdout } = await suite.plane.kubectl(["-n", namespace, "get", `vsw/${swarm}`, "-o", "jsonpath={.status}"]);
    console.log(`        status: ${stdout}`);
  });

  const context = createStepContext({ suite, runner, kubectl, start });
  testCreateAndScale(context);
  testDiskLossAndUpgrade(context);
  testSpecChanges(context);
  testCheckpointsAndGreenGateway(context);
  testDeletion(context);
}

/** A spec that the server normalizes: it drops empty fields and canonicalizes quantities. */
const nonCanonicalGateway = {
  resources: { requests: { cpu: "1000m", memory: "1024Mi" }, limits: {} },
  service: { annotations: { "example.org/a": "" } },
  affinity: { nodeAffinity: {}, podAntiAffinity: { requiredDuringSchedulingIgnoredDuringExecution: [] } },
  tolerations: [{ key: "a", value: "" }, { operator: "Exists" }],
  topologySpreadConstraints: [{ topologyKey: "kubernetes.io/hostname", labelSelector: { matchLabels: {} } }],
};

/** Functions that the steps share. */
function createStepContext(environment: Environment) {
  const { suite, kubectl } = environment;

  function ready(): Promise<string> {
    return kubectl(["wait", "--for=condition=Ready", `vsw/${swarm}`, `--timeout=${waitSeconds}s`]);
  }

  async function expose(type: string): Promise<void> {
    await kubectl(["patch", `vsw/${swarm}`, "--type=merge", "-p", JSON.stringify({ spec: { exposure: { type } } })]);
  }

  /** The port on every node of each seat's own Service, and the generation of the identity behind it. */
  async function exposed(): Promise<ReadonlyMap<string, { readonly nodePort: number; readonly generation: string }>> {
    const list = bodyOf(await suite.send("GET", pathOf(services, namespace), undefined, { labelSelector: seatLabel }));
    return new Map(
      arrayAt(list, "items")
        .filter(isRecord)
        .map(({ metadata, spec }) => {
          const [port] = arrayAt(spec, "ports");
          const selector = isRecord(spec) ? spec["selector"] : undefined;
          const found = { nodePort: numberAt(port, "nodePort") ?? 0, generation: textAt(selector, generationLabel) };
          return [textAt(metadata, "name"), found];
        }),
    );
  }

  /** The identity that votes for each seat. */
  async function holders(): Promise<readonly string[]> {
    const found = bodyOf(await suite.send("GET", pathOf(validatorSwarms, namespace, swarm)));
    const seats = arrayAt(found["status"], "seats").filter((each) => textAt(each, "role") === "validator");
    return seats.map((each) => textAt(each, "identity"));
  }

  async function status(field: "epoch" | "replicas"): Promise<number> {
    const found = bodyOf(await suite.send("GET", pathOf(validatorSwarms, namespace, swarm)));
    return numberAt(found["status"], field) ?? 0;
  }

  /** Name and uid of each identity's object. */
  async function identities(kind: Kind): Promise<readonly string[]> {
    const query = { labelSelector: "app.kubernetes.io/component=validator" };
    const list = bodyOf(await suite.send("GET", pathOf(kind, namespace), undefined, query));
    return arrayAt(list, "items")
      .map((item) => (isRecord(item) ? item["metadata"] : undefined))
      .map((metadata) => `${textAt(metadata, "name")} ${textAt(metadata, "uid")}`)
      .sort();
  }

  return { ...environment, ready, expose, exposed, holders, status, identities };
}

type StepContext = ReturnType<typeof createStepContext>;

/** Brings the swarm from nothing to Ready, and changes the number of seats. */
function testCreateAndScale(context: StepContext): void {
  const { runner, kubectl, start, ready, status, identities } = context;
  scenario("kubectl apply of the quickstart, wait until it is Ready", async () => {
    const key = operatorKeySecret(swarm);
    await kubectl(["create", "secret", "generic", key, `--from-literal=key=${randomBytes(32).toString("hex")}`]);
    const applied = performance.now();
    const manifest = loadQuickstartManifest();
    const spec = isRecord(manifest["spec"]) ? manifest["spec"] : {};
    const resources = { requests: { memory: "64Mi" } };
    await kubectl(["apply", "-f", "-"], stringify({ ...manifest, spec: { ...spec, resources } }));
    await ready();
    const [, row = ""] = (await kubectl(["get", "vsw"])).trim().split("\n");
    assert(/^quickstart +True +\S+ +4 +4 +48 +48 +15 +0 /.test(row), row);
    assert((await identities(pods)).length === 4, "not four pods");
    return `${formatElapsed(applied)}; ${row}`;
  });

  scenario("kubectl scale to 7, the operator killed on the way", async () => {
    const next = start("operator-b");
    await pollUntil("the second waits", 30_000, () => next.port() > 0);
    const scaled = performance.now();
    const before = runner.starts();
    await kubectl(["scale", `vsw/${swarm}`, "--replicas=7"]);
    await pollUntil("the set has begun to change", 120_000, async () => (await status("epoch")) > 0);
    await leader.kill("SIGKILL");
    const killed = performance.now();
    await pollUntil("the second leads", 60_000, next.isLeader);
    const took = formatElapsed(killed);
    leader = next;
    await ready();
    assert((await status("replicas")) === 7, "not seven seats");
    for (const [pod, starts] of before) assert(runner.starts().get(pod) === starts, `${pod} was started again`);
    return `${formatElapsed(scaled)}, epoch ${await status("epoch")}; the other leads ${took} after kill -9`;
  });

  scenario("kubectl scale back to 4, while two operators lead, each by a Lease of its own", async () => {
    const other = start("operator-of-another-chart", { lease: "another" });
    await pollUntil("both lead", 30_000, () => leader.isLeader() && other.isLeader());
    const before = runner.starts();
    const scaled = performance.now();
    await kubectl(["scale", `vsw/${swarm}`, "--replicas=4"]);
    await ready();
    await pollUntil("four pods", 60_000, async () => (await identities(pods)).length === 4);
    assert((await status("replicas")) === 4, "not four seats");
    const took = formatElapsed(scaled);
    for (const [pod, starts] of before) assert(runner.starts().get(pod) === starts, `${pod} was started again`);
    assert(leader.isLeader() && other.isLeader(), "one of them gave up");
    await other.kill("SIGTERM");
    return `${took}, epoch ${await status("epoch")}`;
  });
}

/** Exposes seats, loses disks and upgrades the operator. */
function testDiskLossAndUpgrade(context: StepContext): void {
  const { runner, kubectl, start, ready, expose, exposed, holders, status, identities } = context;
  scenario("each seat gets a port on the nodes", async () => {
    await expose("NodePort");
    await pollUntil("four Services", 30_000, async () => (await exposed()).size === 4);
    return [...(await exposed())].map(([seat, { nodePort }]) => `${seat}:${nodePort}`).join(" ");
  });

  scenario("a disk is lost, another identity takes the seat and its port", async () => {
    const seat = `${swarm}-eu-west-0`;
    const lost = `${seat}-g1`;
    const port = (await exposed()).get(seat)?.nodePort ?? 0;
    assert(port > 0, "the seat has no port");
    const lostAt = performance.now();
    runner.loseDisk(lost);
    await kubelet.loseDisk(lost);
    await pollUntil("another holds the seat", 110_000, async () => (await holders()).includes(`${swarm}-eu-west-0-g2`));
    await ready();
    await pollUntil("nothing is left of the old one", 60_000, async () =>
      [...(await identities(pods)), ...(await identities(persistentVolumeClaims))].every(
        (each) => !each.includes(lost),
      ),
    );
    await pollUntil("its Service follows", 30_000, async () => (await exposed()).get(seat)?.generation === "2");
    assert((await exposed()).get(seat)?.nodePort === port, "the node port changed");
    await expose("ClusterIP");
    await pollUntil("no seat has a Service", 30_000, async () => (await exposed()).size === 0);
    return `${formatElapsed(lostAt)}, epoch ${await status("epoch")}`;
  });

  scenario("an operator upgrade restarts no validator", async () => {
    const before = runner.starts();
    const running = await identities(pods);
    const startedAt = performance.now();
    const code = await leader.kill("SIGTERM");
    const took = formatElapsed(startedAt);
    assert(code === 0, `exit ${code}`);
    // The next release has another default image.
    leader = start("operator-c", { image: "validator-swarm:e2e-next" });
    await pollUntil("the next leads", 30_000, leader.isLeader);
    const led = formatElapsed(startedAt);
    // Forces a reconciliation after the takeover: it may change only the observed generation.
    await kubectl(["patch", `vsw/${swarm}`, "--type=merge", "-p", '{"spec":{"gateway":{"replicas":2}}}']);
    await ready();
    assert((await identities(pods)).join() === running.join(), "a pod was recreated");
    assert(JSON.stringify([...runner.starts()]) === JSON.stringify([...before]), "a validator was started again");
    const metrics = await (await fetch(`http://127.0.0.1:${leader.port()}/metrics`)).text();
    assert(/^operator_leader\{.*\} 1$/m.test(metrics), "its metrics do not say that it leads");
    for (const probe of ["healthz", "readyz"]) {
      const { ok } = await fetch(`http://127.0.0.1:${leader.port()}/${probe}`);
      assert(ok, `/${probe} failed`);
    }
    return `ended in ${took} with exit code 0, the next led ${led} after the signal`;
  });
}

/** Changes other fields of the spec, and checks that an unchanged spec causes no writes. */
function testSpecChanges(context: StepContext): void {
  const { suite, runner, kubectl, expose, exposed } = context;
  scenario("validators get more memory while they run", async () => {
    const before = runner.starts();
    const resources = { requests: { memory: "96Mi" } };
    await kubectl(["patch", `vsw/${swarm}`, "--type=merge", "-p", JSON.stringify({ spec: { resources } })]);
    const selector = "app.kubernetes.io/component=validator";
    const path = "jsonpath={.items[*].spec.containers[0].resources.requests.memory}";
    const readMemoryRequests = () => kubectl(["get", "pods", "-l", selector, "-o", path]);
    await pollUntil("all have it", 60_000, async () => (await readMemoryRequests()) === "96Mi 96Mi 96Mi 96Mi");
    assert(JSON.stringify([...runner.starts()]) === JSON.stringify([...before]), "a validator was started again");
    return "96Mi instead of 64Mi, and no restart";
  });

  scenario("gateways have volumes of their own", async () => {
    const gateways = gatewayName(swarm);
    const change = { gateway: { port: 9_443, replicas: 2 } };
    await kubectl(["patch", `vsw/${swarm}`, "--type=merge", "-p", JSON.stringify({ spec: change })]);
    const port = ["get", `statefulset/${gateways}`, "-o", "jsonpath={.spec.template.spec.containers[0].ports[0]}"];
    await pollUntil("another port", 60_000, async () => (await kubectl(port)).includes("9443"));
    await kubectl(["rollout", "status", `statefulset/${gateways}`, `--timeout=${waitSeconds}s`]);
    const selector = "app.kubernetes.io/component=gateway";
    const claims = await kubectl(["get", "pvc", "-l", selector, "-o", "jsonpath={.items[*].status.phase}"]);
    assert(claims === "Bound Bound", `volumes: ${claims}`);
    return `${gateways} has two volumes`;
  });

  scenario("an idle operator writes only its lease, even with a non-canonical spec", async () => {
    const spec = { gateway: nonCanonicalGateway, exposure: { type: "NodePort", annotations: { "example.org/a": "" } } };
    await kubectl(["patch", `vsw/${swarm}`, "--type=merge", "-p", JSON.stringify({ spec })]);
    await pollUntil("a Service for each seat", 30_000, async () => (await exposed()).size === 4);
    const writes = () =>
      listOperatorRequests(suite).filter(({ verb, resource }) => isWrite(verb) && resource !== "leases");
    let last = { count: writes().length, at: performance.now() };
    await pollUntil(`${idleMs / 1_000} s without a write`, 110_000, () => {
      const count = writes().length;
      if (count > last.count) last = { count, at: performance.now() };
      return performance.now() - last.at > idleMs;
    });
    await expose("ClusterIP");
    return `none in ${idleMs / 1_000} s`;
  });

  scenario("swarm status and swarm explain", async () => {
    const statusResult = await runCli(suite, ["status", swarm]);
    assert(statusResult.code === 0 && /eu-west/.test(statusResult.out), `${statusResult.code}: ${statusResult.out}`);
    const explainResult = await runCli(suite, ["explain", swarm]);
    assert(explainResult.code === 0 && explainResult.out.trim() !== "", `${explainResult.code}: ${explainResult.out}`);
    return `${statusResult.out.split("\n")[0]} | ${explainResult.out.split("\n")[0]}`;
  });
}

/** Makes checkpoints, and runs another release beside the current one. */
function testCheckpointsAndGreenGateway(context: StepContext): void {
  const { suite, kubectl, ready, identities } = context;
  scenario("scheduled checkpoints: read over mutual TLS, restored, the oldest deleted", async () => {
    const startedAt = performance.now();
    const checkpoints = { schedule: "* * * * *", retention: 1, destination: { pvc: { size: "1Gi" } } };
    await kubectl(["patch", `vsw/${swarm}`, "--type=merge", "-p", JSON.stringify({ spec: { checkpoints } })]);
    const listCheckpoints = async () => {
      const list = bodyOf(await suite.send("GET", pathOf(swarmCheckpoints, namespace)));
      return arrayAt(list, "items").filter(isRecord);
    };
    const isVerified = ({ status: checkpointStatus }: JsonRecord) =>
      arrayAt(checkpointStatus, "conditions").some(
        (each) => textAt(each, "type") === "Verified" && textAt(each, "status") === "True",
      );
    const nameOf = ({ metadata }: JsonRecord) => textAt(metadata, "name");
    await pollUntil("one is verified", checkpointTimeoutMs, async () => (await listCheckpoints()).some(isVerified));
    const took = formatElapsed(startedAt);
    const [first] = (await listCheckpoints()).filter(isVerified).map(nameOf);
    await pollUntil("a later one is, and the first is gone", checkpointTimeoutMs, async () => {
      const now = await listCheckpoints();
      return now.some(isVerified) && now.every((each) => nameOf(each) !== first);
    });
    await kubectl(["patch", `vsw/${swarm}`, "--type=merge", "-p", '{"spec":{"checkpoints":null}}']);
    return `${first} verified after ${took}, replaced after ${formatElapsed(startedAt)}`;
  });

  scenario("a new release gets a green gateway, which is removed when the spec is reverted", async () => {
    const change = (spec: object) => kubectl(["patch", `vsw/${swarm}`, "--type=merge", "-p", JSON.stringify({ spec })]);
    const hasGreenGateway = async () =>
      (await kubectl(["get", "deployments", "-o", "name"])).includes(greenGatewayName(swarm));
    await change({ rollout: { strategy: "BlueGreen" }, image: "validator-swarm:other" });
    await pollUntil("a green gateway", 60_000, hasGreenGateway);
    await change({ image: null });
    await pollUntil("no green gateway", 60_000, async () => !(await hasGreenGateway()));
    await ready();
    await pollUntil("nothing is left of the other fleet", 60_000, async () =>
      [await identities(pods), await identities(persistentVolumeClaims)].every((all) => all.length === 4),
    );
    return "it takes no payments meanwhile";
  });
}

/** Deletes the swarm, then checks the written objects and the logs. */
function testDeletion(context: StepContext): void {
  const { suite, kubectl, identities } = context;
  scenario("kubectl delete, the volumes stay", async () => {
    const startedAt = performance.now();
    await kubectl(["delete", `vsw/${swarm}`, `--timeout=${waitSeconds}s`]);
    const took = formatElapsed(startedAt);
    assert((await identities(pods)).length === 0, "pods are left");
    const kept = await identities(persistentVolumeClaims);
    assert(kept.length === 4, `volumes ${kept.join(", ")}`);
    await kubectl(["get", `configmap/${genesisName(swarm)}`]);
    return `${took}; ${kept.length} volumes and the genesis kept`;
  });

  scenario("nothing was refused, nothing secret was logged", async () => {
    const code = await leader.kill("SIGTERM");
    assert(code === 0, `exit ${code}`);
    const secret = JSON.parse(await kubectl(["get", `secret/${operatorKeySecret(swarm)}`, "-o", "json"]));
    const seed = Buffer.from(textAt(isRecord(secret) ? secret["data"] : {}, "key"), "base64").toString();
    const logs = ["operator-a", "operator-b", "operator-c"].map((name) =>
      readFileSync(join(suite.plane.directory, `${name}.log`), "utf8"),
    );
    assert(/^[0-9a-f]{64}$/.test(seed) && !logs.some((log) => log.includes(seed)), "the seed is in a log");
    const forbidden = logs.flatMap((log) => log.split("\n")).filter((line) => /forbidden/i.test(line));
    assert(forbidden.length === 0, forbidden.slice(0, 3).join("\n"));
    return `${logs.map((log) => log.split("\n").length - 1).join(" + ")} lines of log; ${assertLeastPrivilege(suite)}`;
  });
}

/** Runs the command line against the same server. */
async function runCli(suite: Suite, args: readonly string[]): Promise<{ readonly code: number; readonly out: string }> {
  const config = ["--kubeconfig", suite.plane.kubeconfig, "-n", namespace];
  const command = [join(root, "cli/main.ts"), ...args, ...config];
  const { code, stdout, stderr } = await runProcess(process.execPath, command, { timeout: 60_000 });
  return { code, out: stdout + stderr };
}

const formatElapsed = (started: number) => `${((performance.now() - started) / 1_000).toFixed(1)} s`;
