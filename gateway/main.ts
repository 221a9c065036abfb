/** The gateway's process: `node gateway/main.ts --config FILE`. */

import { listen } from "../lib/net/listen-host.ts";
import { fromConfigFile, type Invocation } from "../lib/service/arguments.ts";
import { reloadMs } from "../lib/service/config.ts";
import { followLogLevel } from "../lib/service/log.ts";
import { serveProbes } from "../lib/service/probes.ts";
import { reachRoutes } from "../lib/service/reach.ts";
import { runService, type Service } from "../lib/service/run.ts";
import type { Spans } from "../lib/tracing/exporter.ts";
import { openGateway } from "./gateway.ts";
import { gatewayProbes } from "./http/probes.ts";
import { type GatewayConfig, gatewayProgram, overridePorts } from "./runtime/config.ts";
import { awaitCertificate } from "./runtime/group-certificate.ts";
import { createGatewayServers } from "./servers.ts";
import { exportSpans } from "./tracing/tracing.ts";

/**
 * Grace period for requests that wait for their outcomes. Instant payments have theirs within 20 s
 * unless the chain stalls. Together with the pod's preceding sleep, it is below the pod's 30 s limit.
 */
const graceMs = 20_000;

async function run({ reload }: Invocation<GatewayConfig>, { log, signal, stopping }: Service): Promise<void> {
  followLogLevel(log, () => reload(log).log.level);
  const spans = await exportSpans(process.env, log);
  while ((await serve(() => reload(log), { log, signal, stopping }, spans)) === "outdated" && !signal.aborted)
    log.info("starting again on the new chain");
  await spans?.close();
}

/** Serves until a stop signal arrives, or the validators are on another chain. */
async function serve(
  readConfig: () => GatewayConfig,
  service: Pick<Service, "log" | "signal" | "stopping">,
  spans?: Spans,
) {
  const { log, signal, stopping } = service;
  const stopped = stopping.then(() => "stopped" as const);
  const config = overridePorts(await awaitCertificate(readConfig, log, signal), process.env);
  if (signal.aborted) return stopped;
  // Opening may wait for a key's device, and there is nothing to drain yet.
  const gateway = await Promise.race([openGateway(config, log, Date.now, spans), stopped]);
  if (gateway === "stopped") return gateway;

  const { server, grpc, drain } = await createGatewayServers(gateway, log);
  const { host, tls } = config.listen;
  const grpcPort = grpc && (await listen(grpc.server, { host, port: config.listen.grpcPort! }));
  const port = await listen(server, config.listen);
  // Banks have no business with the causes, so only the metrics port has them.
  const routes = reachRoutes(() => [...gateway.unreachedKeys(), ...gateway.revocationLists.unreached()]);
  const probes = config.metrics && (await serveProbes(config.metrics, { ...gatewayProbes(gateway), routes }));
  log.info({ host, port, grpcPort, metricsPort: probes?.port, tls: tls !== undefined }, "started");

  const reloadTimer = setInterval(() => gateway.useValidators(readConfig()), reloadMs);

  const reason = await Promise.race([stopped, gateway.outdated.then(() => "outdated" as const), gateway.failed]);
  clearInterval(reloadTimer);
  await drain(AbortSignal.timeout(graceMs));
  await probes?.close();
  await gateway.close();
  return reason;
}

await runService({
  configure: fromConfigFile(gatewayProgram),
  log: ({ config }) => ({ level: config.log.level, fields: { name: "gateway" } }),
  // Under a pod's memory limit V8 would mark the whole heap once a second, for a fifth of a busy gateway's CPU.
  // With 120, a busy one passes 400 MB.
  maxHeapGrowthPercent: 90,
  run,
});
