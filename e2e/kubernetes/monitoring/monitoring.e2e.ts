/**
 * `npm run e2e:monitoring`: a real Prometheus watches a swarm with the shipped rules and dashboards. Every panel has to
 * have data, and real faults have to cause exactly the right alerts.
 */

import { execFileSync } from "node:child_process";
import { join } from "node:path";
import { beforeAll, describe } from "vitest";
import type { Devnet } from "../../../devnet/devnet.ts";
import { startLoad } from "../../../devnet/load/load-generator.ts";
import { serveProbes } from "../../../lib/service/probes.ts";
import { install } from "../../../testkit/programs.ts";
import { scenario, useCleanup, useLogDirectory } from "../../../testkit/scenario.ts";
import { startQuickstart } from "../../faults/rollouts/harness.ts";
import { startCanaryAndCheckpoint, waitUntilReconciled } from "./changes-without-alerts.ts";
import { waitForPanelData } from "./dashboard-queries.ts";
import { startFakeAlertmanager } from "./fake-alertmanager.ts";
import { faults } from "./faults-and-expected-alerts.ts";
import { sendFiles } from "./gateway-load.ts";
import { startPrometheus } from "./prometheus.ts";
import { buildPrometheusConfig, loadAcceleratedRules } from "./prometheus-config.ts";

const portBase = 22_400;
const prometheusPort = 23_900;
const loadIntervalMs = 250;

const directory = useLogDirectory("swarm-monitoring-");

scenario("every alert fires in its fault, and not before", async () => {
  const output = execFileSync(install("promtool"), ["test", "rules", join(import.meta.dirname, "alerts.test.yaml")]);
  return output.toString().trim().split("\n").at(-1)?.trim() ?? "";
});

const defer = useCleanup();
let devnet: Devnet;
let pager: Awaited<ReturnType<typeof startFakeAlertmanager>>;
let prometheus: Awaited<ReturnType<typeof startPrometheus>>;

async function startMonitoredSwarm(): Promise<void> {
  const binary = install("prometheus");
  devnet = await startQuickstart({ portBase, directory });
  defer(() => devnet.close());
  const { metrics } = devnet.cluster;
  const probes = await serveProbes({ host: "127.0.0.1", port: 0 }, { scrape: metrics.scrape });
  defer(() => probes.close());
  pager = await startFakeAlertmanager();
  defer(() => pager.close());
  prometheus = await startPrometheus({
    binary,
    directory: join(directory, "prometheus"),
    port: prometheusPort,
    config: buildPrometheusConfig({
      kubeconfig: devnet.cluster.kubeconfig,
      operator: `127.0.0.1:${probes.port}`,
      pager: pager.address,
    }),
    rules: loadAcceleratedRules(),
  });
  defer(() => prometheus.close());
  const load = await startLoad(devnet, loadIntervalMs);
  const stopFiles = sendFiles(devnet);
  defer(() => Promise.all([load.stop(), stopFiles()]));
}

/** Waits until earlier alerts have ended. */
const waitForAlertsToResolve = async () => {
  await pager.waitForFiring([], 90_000);
  pager.drainFired();
};

describe("a monitored swarm", () => {
  beforeAll(startMonitoredSwarm);
  scenario("every panel has data", () => waitForPanelData(prometheus, undefined));
  scenario("a canary and a checkpoint appear on dashboards and fire no alert", async () => {
    await waitForAlertsToResolve();
    const revert = await startCanaryAndCheckpoint(devnet);
    const summary = await waitForPanelData(prometheus, "a change").finally(revert);
    const fired = pager.drainFired();
    if (fired.length > 0) throw new Error(`unexpected alerts: ${JSON.stringify(fired)}`);
    return summary;
  });
  for (const { name, alerts, inject } of faults)
    scenario(name, async () => {
      await waitForAlertsToResolve();
      const repair = await inject(devnet);
      const after = await pager.waitForFiring(alerts, 90_000).catch(async (error) => {
        await repair();
        throw error;
      });
      const panels = await waitForPanelData(prometheus, "a fault").finally(repair);
      await waitUntilReconciled(devnet);
      const over = await pager.waitForFiring([], 90_000);
      const others = pager.drainFired().filter(({ alertname = "" }) => !alerts.includes(alertname));
      if (others.length > 0) throw new Error(`unexpected alerts: ${JSON.stringify(others)}`);
      return `${alerts.join(", ")} after ${after} s, over ${over} s after the end of the fault; ${panels}`;
    });
});
