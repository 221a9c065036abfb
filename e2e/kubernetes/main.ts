/**
 * `npm run e2e`: the product as a bank installs it, in four regions of a real Kubernetes: the chart, the manifest,
 * payments through the gateways from outside, while machines, pods, disks and releases fail or are replaced. Ends with
 * a table and `N passed, N failed`. Needs root, Go the first time, and Linux with cgroup v1; installs the rest on
 * Debian. Most scenarios also work on an existing cluster, for instance of kind (`--kubeconfig`).
 */
import { cpSync, mkdirSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { scaleInterval, startStopwatch } from "../../lib/testing/scaled-clock.ts";
import { assertThat, createSuite } from "../api/suite.ts";
import { type AnyCluster, type Cluster, startCluster } from "../cluster/cluster.ts";
import { buildBinary, type Tools } from "../control-plane/build.ts";
import { applyDefaultDeny, testNetworkAccess, testSecretAccess } from "./access-control.ts";
import { testAutoscaling } from "./autoscaling.ts";
import { namespace, openBank } from "./bank-fixture.ts";
import { testChaosExperiments } from "./chaos.ts";
import {
  testDrain,
  testNodeLoss,
  testOperatorDeletion,
  testPodDeletion,
  testScale,
  testVolumeLoss,
} from "./disruptions.ts";
import { findInstalledTools, openExistingCluster } from "./existing-cluster.ts";
import { testFirstPayment } from "./first-payment.ts";
import { applySwarm, gatewayAddresses, installChart } from "./install.ts";
import {
  testCertificateRotation,
  testDisasterRecovery,
  testGovernance,
  testRunbooks,
  testSeatReplacement,
} from "./on-call.ts";
import { startPayments } from "./payment-load.ts";
import type { LocalScenarioContext, ScenarioContext } from "./scenario-context.ts";
import { watchBlocks, watchSwarm } from "./swarm-watcher.ts";
import { openTerminal } from "./terminal.ts";
import { testTracing } from "./tracing.ts";
import { loadReleases, testUpgrade } from "./upgrade.ts";

/** `own` scenarios need a cluster whose nodes run on this machine. */
type Scenario = { readonly title: string } & (
  | { readonly run: (context: ScenarioContext) => Promise<string> }
  | { readonly own: (context: LocalScenarioContext) => Promise<string> }
);

const scenarios: Readonly<Record<string, Scenario>> = {
  "network-access": {
    title: "clients without a certificate are rejected; pods reach only what NetworkPolicies allow",
    run: testNetworkAccess,
  },
  keys: { title: "an account without a role reads no keys", run: testSecretAccess },
  "pod-delete": { title: "a validator's pod is deleted", run: testPodDeletion },
  "operator-delete": { title: "the operators are deleted", run: testOperatorDeletion },
  "node-loss": { title: "a region's only node is lost and comes back", own: testNodeLoss },
  "volume-loss": { title: "a validator's volume is lost", run: testVolumeLoss },
  drain: { title: "a node is drained; an eviction beyond the budget is refused", run: testDrain },
  chaos: { title: "experiments of chaos/, injected by Chaos Mesh", run: testChaosExperiments },
  scale: { title: "kubectl scale, one seat more and back", run: testScale },
  tracing: { title: "a payment produces one end-to-end trace at a real receiver", own: testTracing },
  autoscaling: { title: "autoscalers of gateways and seats, driven by Prometheus metrics", own: testAutoscaling },
  runbooks: { title: "the diagnostic commands of operations/on-call.md and every runbook", run: testRunbooks },
  governance: { title: "funding an account, onboarding a bank, rotating a governance key", run: testGovernance },
  replacement: { title: "a seat gets new keys", run: testSeatReplacement },
  certificates: { title: "every certificate is replaced, and their authority", own: testCertificateRotation },
  upgrade: { title: "a new release, blue-green, and back", run: testUpgrade },
};
/** Loses the payments since the checkpoint, so it comes last and without load. */
const disasterTitle = "more than F volumes are lost; a new swarm goes on from a checkpoint";
/** Runs only when it is named. */
const firstPaymentTitle = "operations/install.md, from an empty cluster to a settled payment; only by its name";
/** The last node is in the first one's region, so that one of them can be drained. */
const regions = ["eu-west-1", "eu-north-1", "us-east-1", "ap-south-1", "eu-west-1"];
const labels = { "bank.example/pool": "settlement" };
const output = join(import.meta.dirname, "../output/kubernetes");
/**
 * A low rate, because two cores run sixteen validators while a release is replaced; but at least one file in 5 s,
 * because scenarios wait for files.
 */
const loadIntervalMs = Math.min(scaleInterval(2_000), 5_000);
const paymentsPerFile = 20;
/** Longest allowed pause between commits when one region fails, ms of the reference machine. */
const maxCommitGapMs = 15_000;

const kindLoad = "kind load image-archive";

const help = `npm run e2e -- [--only NAME]… [--kubeconfig FILE [--load COMMAND]]

${Object.entries({ "first-payment": { title: firstPaymentTitle }, ...scenarios, disaster: { title: disasterTitle } })
  .map(([name, { title }]) => `  ${name.padEnd(16)} ${title}`)
  .join("\n")}

First, but for first-payment alone: the cluster, the chart, manifests/production.yaml, and payments until they are settled.

  --kubeconfig FILE   admin kubeconfig of an existing, disposable cluster: nothing is uninstalled.
                      Its nodes have the labels of e2e/kubernetes/kind.yaml; kubectl and helm are in PATH,
                      and Go for chaos.
                      Left out there: ${Object.entries(scenarios)
                        .flatMap(([name, scenario]) => ("own" in scenario ? name : []))
                        .join(", ")}
  --load COMMAND      loads an OCI archive, passed as its last argument, into every node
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
const { tools, cluster, own } = await openCluster();
// All child processes end with this one; only network names and files have to be removed.
for (const signal of ["SIGINT", "SIGTERM"] as const)
  process.once(signal, () => void cluster.stop().finally(() => process.exit(130)));

const suite = createSuite(cluster.plane);
await loadReleases(cluster, isWanted("upgrade"));
console.log(`a cluster of ${cluster.nodes.length} nodes in ${((performance.now() - began) / 1_000).toFixed(1)} s`);

try {
  await runScenarios();
} finally {
  if (suite.verdict().failed > 0) await saveDiagnostics();
  suite.close();
  await cluster.stop();
}
console.log(suite.table());
suite.end();

/** `own` is set when the cluster's nodes run on this machine. */
async function openCluster(): Promise<{ readonly tools: Tools; readonly cluster: AnyCluster; readonly own?: Cluster }> {
  const { kubeconfig, load } = values;
  if (kubeconfig !== undefined) {
    const tools = findInstalledTools();
    return { tools, cluster: await openExistingCluster({ kubeconfig, load, regions, labels }, tools) };
  }
  const binary = await buildBinary(console.log);
  const own = await startCluster(binary, { regions, labels }, console.log);
  return { tools: binary, cluster: own, own };
}

async function runScenarios(): Promise<void> {
  const terminal = openTerminal(suite, tools);
  if (values.only?.includes("first-payment"))
    await suite.scenario(`first-payment: ${firstPaymentTitle}`, () => testFirstPayment(suite));
  // After a failure its remains would disturb the others. Alone, the first payment needs no other swarm.
  if (suite.verdict().failed > 0 || values.only?.every((name) => name === "first-payment")) return;
  const bank = await openBank(suite, terminal);
  await suite.scenario("install: the chart, with helm test", () => installChart(suite));
  if (suite.verdict().failed > 0) return;
  if (own) await applyDefaultDeny(suite, own.host);
  const watcher = watchSwarm(suite);
  try {
    await suite.scenario("apply: manifests/production.yaml", () => applySwarm(suite, watcher, bank));
    if (suite.verdict().failed > 0) return;
    const [[from, client] = []] = bank.clients;
    if (!from || !client) throw new Error("the bank has no client");
    const gateways = await gatewayAddresses(suite, cluster);
    const ca = bank.authority.certificate;
    const pay = (to: readonly string[]) =>
      startPayments({ gateways: to, ca, client, from, intervalMs: loadIntervalMs, paymentsPerFile });
    const payments = pay(gateways);
    const context: ScenarioContext = {
      suite,
      cluster,
      isLocal: own !== undefined,
      tools,
      watcher,
      bank,
      gateways,
      ca,
      client,
    };
    const blocks = watchBlocks(suite);
    /** Runs a scenario under load, and checks that every file accepted meanwhile has settled. */
    const underLoad = (title: string, act: () => Promise<string>) =>
      suite.scenario(title, async () => {
        const watch = startStopwatch();
        const summary = await act();
        const settled = await payments.waitForSettlement();
        const gap = await blocks.longestGap();
        assertThat(gap <= maxCommitGapMs * watch().slowdown, `commits stalled for ${gap} ms. ${summary}`);
        return `${summary}\n        ${settled * paymentsPerFile} payments settled, none lost; longest commit gap ${gap} ms`;
      });
    try {
      await underLoad("payments: pacs.008 files from outside, until settled", async () => {
        while (payments.accepted() < 3) await new Promise((resolve) => setTimeout(resolve, loadIntervalMs));
        return `${payments.accepted()} files of ${paymentsPerFile}`;
      });
      for (const [name, scenario] of Object.entries(scenarios).filter(([name]) => isWanted(name))) {
        const title = `${name}: ${scenario.title}`;
        if ("run" in scenario) await underLoad(title, () => scenario.run(context));
        else if (own) await underLoad(title, () => scenario.own({ ...context, cluster: own }));
        else console.log(`left out  ${title}`);
      }
    } finally {
      await payments.stop();
    }
    if (isWanted("disaster"))
      await suite.scenario(`disaster: ${disasterTitle}`, () => testDisasterRecovery(context, pay));
  } finally {
    await watcher.stop();
  }
}

/** Keeps objects and logs for the analysis of a failure. */
async function saveDiagnostics(): Promise<void> {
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
