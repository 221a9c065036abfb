/** The gateway's process: `node gateway/main.ts --config FILE`. */

import type { AddressInfo, Server } from "node:net";
import { parseArgs } from "node:util";
import { setFlagsFromString } from "node:v8";
import { pino } from "pino";
import { applyKeyExchangePolicy } from "../lib/net/key-exchange.ts";
import { listenHost } from "../lib/net/listen-host.ts";
import { awaitPendingOutcomes } from "./drain-pending-outcomes.ts";
import { openGateway } from "./gateway.ts";
import { createMetricsServer } from "./http/server.ts";
import { overridePorts, readConfig } from "./runtime/config.ts";
import { startTelemetry } from "./runtime/telemetry.ts";
import { createGatewayServers } from "./servers.ts";

const { values } = parseArgs({ options: { config: { type: "string" } } });
const log = pino({ name: "gateway", level: process.env["LOG_LEVEL"] ?? "info" });

/** Exit code for a configuration that cannot work, so that a restart is pointless. */
const EX_CONFIG = 78;

/** Interval between checks of the configuration, ms. */
const configReloadMs = 2_000;

/**
 * Grace period for in-flight requests and for outcomes of accepted payments. Instant payments have theirs within 20 s
 * unless the chain stalls. Together with the pod's preceding sleep, it is below the pod's 30 s limit.
 */
const graceMs = 20_000;

async function main(): Promise<void> {
  applyKeyExchangePolicy();
  const { config: file } = values;
  if (file === undefined) return void fail("--config FILE is needed");
  // Under a pod's memory limit V8 would mark the whole heap once a second, for a fifth of a busy gateway's CPU.
  setFlagsFromString("--heap-growing-percent=120");
  const flush = startTelemetry(process.env);
  while ((await serve(file)) === "outdated") log.info("starting again with the records of the new chain");
  await flush();
  log.info("stopped");
}

/** Serves until a stop signal arrives, or the gateway must open another chain's records. */
async function serve(file: string): Promise<"stopped" | "outdated"> {
  const stored = await readConfig(file);
  const read = stored.kind === "ok" ? overridePorts(stored.config, process.env) : stored;
  if (read.kind === "invalid") return fail(read.message);
  const { config } = read;
  const opened = await openGateway(config, log);
  if (opened.kind === "invalid") return fail(opened.message);
  const { gateway } = opened;

  const { server, grpc, drain } = await createGatewayServers(gateway, log);
  if (grpc) await listen(grpc.server, { host: config.listen.host, port: config.listen.grpcPort! });
  await listen(server, config.listen);
  const metrics = createMetricsServer(gateway);
  if (config.metrics) await listen(metrics, config.metrics);
  const { port } = server.address() as AddressInfo;
  const grpcPort = (grpc?.server.address() as AddressInfo | undefined)?.port;
  log.info({ host: config.listen.host, port, grpcPort, tls: config.listen.tls !== undefined }, "listening");

  // Validators change at run time. An unreadable file, such as a half-written one, is ignored.
  const reloadTimer = setInterval(async () => {
    const now = await readConfig(file);
    if (now.kind === "ok") gateway.useValidators(now.config);
  }, configReloadMs);

  const reason = await Promise.race([untilStopped(), gateway.outdated.then(() => "outdated" as const), gateway.failed]);
  clearInterval(reloadTimer);
  const grace = AbortSignal.timeout(graceMs);
  await drain(grace, () => awaitPendingOutcomes(gateway, grace));
  // In-flight files have been accepted meanwhile.
  await awaitPendingOutcomes(gateway, grace);
  if (reason === "stopped" && gateway.files.hasOpen())
    log.warn("accepted payments have no outcome yet: this gateway resumes them after a restart");
  metrics.close();
  metrics.closeAllConnections();
  await gateway.close();
  return reason;
}

let stopped: Promise<"stopped"> | undefined;

/** Resolves at the first signal to stop. Until it is called, a signal ends the process at once. */
function untilStopped(): Promise<"stopped"> {
  stopped ??= new Promise((resolve) => {
    process.once("SIGTERM", () => resolve("stopped"));
    process.once("SIGINT", () => resolve("stopped"));
  });
  return stopped;
}

function listen(server: Server, { port, host }: { readonly port: number; readonly host: string }): Promise<void> {
  return new Promise((resolve, reject) => {
    server.once("error", reject);
    server.listen(port, listenHost(host), () => {
      server.off("error", reject);
      resolve();
    });
  });
}

function fail(message: string): "stopped" {
  log.fatal(message);
  process.exitCode = EX_CONFIG;
  return "stopped";
}

await main();
