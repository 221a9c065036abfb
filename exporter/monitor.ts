/** An export's status and metrics, and the HTTP server for both. */

import { createServer, type Server } from "node:http";
import { Registry } from "prom-client";
import { registerMetrics } from "../lib/metrics.ts";
import type { Progress } from "./export.ts";
import { metricTable } from "./metrics-table.ts";
import type { ExportStatus, StopReason } from "./status.ts";

type MetricName = keyof typeof metricTable;
const maxMessageLength = 1_000;

export function createMonitor(name: string) {
  const registry = new Registry();
  registry.setDefaultLabels({ export: name });
  const { counters, gauges } = registerMetrics(registry, metricTable);
  let state: Omit<ExportStatus, "lagSeconds"> = { phase: "Starting", reason: "", message: "", height: 0 };
  let completeUntil = 0;

  /** The lag is measured by the own clock, so it also grows while a call hangs or sources withhold blocks. */
  function status(): ExportStatus {
    if (completeUntil === 0 || state.reason === "SourcesUnavailable") return state;
    return { ...state, lagSeconds: Math.max(0, Math.round((Date.now() - completeUntil) / 1_000)) };
  }

  function metrics(): Promise<string> {
    const { height, lagBlocks, lagSeconds, reason } = status();
    const set = (metric: MetricName, value: number | undefined, labels = {}) =>
      value === undefined ? gauges.get(metric)!.remove(labels) : gauges.get(metric)!.set(labels, value);
    set("swarm_exporter_height", height);
    set("swarm_exporter_lag_blocks", lagBlocks);
    set("swarm_exporter_lag_seconds", lagSeconds);
    for (const each of metricTable.swarm_exporter_stopped.labels.reason)
      set("swarm_exporter_stopped", Number(each === reason), { reason: each });
    return registry.metrics();
  }

  const count = (metric: MetricName, value = 1, labels = {}) => counters.get(metric)!.inc(labels, value);
  return {
    registry,
    status,
    metrics,
    count,
    opened(height: number): void {
      state = { ...state, height };
    },
    progressed({ height, head, time, bookings }: Progress): void {
      const lag = head > 0 && { lagBlocks: Math.max(0, head - height) };
      state = { phase: "Exporting", reason: "", message: "", height, ...lag };
      completeUntil = time;
      count("swarm_exporter_bookings_total", bookings);
    },
    stopped(reason: StopReason, message: string): void {
      state = { phase: "Stopped", reason, message: message.slice(0, maxMessageLength), height: state.height };
    },
  };
}

export type Monitor = ReturnType<typeof createMonitor>;

/** Probes ignore sink and sources: a restart would not help, and an unready pod could not report their faults. */
export function createMonitorServer({ registry, status, metrics }: Monitor): Server {
  return createServer(async ({ url = "" }, response) => {
    const send = (code: number, type: string, body: string) =>
      response.writeHead(code, { "content-type": type }).end(body);
    switch (url.split("?")[0]) {
      case "/metrics":
        return send(200, registry.contentType, await metrics());
      case "/status":
        return send(200, "application/json", JSON.stringify(status()));
      case "/healthz":
      case "/readyz":
        return send(200, "text/plain", "ok\n");
      default:
        return send(404, "text/plain", "not found\n");
    }
  });
}
