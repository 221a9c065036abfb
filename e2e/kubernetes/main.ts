/**
 * `npm run e2e`: the product as a bank installs it, in four regions of a real Kubernetes: the chart, the manifest,
 * payments through the gateways from outside, while machines, pods, disks and releases fail or are replaced. Ends with
 * a table and `N passed, N failed`. Needs root, Go the first time, and Linux with cgroup v1; installs the rest on
 * Debian. Most scenarios also work on an existing cluster, for instance of kind (`--kubeconfig`).
 */
import { cpSync, mkdirSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { patient, stopwatch } from "../../lib/testing/machine-speed.ts";
import { createSuite, must } from "../api/suite.ts";
import { type AnyCluster, type Cluster, startCluster } from "../cluster/cluster.ts";
import { buildBinary, type Tools } from "../control-plane/build.ts";
import { closeNamespace, keys, stranger } from "./access.ts";
import { autoscaling } from "./autoscaling.ts";
import { namespace, openBank } from "./bank.ts";
import { chaos } from "./chaos.ts";
import { drain, nodeLoss, operatorDelete, podDelete, scale, volumeLoss } from "./disruptions.ts";
import { firstPayment } from "./first-payment.ts";
import { installedTools, openGiven } from "./given.ts";
import { apply, gatewayAddresses, install } from "./install.ts";
import { certificates, disaster, governance, replacement, runbooks } from "./on-call.ts";
import { startPayments } from "./payments.ts";
import { loadReleases, upgrade } from "./releases.ts";
import type { OwnScene, Scene } from "./scene.ts";
import { followSwarm, watchBlocks } from "./swarm.ts";
import { openTerminal } from "./terminal.ts";
import { tracing } from "./tracing.ts";

/** `own` scenarios need a cluster whose nodes run on this machine. */
type Scenario = { readonly title: string } & (
  | { readonly run: (scene: Scene) => Promise<string> }
  | { readonly own: (scene: OwnScene) => Promise<string> }
);

const scenarios: Readonly<Record<string, Scenario>> = {
  stranger: { title: "who has no certificate is kept out; pods reach what policies open to them", run: stranger },
  keys: { title: "an account without a role reads no keys", run: keys },
  "pod-delete": { title: "a validator's pod is deleted", run: podDelete },
  "operator-delete": { title: "the operators are deleted", run: operatorDelete },
  "node-loss": { title: "a region's only node is lost and comes back", own: nodeLoss },
  "volume-loss": { title: "a validator's volume is lost", run: volumeLoss },
  drain: { title: "a node is drained; an eviction beyond the budget is refused", run: drain },
  chaos: { title: "experiments of chaos/, injected by Chaos Mesh", run: chaos },
  scale: { title: "kubectl scale, one seat more and back", run: scale },
  tracing: { title: "a payment's way is one trace, at a real receiver", own: tracing },
  autoscaling: { title: "autoscalers of gateways and seats, by what Prometheus knows", own: autoscaling },
  runbooks: { title: "what operations/on-call.md and every runbook say to look at", run: runbooks },
  governance: { title: "money for an account, another bank that pays, another key that governs", run: governance },
  replacement: { title: "a seat gets new keys", run: replacement },
  certificates: { title: "every certificate is replaced, and their authority", own: certificates },
  upgrade: { title: "a new release, blue-green, and back", run: upgrade },
};
/** Loses the payments since the checkpoint, so it comes last and without load. */
const last = "more than F volumes are lost; a new swarm goes on from a checkpoint";
/** Runs only when it is named. */
const first = "operations/install.md, from an empty cluster to a settled payment; only by its name";
/** The last node is in the first one's region, so that one of them can be drained. */
const regions = ["eu-west-1", "eu-north-1", "us-east-1", "ap-south-1", "eu-west-1"];
const labels = { "bank.example/pool": "settlement" };
const output = join(import.meta.dirname, "../output/kubernetes");
/**
 * A low rate, because two cores run sixteen validators while a release is replaced; but at least one file in 5 s,
 * because scenarios wait for files.
 */
const loadEveryMs = Math.min(patient(2_000), 5_000);
const paymentsPerFile = 20;
/** Longest allowed pause between commits when one region fails, ms of the reference machine. */
const gapBound = 15_000;

const kindLoad = "kind load image-archive";

const help = `npm run e2e -- [--only NAME]… [--kubeconfig FILE [--load COMMAND]]

${Object.entries({ "first-payment": { title: first }, ...scenarios, disaster: { title: last } })
  .map(([name, { title }]) => `  ${name.padEnd(16)} ${title}`)
  .join("\n")}

First, but for first-payment alone: the cluster, the chart, manifests/production.yaml, and payments until they are settled.

  --kubeconfig FILE   an administrator's, of a cluster that is there and may be thrown away: what is installed stays.
                      Its nodes have the labels of e2e/kubernetes/kind.yaml; kubectl and helm are in PATH,
                      and Go for chaos.
                      Left out there: ${Object.entries(scenarios)
                        .flatMap(([name, scenario]) => ("own" in scenario ? name : []))
                        .join(", ")}
  --load COMMAND      brings an image, an OCI archive that is its last word, to every node
                      (default: ${kindLoad})`;

const { values } = parseArgs({
  options: {
    only: { type: "string", multiple: true },
    kubeconfig: { type: "string" },
    load: { type: "string", default: kindLoad },
    help: { type: "boolean", default: false },
  },
});
const isWanted = (name: string) => !values.only || values.only.includes(name);
const unknown = values.only?.find((name) => !(name in scenarios) && !["first-payment", "disaster"].includes(name));
if (values.help || unknown !== undefined) {
  if (unknown !== undefined) console.error(`There is no scenario ${unknown}.\n`);
  console.log(help);
  process.exit(unknown === undefined ? 0 : 2);
}

const began = performance.now();
const { tools, cluster, own } = await open();
// All child processes end with this one; only network names and files have to be removed.
for (const signal of ["SIGINT", "SIGTERM"] as const)
  process.once(signal, () => void cluster.stop().finally(() => process.exit(130)));

const suite = createSuite(cluster.plane);
await loadReleases(cluster, isWanted("upgrade"));
console.log(`a cluster of ${cluster.nodes.length} nodes in ${((performance.now() - began) / 1_000).toFixed(1)} s`);

try {
  await run();
} finally {
  if (suite.verdict().failed > 0) await keep();
  suite.close();
  await cluster.stop();
}
console.log(suite.table());
suite.end();

/** `own` is set when the cluster's nodes run on this machine. */
async function open(): Promise<{ readonly tools: Tools; readonly cluster: AnyCluster; readonly own?: Cluster }> {
  const { kubeconfig, load } = values;
  if (kubeconfig !== undefined) {
    const tools = installedTools();
    return { tools, cluster: await openGiven({ kubeconfig, load, regions, labels }, tools) };
  }
  const binary = await buildBinary(console.log);
  const own = await startCluster(binary, { regions, labels }, console.log);
  return { tools: binary, cluster: own, own };
}

async function run(): Promise<void> {
  const terminal = openTerminal(suite, tools);
  if (values.only?.includes("first-payment"))
    await suite.scenario(`first-payment: ${first}`, () => firstPayment(suite));
  // After a failure its remains would disturb the others. Alone, the first payment needs no other swarm.
  if (suite.verdict().failed > 0 || values.only?.every((name) => name === "first-payment")) return;
  const bank = await openBank(suite, terminal);
  await suite.scenario("install: the chart, with helm test", () => install(suite));
  if (suite.verdict().failed > 0) return;
  if (own) await closeNamespace(suite, own.host);
  const followed = followSwarm(suite);
  try {
    await suite.scenario("apply: manifests/production.yaml", () => apply(suite, followed, bank));
    if (suite.verdict().failed > 0) return;
    const [[from, client] = []] = bank.clients;
    if (!from || !client) throw new Error("the bank has no client");
    const gateways = await gatewayAddresses(suite, cluster);
    const ca = bank.authority.certificate;
    const pay = (to: readonly string[]) =>
      startPayments({ gateways: to, ca, client, from, everyMs: loadEveryMs, paymentsPerFile });
    const payments = pay(gateways);
    const scene: Scene = { suite, cluster, own: own !== undefined, tools, followed, bank, gateways, ca, client };
    const blocks = watchBlocks(suite);
    /** Runs a scenario under load, and checks that every file accepted meanwhile has settled. */
    const underLoad = (title: string, act: () => Promise<string>) =>
      suite.scenario(title, async () => {
        const watch = stopwatch();
        const figures = await act();
        const settled = await payments.settled();
        const gap = await blocks.longestGap();
        must(gap <= gapBound * watch().slower, `commits rested for ${gap} ms. ${figures}`);
        return `${figures}\n        ${settled * paymentsPerFile} payments settled, none lost; longest commit gap ${gap} ms`;
      });
    try {
      await underLoad("payments: pacs.008 files from outside, until settled", async () => {
        while (payments.accepted() < 3) await new Promise((resolve) => setTimeout(resolve, loadEveryMs));
        return `${payments.accepted()} files of ${paymentsPerFile}`;
      });
      for (const [name, scenario] of Object.entries(scenarios).filter(([name]) => isWanted(name))) {
        const title = `${name}: ${scenario.title}`;
        if ("run" in scenario) await underLoad(title, () => scenario.run(scene));
        else if (own) await underLoad(title, () => scenario.own({ ...scene, cluster: own }));
        else console.log(`left out  ${title}`);
      }
    } finally {
      await payments.stop();
    }
    if (isWanted("disaster")) await suite.scenario(`disaster: ${last}`, () => disaster(scene, pay));
  } finally {
    await followed.stop();
  }
}

/** Keeps objects and logs for the analysis of a failure. */
async function keep(): Promise<void> {
  rmSync(output, { recursive: true, force: true });
  mkdirSync(output, { recursive: true });
  const dumps: Readonly<Record<string, readonly string[]>> = {
    "objects.yaml": ["get", "vsw,pods,pvc,pv,pdb,deploy,svc,nodes", "-A", "-o", "yaml"],
    "pods.txt": ["get", "pods", "-A", "-o", "wide"],
    "events.txt": ["get", "events", "-A", "--sort-by=.lastTimestamp"],
  };
  for (const [file, args] of Object.entries(dumps))
    writeFileSync(join(output, file), (await cluster.plane.kubectl(args)).stdout);
  for (const { name, directory } of own?.nodes ?? []) {
    const to = join(output, name);
    cpSync(join(directory, "var/log/pods"), join(to, "pods"), { recursive: true });
    for (const log of ["node", "kubelet", "containerd", "kube-proxy", "kube-router"])
      cpSync(join(directory, `${log}.log`), join(to, `${log}.log`));
  }
  console.log(`logs and objects: ${output} (namespace ${namespace})`);
}
