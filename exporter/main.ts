/** The exporter's process: one sink, no volume and no election. */

import { once } from "node:events";
import { readFileSync } from "node:fs";
import { parseArgs } from "node:util";
import { setFlagsFromString } from "node:v8";
import { type Logger, pino } from "pino";
import { collectDefaultMetrics } from "prom-client";
import { z } from "zod";
import { applyKeyExchangePolicy } from "../lib/net/key-exchange.ts";
import { listenHost } from "../lib/net/listen-host.ts";
import { exportedChainOf } from "./chain.ts";
import { exporterSchema } from "./config.ts";
import { connectSources } from "./connect-sources.ts";
import { createSink } from "./create-sink.ts";
import { runExporter } from "./exporter.ts";
import { createMonitor, createMonitorServer, type Monitor } from "./monitor.ts";
import { messageOf } from "./status.ts";

const help = `exporter --config FILE

Writes the chain's bookings to PostgreSQL, Kafka or Fabric, each exactly once, until SIGTERM or SIGINT.

docs/integration/exports.md describes FILE.
`;

const reloadMs = 2_000;
const explain = (error: unknown) => (error instanceof z.ZodError ? z.prettifyError(error) : messageOf(error));

function parseConfig(text: string) {
  const config = exporterSchema.parse(JSON.parse(text));
  return { text, config, chain: exportedChainOf(config) };
}

type Loaded = ReturnType<typeof parseConfig>;

/** Exports until the file has another valid configuration, which it returns, or until `stop` aborts. */
async function runUntilChanged(file: string, loaded: Loaded, monitor: Monitor, log: Logger, stop: AbortSignal) {
  const { config, chain } = loaded;
  const changed = new AbortController();
  let [next, seen] = [loaded, loaded.text];
  const timer = setInterval(() => {
    try {
      const text = readFileSync(file, "utf8");
      if (text === seen) return;
      seen = text;
      next = parseConfig(text);
      changed.abort();
    } catch (error) {
      log.error({ error: explain(error) }, "configuration-refused");
    }
  }, reloadMs);
  const { sources, close } = connectSources(config);
  const sink = await createSink(config);
  const signal = AbortSignal.any([stop, changed.signal]);
  const settings = { restoredChainId: config.restoredChainId, intervalMs: 1_000 * config.intervalSeconds };
  await runExporter({ chain, sources, sink, signal, monitor, log, ...settings });
  clearInterval(timer);
  close();
  return next;
}

async function main(): Promise<number> {
  applyKeyExchangePolicy();
  const { values } = parseArgs({ options: { config: { type: "string" }, help: { type: "boolean", short: "h" } } });
  if (values.help || values.config === undefined) {
    process.stderr.write(help);
    return values.help ? 0 : 2;
  }
  // By default V8 lets the heap grow to four times what is live.
  setFlagsFromString("--heap-growing-percent=50");
  const stop = new AbortController();
  for (const signal of ["SIGTERM", "SIGINT"]) process.once(signal, () => stop.abort());
  let loaded = parseConfig(readFileSync(values.config, "utf8"));
  const { name, listen } = loaded.config;
  const log = pino({ base: { export: name }, messageKey: "event", formatters: { level: (level) => ({ level }) } });
  const monitor = createMonitor(name);
  collectDefaultMetrics({ register: monitor.registry });
  await once(createMonitorServer(monitor).listen(listen.port, listenHost(listen.host)), "listening");
  while (!stop.signal.aborted) loaded = await runUntilChanged(values.config, loaded, monitor, log, stop.signal);
  return 0;
}

try {
  process.exit(await main());
} catch (error) {
  process.stderr.write(`${explain(error)}\n`);
  process.exit(1);
}
