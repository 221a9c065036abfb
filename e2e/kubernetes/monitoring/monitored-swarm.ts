/** A swarm under load, which a real Prometheus scrapes with the shipped jobs. */
import { randomUUID } from "node:crypto";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { startLoad } from "../../../cli/live/load/load-generator.ts";
import { writeFile } from "../../../gateway/testing/pacs008-fixtures.ts";
import { serveProbes } from "../../../lib/service/probes.ts";
import { findFreePort } from "../../../lib/testing/free-port.ts";
import { install } from "../../../testkit/programs/programs.ts";
import { takeCheckpoint } from "../../../testkit/swarm/checkpoints.ts";
import { frankfurt } from "../../../testkit/swarm/manifests.ts";
import { type Swarm, startSwarm } from "../../../testkit/swarm/swarm.ts";
import { startFakeAlertmanager } from "./fake-alertmanager.ts";
import { startPrometheus } from "./prometheus.ts";
import { buildPrometheusConfig, loadAcceleratedRules } from "./prometheus-config.ts";

const loadIntervalMs = 250;

export type MonitoredSwarm = Awaited<ReturnType<typeof startMonitoredSwarm>>;

/** `defer` gets the cleanups. `stopSwarm` ends the load, the swarm and its operator early, and leaves Prometheus. */
export async function startMonitoredSwarm(
  directory: string,
  defer: (cleanup: () => unknown) => void,
  spec: Parameters<typeof startSwarm>[1] = {},
) {
  install("prometheus");
  const running = new AsyncDisposableStack();
  const stopSwarm = () => running.disposeAsync();
  defer(stopSwarm);
  const swarm = await startSwarm("quickstart", spec, { linked: true, directory: join(directory, "swarm") });
  running.defer(swarm.close);
  const load = await startLoad(swarm, loadIntervalMs);
  running.defer(load.stop);
  // Without a checkpoint the recovery point is infinite, and its alert fires. A resting chain takes minutes to write one.
  await takeCheckpoint(swarm, "first");
  const probes = await serveProbes({ host: "127.0.0.1", port: 0 }, { scrape: swarm.cluster.metrics.scrape });
  running.defer(() => probes.close());
  const pager = await startFakeAlertmanager();
  defer(() => pager.close());
  const prometheus = await startPrometheus({
    directory: join(directory, "prometheus"),
    port: await findFreePort(),
    config: buildPrometheusConfig({
      kubeconfig: swarm.cluster.kubeconfig,
      operator: `127.0.0.1:${probes.port}`,
      pager: pager.address,
    }),
    rules: loadAcceleratedRules(),
  });
  defer(() => prometheus.close());
  const stop = new AbortController();
  running.defer(() => stop.abort());
  void sendFiles(swarm, stop.signal);
  return { swarm, pager, prometheus, stopSwarm };
}

/** The gateways' metrics need payments that settle, and some that are refused. */
async function sendFiles(swarm: Swarm, signal: AbortSignal): Promise<void> {
  const bank = swarm.bank(frankfurt);
  for (let n = 0; !signal.aborted; n++) {
    const payments = [{ uetr: randomUUID() }, { uetr: randomUUID(), currency: "XTS" }];
    const body = writeFile({ messageId: `MONITORED-${n}`, payments });
    // Requests fail during faults, and while the gateway is replaced. If all did, the panels would have no data.
    await Promise.try(() => bank.request("/iso20022", { body, headers: { prefer: "respond-async" } })).catch(() => {});
    await delay(500);
  }
}
