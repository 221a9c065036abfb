/**
 * A real Prometheus watches a swarm with the shipped rules and dashboards. Every panel has to
 * have data, and real faults have to cause exactly the right alerts.
 */

import { execFileSync } from "node:child_process";
import { randomUUID } from "node:crypto";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { beforeAll, describe } from "vitest";
import { startLoad } from "../../../cli/live/load/load-generator.ts";
import { writeFile } from "../../../gateway/testing/pacs008-fixtures.ts";
import { serveProbes } from "../../../lib/service/probes.ts";
import { findFreePort } from "../../../lib/testing/free-port.ts";
import { swarmCheckpoints } from "../../../operator/kube/kinds.ts";
import { install } from "../../../testkit/programs.ts";
import { scenario, useCleanup, useLogDirectory } from "../../../testkit/scenario.ts";
import { frankfurt } from "../../../testkit/swarm/manifests.ts";
import { isSteady } from "../../../testkit/swarm/status.ts";
import { type Swarm, startSwarm } from "../../../testkit/swarm.ts";
import { waitForPanelData } from "./dashboard-queries.ts";
import { startFakeAlertmanager } from "./fake-alertmanager.ts";
import { faults } from "./faults-and-expected-alerts.ts";
import { startPrometheus } from "./prometheus.ts";
import { buildPrometheusConfig, loadAcceleratedRules } from "./prometheus-config.ts";

const loadIntervalMs = 250;

const directory = useLogDirectory("swarm-monitoring-");

scenario("every alert fires in its fault, and not before", async () => {
  const output = execFileSync(install("promtool"), ["test", "rules", join(import.meta.dirname, "alerts.test.yaml")]);
  return output.toString().trim().split("\n").at(-1)?.trim() ?? "";
});

const defer = useCleanup();
let swarm: Swarm;
let pager: Awaited<ReturnType<typeof startFakeAlertmanager>>;
let prometheus: Awaited<ReturnType<typeof startPrometheus>>;

async function startMonitoredSwarm(): Promise<void> {
  install("prometheus");
  swarm = await startSwarm("quickstart", {}, { linked: true, directory: join(directory, "swarm") });
  defer(swarm.close);
  const port = await findFreePort();
  const { metrics } = swarm.cluster;
  const probes = await serveProbes({ host: "127.0.0.1", port: 0 }, { scrape: metrics.scrape });
  defer(() => probes.close());
  pager = await startFakeAlertmanager();
  defer(() => pager.close());
  prometheus = await startPrometheus({
    directory: join(directory, "prometheus"),
    port,
    config: buildPrometheusConfig({
      kubeconfig: swarm.cluster.kubeconfig,
      operator: `127.0.0.1:${probes.port}`,
      pager: pager.address,
    }),
    rules: loadAcceleratedRules(),
  });
  defer(() => prometheus.close());
  const load = await startLoad(swarm, loadIntervalMs);
  defer(load.stop);
  const stop = new AbortController();
  defer(() => stop.abort());
  void sendFiles(stop.signal);
}

/** The gateways' metrics need payments that settle, and some that are refused. */
async function sendFiles(signal: AbortSignal): Promise<void> {
  const bank = swarm.bank(frankfurt);
  for (let n = 0; !signal.aborted; n++) {
    const payments = [{ uetr: randomUUID() }, { uetr: randomUUID(), currency: "XTS" }];
    // Requests fail during faults. If all did, the panels would have no data.
    await bank.request("/iso20022", { body: writeFile({ messageId: `MONITORED-${n}`, payments }) }).catch(() => {});
    await delay(500);
  }
}

const waitUntilReconciled = () =>
  swarm.waitForStatus("reconciled", (status) => isSteady(status) && !status.disruptionLock && !status.canary, 90_000);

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
    const spec = { swarm: swarm.name, destination: { pvc: { size: "1Gi" } } };
    await swarm.objects.create(swarmCheckpoints, "by-hand", { spec });
    const overrides = { timeoutPolicy: "learned" };
    const analysis = [{ metric: "ViewTimeouts" }];
    await swarm.patchSpec({ canary: { seats: 1, durationSeconds: 3_600, overrides, analysis } });
    const summary = await waitForPanelData(prometheus, "a change").finally(() => swarm.patchSpec({ canary: null }));
    await waitUntilReconciled();
    const fired = pager.drainFired();
    if (fired.length > 0) throw new Error(`unexpected alerts: ${JSON.stringify(fired)}`);
    return summary;
  });
  for (const { name, alerts, inject } of faults)
    scenario(name, async () => {
      await waitForAlertsToResolve();
      const repair = await inject(swarm);
      const after = await pager.waitForFiring(alerts, 90_000).catch(async (error) => {
        await repair();
        throw error;
      });
      const panels = await waitForPanelData(prometheus, "a fault").finally(repair);
      await waitUntilReconciled();
      const over = await pager.waitForFiring([], 90_000);
      const others = pager.drainFired().filter(({ alertname = "" }) => !alerts.includes(alertname));
      if (others.length > 0) throw new Error(`unexpected alerts: ${JSON.stringify(others)}`);
      return `${alerts.join(", ")} after ${after} s, over ${over} s after the end of the fault; ${panels}`;
    });
});
