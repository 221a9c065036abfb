/** The gateway's process: `node gateway/main.ts --config FILE`. */
import type { Server } from "node:http";
import type { AddressInfo } from "node:net";
import { parseArgs } from "node:util";
import { pino } from "pino";
import { openGateway } from "./gateway.ts";
import { untilSettled } from "./graceful-shutdown.ts";
import { createGatewayServer, createMetricsServer } from "./http/server.ts";
import { readConfig } from "./runtime/config.ts";
import { startTelemetry } from "./runtime/telemetry.ts";

const { values } = parseArgs({ options: { config: { type: "string" } } });
const log = pino({ name: "gateway", level: process.env["LOG_LEVEL"] ?? "info" });

/** Exit code for a configuration that cannot work, so that a restart is pointless. */
const EX_CONFIG = 78;

/** Interval between checks of the configuration, ms. */
const configMs = 2_000;

/**
 * Time for answers under way and for outcomes of accepted payments, ms. Instant payments have theirs after 10 s, unless
 * no blocks come. With the pod's sleep before it, it is less than the 30 s in which a pod must end.
 */
const graceMs = 20_000;

async function main(): Promise<void> {
  const { config: file } = values;
  if (file === undefined) return void fail("--config FILE is needed");
  const flush = startTelemetry(process.env);
  while ((await serve(file)) === "outdated") log.info("starting again with the records of the new chain");
  await flush();
  log.info("stopped");
}

/** Serves until the gateway is told to stop, or has to open the records of another chain. */
async function serve(file: string): Promise<"stopped" | "outdated"> {
  const read = await readConfig(file);
  if (read.kind === "invalid") return fail(read.message);
  const { config } = read;
  const opened = await openGateway(config, log);
  if (opened.kind === "invalid") return fail(opened.message);
  const { gateway } = opened;

  const { server, drain } = createGatewayServer(gateway, log);
  await listen(server, config.listen);
  const metrics = createMetricsServer(gateway);
  if (config.metrics) await listen(metrics, config.metrics);
  const { port } = server.address() as AddressInfo;
  log.info({ host: config.listen.host, port, tls: config.listen.tls !== undefined }, "listening");

  // Seats change hands while the gateway runs. A file that cannot be read, a half-written one for example, changes
  // nothing.
  const looking = setInterval(async () => {
    const now = await readConfig(file);
    if (now.kind === "ok") gateway.useValidators(now.config.validators);
  }, configMs);

  const reason = await Promise.race([untilStopped(), gateway.outdated.then(() => "outdated" as const), gateway.failed]);
  clearInterval(looking);
  const grace = AbortSignal.timeout(graceMs);
  await drain.end(grace, untilSettled(gateway, grace));
  // Files that were under way have been accepted meanwhile.
  await untilSettled(gateway, grace);
  if (reason === "stopped" && gateway.files.hasOpen())
    log.warn("accepted payments have no outcome yet: this gateway sees to them when it starts again");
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
    server.listen(port, host, () => {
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
