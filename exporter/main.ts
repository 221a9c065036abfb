/** The exporter's process: one sink or link, no volume and no election. */

import type { Logger } from "pino";
import { anySignal } from "../lib/async/any-signal.ts";
import { fromConfigFile, type Invocation } from "../lib/service/arguments.ts";
import { reloadMs } from "../lib/service/config.ts";
import { withDeadlines } from "../lib/service/deadlines.ts";
import { serveProbes } from "../lib/service/probes.ts";
import { runService, type Service } from "../lib/service/run.ts";
import { exportedChainOf } from "./chain.ts";
import { type ExporterConfig, exporterProgram } from "./config.ts";
import { connectSources } from "./connect-sources.ts";
import { runExporter } from "./exporter.ts";
import { createMonitor, type Monitor } from "./monitor.ts";
import { createRelayMonitor } from "./relay/monitor.ts";
import { runRelayer } from "./relay/relayer.ts";
import { sinkDeadlines } from "./secret-folder.ts";
import type { Sink } from "./sink.ts";

/** Loads only the configured sink's library. Does not connect. */
async function createSink(config: ExporterConfig): Promise<Sink> {
  const { postgres } = config;
  if (postgres) {
    const { connectPostgres } = await import("./postgres/connect.ts");
    return (await import("./postgres/sink.ts")).createPostgresSink(() => connectPostgres(postgres), postgres.schema);
  }
  if (config.kafka) return (await import("./kafka/sink.ts")).createKafkaSink(config.kafka);
  if (config.fabric) return (await import("./fabric/sink.ts")).createFabricSink(config.fabric);
  throw new Error(`export ${config.name} has no sink`);
}

/** Exports with one configuration until the signal aborts. */
async function exportWith(config: ExporterConfig, monitor: Monitor, log: Logger, signal: AbortSignal): Promise<void> {
  const chain = exportedChainOf(config);
  const { sources, close } = connectSources(config);
  const sink = await createSink(config);
  const { restoredChainId } = config;
  const intervalMs = 1_000 * config.intervalSeconds;
  await runExporter({ chain, sources, sink, signal, monitor, log, restoredChainId, intervalMs });
  close();
}

/** Returns the monitor and the work of an export or a relayer. */
function modeOf({ name, link }: ExporterConfig, log: Logger) {
  if (link) {
    const monitor = createRelayMonitor(link.name, log);
    const work = (config: ExporterConfig, signal: AbortSignal) =>
      runRelayer(config, config.link ?? link, monitor, signal);
    return { monitor, work };
  }
  const monitor = createMonitor(name);
  return { monitor, work: (config: ExporterConfig, signal: AbortSignal) => exportWith(config, monitor, log, signal) };
}

async function run({ config, reload }: Invocation<ExporterConfig>, { log, signal }: Service): Promise<void> {
  const { monitor, work } = modeOf(config, log);
  // Probes ignore sink and sources: a restart would not help, and an unready pod could not report their faults.
  const probes = await serveProbes(config.listen, {
    scrape: withDeadlines(monitor.scrape, () => sinkDeadlines(config)),
    routes: { "/status": () => ({ status: 200, type: "application/json", body: JSON.stringify(monitor.status()) }) },
  });
  log.info({ metricsPort: probes.port }, "started");
  while (!signal.aborted) {
    const current = reload(log);
    const changed = new AbortController();
    const timer = setInterval(() => {
      if (reload(log) !== current) changed.abort();
    }, reloadMs);
    await work(current, anySignal(signal, changed.signal));
    clearInterval(timer);
  }
}

await runService({
  configure: fromConfigFile(exporterProgram),
  log: ({ config }) => ({ fields: config.link ? { link: config.link.name } : { export: config.name } }),
  maxHeapGrowthPercent: 50,
  run,
});
