/**
 * The product as a bank installs it, in six regions of a real Kubernetes: the chart, the manifest,
 * payments through the gateways from outside, while machines, pods, disks and releases fail or are replaced.
 * Needs root, Go the first time, and Linux with cgroup v1; installs the rest on Debian. Most scenarios also work on an
 * existing cluster, for instance of kind (see cluster-fixture.ts).
 */
import assert from "node:assert/strict";
import { beforeAll, describe, test } from "vitest";
import { startStopwatch } from "../../lib/testing/cpu-speed-clock.ts";
import { install } from "../../testkit/programs.ts";
import { scenario, useCleanup } from "../../testkit/scenario.ts";
import { isLong, sized } from "../../testkit/size.ts";
import { applyDefaultDeny, openValidatorsToHosts, testNetworkAccess, testSecretAccess } from "./access-control.ts";
import { testAutoscaling } from "./autoscaling.ts";
import { testChaosExperiments } from "./chaos.ts";
import { existingKubeconfig, useCluster } from "./cluster-fixture.ts";
import { testDrain, testNodeLoss, testOperatorDeletion, testScale, testVolumeLoss } from "./disruptions.ts";
import { applySwarm, gatewayAddresses, installChart } from "./install.ts";
import { testFirstPayment, testReadmePath } from "./install-guide-walkthrough.ts";
import { openTerminal, terminalOf } from "./on-call-shell-fixture.ts";
import { startPayments } from "./payment-load.ts";
import { namespace, openBank, swarm } from "./production-manifest-fixture.ts";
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
import { testOperatorUpgrade, testPromotion, testUpgrade, testUpgradeBesideBusyCore } from "./upgrade.ts";

/** Longest allowed pause between commits when one region fails, ms of the reference machine. */
const maxCommitGapMs = 15_000;

const openCluster = useCluster();
let opened: Awaited<ReturnType<typeof openCluster>>;
let context: ScenarioContext;
let blocks: ReturnType<typeof watchBlocks>;

beforeAll(async () => {
  opened = await openCluster();
  openTerminal(opened.suite);
});

scenario("readme: from a clone to a settled payment", () => testReadmePath(opened.suite));
scenario("first-payment: from an empty cluster to a settled payment, and back", () => testFirstPayment(opened.suite));

/**
 * Runs a scenario while a bank pays from outside, and checks that every payment settles once. `isScaled`: a slower host
 * may have longer commit gaps. A rollout's may not: it has to slow down instead.
 */
function underLoad(title: string, act: (context: ScenarioContext) => Promise<string>, { isScaled = true } = {}): void {
  scenario(title, async () => {
    using payments = startPayments(context);
    await payments.accepted(1);
    // Gaps before the payments began are a resting chain's.
    await blocks.longestGap();
    const watch = startStopwatch();
    const summary = await act(context);
    // While payments still arrive: afterwards the chain rests again.
    const gap = await blocks.longestGap();
    await payments.expectSettledOnce({ balances: false });
    assert(gap <= maxCommitGapMs * (isScaled ? watch().slowdown : 1), `commits stalled for ${gap} ms. ${summary}`);
    return `${summary}\n        ${payments.uetrs.length} payments settled once; longest commit gap ${gap} ms`;
  });
}

/** For scenarios that need nodes on this machine. */
function underLoadHere(title: string, act: (context: LocalScenarioContext) => Promise<string>): void {
  if (existingKubeconfig === undefined) underLoad(title, () => act({ ...context, cluster: opened.own! }));
  else test(title, ({ skip }) => skip("the nodes of E2E_KUBECONFIG are out of reach"));
}

describe("production", () => {
  const defer = useCleanup();
  // biome-ignore lint/correctness/noEmptyPattern: vitest reads the fixtures from this pattern.
  beforeAll(async ({}, { tasks }) => {
    const { suite, cluster, own } = opened;
    // Compiling them later would stall the swarm.
    const needsChaosMesh = own && tasks.some(({ name, mode }) => name.startsWith("chaos:") && mode === "run");
    if (needsChaosMesh)
      for (const name of ["chaos-controller-manager", "chaos-daemon", "chaos-mesh-crds"] as const) install(name);
    if (own) for (const name of ["prometheus", "otlp-receiver"] as const) install(name);
    const bank = await openBank(suite, terminalOf(suite));
    console.log(`the chart is installed, with helm test: ${await installChart(suite)}`);
    await (own ? applyDefaultDeny(suite, own.host) : openValidatorsToHosts(suite));
    const watcher = watchSwarm(suite, namespace, swarm);
    defer(watcher.stop);
    console.log(`manifests/production/ is applied: ${await applySwarm(suite, watcher, bank)}`);
    const gateways = await gatewayAddresses(suite, cluster);
    context = { suite, cluster, isLocal: own !== undefined, watcher, bank, gateways };
    blocks = watchBlocks(suite);
  });

  underLoad("network-access: no client without a certificate, no pod beyond its NetworkPolicy", testNetworkAccess);
  underLoad("keys: an account without a role reads no keys", testSecretAccess);
  underLoad("pod-delete: a validator's pod is deleted together with the operators", testOperatorDeletion);
  underLoadHere("node-loss: a region's only node is lost and comes back", testNodeLoss);
  if (isLong) underLoad("volume-loss: a validator's volume is lost", testVolumeLoss);
  underLoad("drain: a node is drained; an eviction beyond the budget is refused", testDrain);
  underLoad("chaos: experiments of chaos/, injected by Chaos Mesh", testChaosExperiments);
  if (isLong) underLoad("scale: kubectl scale, one seat more and back", testScale);
  underLoadHere("tracing: a payment produces one end-to-end trace at a real receiver", testTracing);
  if (isLong) underLoadHere("autoscaling: gateways and seats follow Prometheus' metrics", testAutoscaling);
  underLoad("runbooks: the diagnostic commands of operations/on-call.md and every runbook", testRunbooks);
  underLoad("governance: funding an account, onboarding a bank, rotating a governance key", testGovernance);
  if (isLong) underLoad("replacement: a seat gets new keys", testSeatReplacement);
  underLoadHere("certificates: every certificate is replaced, and their authority", testCertificateRotation);
  underLoad("operator-upgrade: a new operator replaces no pod", testOperatorUpgrade);
  for (const run of sized({ usual: [], long: [1, 2, 3] }))
    underLoad(`busy-upgrade: beside a busy core (${run})`, testUpgradeBesideBusyCore, { isScaled: false });
  for (const release of sized({ usual: [], long: ["0.2.0", "0.1.0"] }))
    underLoad(`upgrade: to ${release}, for good`, (each) => testPromotion(each, release), { isScaled: false });
  underLoad("upgrade: a new release, blue-green, and back", testUpgrade, { isScaled: false });
  // Loses the payments since the checkpoint, so it comes last and without load.
  if (isLong) scenario("disaster: a new swarm goes on from a checkpoint", () => testDisasterRecovery(context));
});
