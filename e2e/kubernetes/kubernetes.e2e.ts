/**
 * The product as a bank installs it, in six regions of a real Kubernetes: the chart, the manifest,
 * payments through the gateways from outside, while machines, pods, disks and releases fail or are replaced.
 * Needs root, Go the first time, and Linux with cgroup v1; installs the rest on Debian. Most scenarios also work on an
 * existing cluster, for instance of kind (see cluster-fixture.ts).
 */
import { beforeAll, describe } from "vitest";
import { hostSpeed } from "../../lib/testing/cpu-speed.ts";
import { recordBound } from "../../testkit/bounds.ts";
import { install } from "../../testkit/programs.ts";
import { requireCores, scenario, useCleanup } from "../../testkit/scenario.ts";
import { isLong, sized } from "../../testkit/size.ts";
import { testNetworkAccess, testSecretAccess } from "./access-control.ts";
import { testAutoscaling } from "./autoscaling.ts";
import { testChaosExperiments } from "./chaos.ts";
import { type OpenCluster, useCluster } from "./cluster-fixture.ts";
import { testDrain, testNodeLoss, testOperatorDeletion, testScale, testVolumeLoss } from "./disruptions.ts";
import { testFirstPayment, testReadmePath } from "./install-guide-walkthrough.ts";
import { openTerminal } from "./on-call-shell-fixture.ts";
import { actWhilePaying, installProduction } from "./production-swarm.ts";
import {
  testCertificateRotation,
  testDisasterRecovery,
  testGovernance,
  testRunbooks,
  testSeatReplacement,
} from "./runbook-scenarios.ts";
import type { LocalScenarioContext, ScenarioContext } from "./scenario-context.ts";
import { testTracing } from "./tracing.ts";
import { testOperatorUpgrade, testPromotion, testUpgrade, testUpgradeBesideBusyCore } from "./upgrade.ts";

const openCluster = useCluster();
let opened: OpenCluster;
let context: ScenarioContext;

beforeAll(async () => {
  opened = await openCluster();
  openTerminal(opened.suite);
});

scenario("readme: from a clone to a settled payment", () => testReadmePath(opened.suite));
scenario("first-payment: from an empty cluster to a settled payment, and back", () => testFirstPayment(opened.suite));

type Act<Context = ScenarioContext> = (context: Context) => Promise<string>;

function underLoad(title: string, act: Act): void {
  scenario(title, async () => {
    const { gapMs, figures } = await actWhilePaying(context, act);
    recordBound("kubernetes/commit-gap", gapMs * hostSpeed());
    return figures;
  });
}

function underLoadHere(title: string, act: Act<LocalScenarioContext>): void {
  scenario(`${title} (on nodes of this machine)`, async ({ skip }) => {
    const cluster = opened.own ?? skip("the nodes of E2E_KUBECONFIG are out of reach");
    const { gapMs, figures } = await actWhilePaying(context, () => act({ ...context, cluster }));
    recordBound("kubernetes/local-commit-gap", gapMs * hostSpeed());
    return figures;
  });
}

/** A rollout runs sixteen validators on seven nodes. `four-seat-upgrade.e2e.ts` has the size for two cores. */
function rolloutUnderLoad(title: string, act: Act): void {
  scenario(title, async (test) => {
    requireCores(test, 4);
    const { gapMs, figures } = await actWhilePaying(context, act);
    recordBound("kubernetes/rollout-gap", gapMs);
    return figures;
  });
}

describe("production", () => {
  const defer = useCleanup();
  // biome-ignore lint/correctness/noEmptyPattern: vitest reads the fixtures from this pattern.
  beforeAll(async ({}, { tasks }) => {
    const { own } = opened;
    // Compiling them later would stall the swarm.
    const needsChaosMesh = own && tasks.some(({ name, mode }) => name.startsWith("chaos:") && mode === "run");
    if (needsChaosMesh)
      for (const name of ["chaos-controller-manager", "chaos-daemon", "chaos-mesh-crds"] as const) install(name);
    if (own) for (const name of ["prometheus", "otlp-receiver"] as const) install(name);
    context = await installProduction(opened, 8, defer);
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
  describe("rollouts", () => {
    for (const run of sized({ usual: [], long: [1, 2, 3] }))
      rolloutUnderLoad(`busy-upgrade: beside a busy core (${run})`, testUpgradeBesideBusyCore);
    for (const release of sized({ usual: [], long: ["0.2.0", "0.1.0"] }))
      rolloutUnderLoad(`upgrade: to ${release}, for good`, (each) => testPromotion(each, release));
    rolloutUnderLoad("upgrade: a new release, blue-green, and back", testUpgrade);
  });
  // Loses the payments since the checkpoint, so it comes last and without load.
  if (isLong) scenario("disaster: a new swarm goes on from a checkpoint", () => testDisasterRecovery(context));
});
