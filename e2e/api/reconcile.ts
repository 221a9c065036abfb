/**
 * Takes the quickstart from its manifest to a running swarm and deletes it again: with the operator's process and its
 * own rights, a real API server, real validators behind faked pods, and kubectl as the client.
 */
import { randomBytes } from "node:crypto";
import { mkdtempSync, readFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { stringify } from "yaml";
import { complete } from "../../lib/testing/completed.ts";
import {
  persistentVolumeClaims,
  pods,
  services,
  swarmCheckpoints,
  validatorSwarms,
} from "../../operator/kube/kinds.ts";
import {
  arrayAt,
  isRecord,
  type JsonRecord,
  type Kind,
  numberAt,
  pathOf,
  textAt,
} from "../../operator/kube/objects.ts";
import {
  gatewayName,
  generationLabel,
  genesisName,
  greenGatewayName,
  operatorKeySecret,
  seatLabel,
  swarmLabels,
} from "../../operator/objects/names.ts";
import type { ControlPlane } from "../control-plane/control-plane.ts";
import { createAddresses, type FakeKubelet, startFakeKubelet } from "./fake-kubelet.ts";
import { accountConfig, type OperatorProcess, startOperatorProcess } from "./operator-process.ts";
import { account, accountNamespace, compareRights, oneNamespace, operatorsRequests } from "./operator-rights.ts";
import { quickstart } from "./quickstart.ts";
import { bodyOf, define, must, reached, type Suite } from "./suite.ts";
import { createValidatorRunner, type ValidatorRunner } from "./validator-runner.ts";

const root = join(import.meta.dirname, "../..");
const namespace = "bank";
const swarm = "quickstart";
/** kubectl's own requests may take two minutes. */
const waitSeconds = 115;
/** Enough time for many reconciliations, each of which reads everything again. */
const restMs = 20_000;
const isWrite = (verb: string) => !["get", "list", "watch"].includes(verb);
/** Time until the next scheduled moment, and for one run. */
const checkpointBound = 180_000;

interface Stage {
  readonly suite: Suite<ControlPlane>;
  readonly runner: ValidatorRunner;
  readonly kubelet: FakeKubelet;
  readonly kubectl: (args: readonly string[], input?: string) => Promise<string>;
  readonly start: (name: string, options?: { readonly image?: string; readonly lease?: string }) => OperatorProcess;
}

export async function reconcile(suite: Suite<ControlPlane>): Promise<void> {
  await suite.scenario("an operator of one namespace, with rights in no other", () => oneNamespace(suite));
  const stop = new AbortController();
  const directory = mkdtempSync(join(tmpdir(), "swarm-pods-"));
  const addressOf = createAddresses();
  const api = suite.client("kubelet");
  const runner = createValidatorRunner({ api, directory, addressOf });
  const kubectl = (args: readonly string[], input?: string) => suite.kubectl(["-n", namespace, ...args], input);
  await suite.kubectl(["create", "namespace", namespace]);
  // The server admits no pod before this account exists.
  await kubectl(["wait", "--for=create", "serviceaccount/default", "--timeout=60s"]);
  await define(suite);
  await suite.kubectl(["apply", "-f", join(root, "manifests/operator/cluster.yaml")]);
  const kubeconfig = await accountConfig(suite, accountNamespace, account);
  const regions = arrayAt(quickstart()["spec"], "regions").map((each) => textAt(each, "name"));
  const kubelet = await startFakeKubelet({ api, namespace, regions, runner, addressOf, signal: stop.signal });
  const operators: OperatorProcess[] = [];
  const start: Stage["start"] = (name, { image = "validator-swarm:e2e", lease = account } = {}) => {
    const args = ["--image", image, "--lease-namespace", accountNamespace, "--lease-name", lease];
    const operator = startOperatorProcess(suite, name, kubeconfig, args);
    operators.push(operator);
    return operator;
  };
  try {
    const play = createPlay({ suite, runner, kubelet, kubectl, start });
    for (const act of [comesUp, losesAndChanges, isConfigured, isSaved, goes]) await act(play);
  } catch (error) {
    // Each step depends on the one before. The operators' last log lines are the best clue to a failure.
    for (const { name, lines } of operators)
      for (const line of lines().slice(-12)) console.log(`        ${name}: ${JSON.stringify(line)}`);
    const { stdout } = await suite.plane.kubectl(["-n", namespace, "get", `vsw/${swarm}`, "-o", "jsonpath={.status}"]);
    console.log(`        status: ${stdout}`);
    if (!(error instanceof StoryEnded)) throw error;
  } finally {
    await Promise.all(operators.map((operator) => operator.end("SIGKILL")));
    stop.abort();
    await kubelet.done;
    await runner.close();
  }
}

/** A spec that a server stores differently: without its empty fields, and with amounts in their shortest form. */
const wordyGateway = {
  resources: { requests: { cpu: "1000m", memory: "1024Mi" }, limits: {} },
  service: { annotations: { "example.org/a": "" } },
  affinity: { nodeAffinity: {}, podAntiAffinity: { requiredDuringSchedulingIgnoredDuringExecution: [] } },
  tolerations: [{ key: "a", value: "" }, { operator: "Exists" }],
  topologySpreadConstraints: [{ topologyKey: "kubernetes.io/hostname", labelSelector: { matchLabels: {} } }],
};

class StoryEnded extends Error {}

/** Functions that the steps share, and the operator that leads. */
function createPlay(stage: Stage) {
  const { suite, kubectl } = stage;

  async function step(name: string, run: () => Promise<string>): Promise<void> {
    const { failed } = suite.verdict();
    await suite.scenario(`reconcile: ${name}`, run);
    if (suite.verdict().failed > failed) throw new StoryEnded();
  }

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

  const operator = stage.start("operator-a");
  return { ...stage, operator, step, ready, expose, exposed, holders, status, identities };
}

type Play = ReturnType<typeof createPlay>;

/** Brings the swarm from nothing to Ready, and changes the number of seats. */
async function comesUp(play: Play): Promise<void> {
  const { runner, kubectl, start, step, ready, status, identities } = play;
  await step("kubectl apply of the quickstart, wait until it is Ready", async () => {
    const key = operatorKeySecret(swarm);
    await kubectl(["create", "secret", "generic", key, `--from-literal=key=${randomBytes(32).toString("hex")}`]);
    const applied = performance.now();
    const manifest = quickstart();
    const spec = isRecord(manifest["spec"]) ? manifest["spec"] : {};
    const resources = { requests: { memory: "64Mi" } };
    await kubectl(["apply", "-f", "-"], stringify({ ...manifest, spec: { ...spec, resources } }));
    await ready();
    const [, row = ""] = (await kubectl(["get", "vsw"])).trim().split("\n");
    must(/^quickstart +True +\S+ +4 +4 +48 +48 +15 +0 /.test(row), row);
    must((await identities(pods)).length === 4, "not four pods");
    return `${since(applied)}; ${row}`;
  });

  await step("kubectl scale to 7, the operator killed on the way", async () => {
    const next = start("operator-b");
    await reached("the second waits", 30_000, () => next.port() > 0);
    const scaled = performance.now();
    const before = runner.starts();
    await kubectl(["scale", `vsw/${swarm}`, "--replicas=7"]);
    await reached("the set has begun to change", 120_000, async () => (await status("epoch")) > 0);
    await play.operator.end("SIGKILL");
    const killed = performance.now();
    await reached("the second leads", 60_000, next.leads);
    const took = since(killed);
    play.operator = next;
    await ready();
    must((await status("replicas")) === 7, "not seven seats");
    for (const [pod, starts] of before) must(runner.starts().get(pod) === starts, `${pod} was started again`);
    return `${since(scaled)}, epoch ${await status("epoch")}; the other leads ${took} after kill -9`;
  });

  await step("kubectl scale back to 4, while two operators lead, each by a Lease of its own", async () => {
    const other = start("operator-of-another-chart", { lease: "another" });
    await reached("both lead", 30_000, () => play.operator.leads() && other.leads());
    const before = runner.starts();
    const scaled = performance.now();
    await kubectl(["scale", `vsw/${swarm}`, "--replicas=4"]);
    await ready();
    await reached("four pods", 60_000, async () => (await identities(pods)).length === 4);
    must((await status("replicas")) === 4, "not four seats");
    const took = since(scaled);
    for (const [pod, starts] of before) must(runner.starts().get(pod) === starts, `${pod} was started again`);
    must(play.operator.leads() && other.leads(), "one of them gave up");
    await other.end("SIGTERM");
    return `${took}, epoch ${await status("epoch")}`;
  });
}

/** Exposes seats, loses disks and upgrades the operator. */
async function losesAndChanges(play: Play): Promise<void> {
  const { runner, kubelet, kubectl, start, step, ready, expose, exposed, holders, status, identities } = play;
  await step("each seat gets a port on the nodes", async () => {
    await expose("NodePort");
    await reached("four Services", 30_000, async () => (await exposed()).size === 4);
    return [...(await exposed())].map(([seat, { nodePort }]) => `${seat}:${nodePort}`).join(" ");
  });

  await step("a disk is lost, another identity takes the seat and its port", async () => {
    const seat = `${swarm}-eu-west-0`;
    const lost = `${seat}-g1`;
    const port = (await exposed()).get(seat)?.nodePort ?? 0;
    must(port > 0, "the seat has no port");
    const taken = performance.now();
    runner.loseDisk(lost);
    await kubelet.loseDisk(lost);
    await reached("another holds the seat", 110_000, async () => (await holders()).includes(`${swarm}-eu-west-0-g2`));
    await ready();
    await reached("nothing is left of the old one", 60_000, async () =>
      [...(await identities(pods)), ...(await identities(persistentVolumeClaims))].every(
        (each) => !each.includes(lost),
      ),
    );
    await reached("its Service follows", 30_000, async () => (await exposed()).get(seat)?.generation === "2");
    must((await exposed()).get(seat)?.nodePort === port, "its port is another one");
    await expose("ClusterIP");
    await reached("no seat has a Service", 30_000, async () => (await exposed()).size === 0);
    return `${since(taken)}, epoch ${await status("epoch")}`;
  });

  await step("the operator is upgraded, and no validator notices", async () => {
    const before = runner.starts();
    const running = await identities(pods);
    const asked = performance.now();
    const code = await play.operator.end("SIGTERM");
    const took = since(asked);
    must(code === 0, `exit ${code}`);
    // The next release has another default image.
    play.operator = start("operator-c", { image: "validator-swarm:e2e-next" });
    await reached("the next leads", 30_000, play.operator.leads);
    const led = since(asked);
    // Forces a reconciliation after the takeover: it may change only the observed generation.
    await kubectl(["patch", `vsw/${swarm}`, "--type=merge", "-p", '{"spec":{"gateway":{"replicas":2}}}']);
    await ready();
    must((await identities(pods)).join() === running.join(), "a pod is another one");
    must(JSON.stringify([...runner.starts()]) === JSON.stringify([...before]), "a validator was started again");
    const metrics = await (await fetch(`http://127.0.0.1:${play.operator.port()}/metrics`)).text();
    must(/^operator_leader\{.*\} 1$/m.test(metrics), "its metrics do not say that it leads");
    for (const probe of ["healthz", "readyz"]) {
      const { ok } = await fetch(`http://127.0.0.1:${play.operator.port()}/${probe}`);
      must(ok, `/${probe} says no`);
    }
    return `ended in ${took} with exit code 0, the next led ${led} after the signal`;
  });
}

/** Changes other fields of the spec, and checks that an unchanged spec causes no writes. */
async function isConfigured(play: Play): Promise<void> {
  const { suite, runner, kubectl, step, expose, exposed } = play;
  await step("validators get more memory while they run", async () => {
    const before = runner.starts();
    const resources = { requests: { memory: "96Mi" } };
    await kubectl(["patch", `vsw/${swarm}`, "--type=merge", "-p", JSON.stringify({ spec: { resources } })]);
    const selector = "app.kubernetes.io/component=validator";
    const path = "jsonpath={.items[*].spec.containers[0].resources.requests.memory}";
    const has = () => kubectl(["get", "pods", "-l", selector, "-o", path]);
    await reached("all have it", 60_000, async () => (await has()) === "96Mi 96Mi 96Mi 96Mi");
    must(JSON.stringify([...runner.starts()]) === JSON.stringify([...before]), "a validator was started again");
    return "96Mi instead of 64Mi, and no restart";
  });

  await step("gateways have volumes of their own, and follow those of a Deployment", async () => {
    const gateways = gatewayName(swarm);
    const labels = swarmLabels(swarm, "gateway");
    const template = {
      metadata: { labels },
      spec: { containers: [{ name: "gateway", image: "validator-swarm:old" }] },
    };
    const spec = { replicas: 1, selector: { matchLabels: labels }, template };
    const former = { apiVersion: "apps/v1", kind: "Deployment", metadata: { name: gateways, labels }, spec };
    await kubectl(["create", "-f", "-"], stringify(former));
    await kubectl(["wait", "--for=delete", `deployment/${gateways}`, "--timeout=60s"]);
    const change = { gateway: { port: 9_443, replicas: 2 } };
    await kubectl(["patch", `vsw/${swarm}`, "--type=merge", "-p", JSON.stringify({ spec: change })]);
    const port = ["get", `statefulset/${gateways}`, "-o", "jsonpath={.spec.template.spec.containers[0].ports[0]}"];
    await reached("another port", 60_000, async () => (await kubectl(port)).includes("9443"));
    await kubectl(["rollout", "status", `statefulset/${gateways}`, `--timeout=${waitSeconds}s`]);
    const selector = "app.kubernetes.io/component=gateway";
    const claims = await kubectl(["get", "pvc", "-l", selector, "-o", "jsonpath={.items[*].status.phase}"]);
    must(claims === "Bound Bound", `volumes: ${claims}`);
    return `${gateways} has two volumes, and the Deployment is gone`;
  });

  await step("at rest nothing is written but the lease, however much the spec says", async () => {
    const spec = { gateway: wordyGateway, exposure: { type: "NodePort", annotations: { "example.org/a": "" } } };
    await kubectl(["patch", `vsw/${swarm}`, "--type=merge", "-p", JSON.stringify({ spec })]);
    await reached("a Service for each seat", 30_000, async () => (await exposed()).size === 4);
    const writes = () =>
      operatorsRequests(suite).filter(({ verb, resource }) => isWrite(verb) && resource !== "leases");
    let last = { count: writes().length, at: performance.now() };
    await reached(`${restMs / 1_000} s without a write`, 110_000, () => {
      const count = writes().length;
      if (count > last.count) last = { count, at: performance.now() };
      return performance.now() - last.at > restMs;
    });
    await expose("ClusterIP");
    return `none in ${restMs / 1_000} s`;
  });

  await step("swarm status and swarm explain", async () => {
    const told = await cli(suite, ["status", swarm]);
    must(told.code === 0 && /eu-west/.test(told.out), `${told.code}: ${told.out}`);
    const why = await cli(suite, ["explain", swarm]);
    must(why.code === 0 && why.out.trim() !== "", `${why.code}: ${why.out}`);
    return `${told.out.split("\n")[0]} | ${why.out.split("\n")[0]}`;
  });
}

/** Makes checkpoints, and runs another release beside the current one. */
async function isSaved(play: Play): Promise<void> {
  const { suite, kubectl, step, ready, identities } = play;
  await step("checkpoints by the clock: read over mutual TLS, restored, the oldest deleted", async () => {
    const asked = performance.now();
    const checkpoints = { schedule: "* * * * *", retention: 1, destination: { pvc: { size: "1Gi" } } };
    await kubectl(["patch", `vsw/${swarm}`, "--type=merge", "-p", JSON.stringify({ spec: { checkpoints } })]);
    const made = async () => {
      const list = bodyOf(await suite.send("GET", pathOf(swarmCheckpoints, namespace)));
      return arrayAt(list, "items").filter(isRecord);
    };
    const isVerified = ({ status: said }: JsonRecord) =>
      arrayAt(said, "conditions").some(
        (each) => textAt(each, "type") === "Verified" && textAt(each, "status") === "True",
      );
    const nameOf = ({ metadata }: JsonRecord) => textAt(metadata, "name");
    await reached("one is verified", checkpointBound, async () => (await made()).some(isVerified));
    const took = since(asked);
    const [first] = (await made()).filter(isVerified).map(nameOf);
    await reached("a later one is, and the first is gone", checkpointBound, async () => {
      const now = await made();
      return now.some(isVerified) && now.every((each) => nameOf(each) !== first);
    });
    await kubectl(["patch", `vsw/${swarm}`, "--type=merge", "-p", '{"spec":{"checkpoints":null}}']);
    return `${first} verified after ${took}, replaced after ${since(asked)}`;
  });

  await step("another release gets a gateway of its own, which goes when the spec is as before", async () => {
    const change = (spec: object) => kubectl(["patch", `vsw/${swarm}`, "--type=merge", "-p", JSON.stringify({ spec })]);
    const isThere = async () => (await kubectl(["get", "deployments", "-o", "name"])).includes(greenGatewayName(swarm));
    await change({ rollout: { strategy: "BlueGreen" }, image: "validator-swarm:other" });
    await reached("a green gateway", 60_000, isThere);
    await change({ image: null });
    await reached("no green gateway", 60_000, async () => !(await isThere()));
    await ready();
    await reached("nothing is left of the other fleet", 60_000, async () =>
      [await identities(pods), await identities(persistentVolumeClaims)].every((all) => all.length === 4),
    );
    return "it takes no payments meanwhile";
  });
}

/** Deletes the swarm, then checks the written objects and the logs. */
async function goes(play: Play): Promise<void> {
  const { suite, kubectl, step, identities } = play;
  await step("kubectl delete, the volumes stay", async () => {
    const asked = performance.now();
    await kubectl(["delete", `vsw/${swarm}`, `--timeout=${waitSeconds}s`]);
    const took = since(asked);
    must((await identities(pods)).length === 0, "pods are left");
    const kept = await identities(persistentVolumeClaims);
    must(kept.length === 4, `volumes ${kept.join(", ")}`);
    await kubectl(["get", `configmap/${genesisName(swarm)}`]);
    return `${took}; ${kept.length} volumes and the genesis kept`;
  });

  await step("nothing was refused, nothing secret was logged", async () => {
    const code = await play.operator.end("SIGTERM");
    must(code === 0, `exit ${code}`);
    const secret = JSON.parse(await kubectl(["get", `secret/${operatorKeySecret(swarm)}`, "-o", "json"]));
    const seed = Buffer.from(textAt(isRecord(secret) ? secret["data"] : {}, "key"), "base64").toString();
    const logs = ["operator-a", "operator-b", "operator-c"].map((name) =>
      readFileSync(join(suite.plane.directory, `${name}.log`), "utf8"),
    );
    must(/^[0-9a-f]{64}$/.test(seed) && !logs.some((log) => log.includes(seed)), "the seed is in a log");
    const forbidden = logs.flatMap((log) => log.split("\n")).filter((line) => /forbidden/i.test(line));
    must(forbidden.length === 0, forbidden.slice(0, 3).join("\n"));
    return `${logs.map((log) => log.split("\n").length - 1).join(" + ")} lines of log; ${compareRights(suite)}`;
  });
}

/** Runs the command line against the same server. */
async function cli(suite: Suite, args: readonly string[]): Promise<{ readonly code: number; readonly out: string }> {
  const config = ["--kubeconfig", suite.plane.kubeconfig, "-n", namespace];
  const command = [join(root, "cli/main.ts"), ...args, ...config];
  const { code, stdout, stderr } = await complete(process.execPath, command, { timeout: 60_000 });
  return { code, out: stdout + stderr };
}

const since = (started: number) => `${((performance.now() - started) / 1_000).toFixed(1)} s`;
