/**
 * `npm run e2e`: the product as a bank installs it, in six regions of a real Kubernetes: the chart, the manifest,
 * payments through the gateways from outside, while machines, pods, disks and releases fail or are replaced.
 * Needs root, Go the first time, and Linux with cgroup v1; installs the rest on Debian. Most scenarios also work on an
 * existing cluster, for instance of kind (see cluster-fixture.ts).
 */
import assert from "node:assert/strict";
import { afterAll, beforeAll, describe, test } from "vitest";
import { startStopwatch } from "../../lib/testing/cpu-speed-clock.ts";
import { scenario, useCleanup } from "../../testkit/scenario.ts";
import { applyDefaultDeny, testNetworkAccess, testSecretAccess } from "./access-control.ts";
import { testAutoscaling } from "./autoscaling.ts";
import { testChaosExperiments } from "./chaos.ts";
import type { Cluster } from "./cluster/cluster.ts";
import { existingKubeconfig, useCluster } from "./cluster-fixture.ts";
import {
  testDrain,
  testNodeLoss,
  testOperatorDeletion,
  testPodDeletion,
  testScale,
  testVolumeLoss,
} from "./disruptions.ts";
import { applySwarm, gatewayAddresses, installChart } from "./install.ts";
import { openTerminal } from "./on-call-shell-fixture.ts";
import { startPayments } from "./payment-load.ts";
import { openBank } from "./production-manifest-fixture.ts";
import {
  testCertificateRotation,
  testDisasterRecovery,
  testGovernance,
  testRunbooks,
  testSeatReplacement,
} from "./runbook-scenarios.ts";
import type { LocalScenarioContext, ScenarioContext } from "./scenario-context.ts";
import { watchBlocks, watchSwarm } from "./swarm-watcher.ts";
import { testTracing } from "./tracing.ts";
import { testUpgrade } from "./upgrade.ts";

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
/** A low rate, because two cores run seven nodes and sixteen validators while a release is replaced. */
const loadIntervalMs = 5_000;
const paymentsPerFile = 20;
/** Longest allowed pause between commits when one region fails, ms of the reference machine. */
const maxCommitGapMs = 15_000;

const openCluster = useCluster();
const defer = useCleanup();
let context: ScenarioContext;
let own: Cluster | undefined;
let pay: (gateways: readonly string[]) => ReturnType<typeof startPayments>;
let payments: ReturnType<typeof startPayments>;
let blocks: ReturnType<typeof watchBlocks>;

beforeAll(async () => {
  const { suite, cluster, own: local } = await openCluster({ withNextRelease: true });
  own = local;
  const bank = await openBank(suite, openTerminal(suite));
  console.log(`the chart is installed, with helm test: ${await installChart(suite)}`);
  if (own) await applyDefaultDeny(suite, own.host);
  const watcher = watchSwarm(suite);
  defer(() => watcher.stop());
  console.log(`manifests/production/ is applied: ${await applySwarm(suite, watcher, bank)}`);
  const [[from, client] = []] = bank.clients;
  if (!from || !client) throw new Error("the bank has no client");
  const gateways = await gatewayAddresses(suite, cluster);
  const ca = bank.authority.certificate;
  pay = (to) => startPayments({ gateways: to, ca, client, from, intervalMs: loadIntervalMs, paymentsPerFile });
  context = { suite, cluster, isLocal: own !== undefined, watcher, bank, gateways, ca, client };
});

/** Runs a scenario under load, and checks that every file accepted meanwhile has settled. */
const underLoad = (title: string, act: () => Promise<string>) =>
  scenario(title, async () => {
    const watch = startStopwatch();
    const summary = await act();
    const settled = await payments.waitForSettlement();
    const gap = await blocks.longestGap();
    assert(gap <= maxCommitGapMs * watch().slowdown, `commits stalled for ${gap} ms. ${summary}`);
    return `${summary}\n        ${settled * paymentsPerFile} payments settled, none lost; longest commit gap ${gap} ms`;
  });

describe("under load", () => {
  beforeAll(async () => {
    payments = pay(context.gateways);
    blocks = watchBlocks(context.suite);
    while (payments.accepted() < 3) await new Promise((resolve) => setTimeout(resolve, loadIntervalMs));
  });
  afterAll(() => payments.stop());

  underLoad("payments: pacs.008 files from outside, until settled", async () => `${payments.accepted()} files`);
  for (const [name, each] of Object.entries(scenarios)) {
    const title = `${name}: ${each.title}`;
    if ("run" in each) underLoad(title, () => each.run(context));
    else if (existingKubeconfig === undefined) underLoad(title, () => each.own({ ...context, cluster: own! }));
    else test.skip(title, () => {});
  }
});

// Loses the payments since the checkpoint, so it comes last and without load.
scenario("disaster: more than F volumes are lost; a new swarm goes on from a checkpoint", () =>
  testDisasterRecovery(context, pay),
);
