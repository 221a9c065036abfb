/** An export's status and metrics. */
import { createTableMetrics } from "../lib/service/metrics.ts";
import type { Progress } from "./export.ts";
import { metricTable } from "./metrics-table.ts";
import type { ExportStatus, StopReason } from "./status.ts";

const maxMessageLength = 1_000;

export function createMonitor(name: string) {
  const metrics = createTableMetrics(metricTable, { export: name });
  let state: Omit<ExportStatus, "lagSeconds"> = { phase: "Starting", reason: "", message: "", height: 0 };
  let completeUntil = 0;

  /** The lag is measured by the own clock, so it also grows while a call hangs or sources withhold blocks. */
  function status(): ExportStatus {
    if (completeUntil === 0 || state.reason === "SourcesUnavailable") return state;
    return { ...state, lagSeconds: Math.max(0, Math.round((Date.now() - completeUntil) / 1_000)) };
  }

  metrics.beforeScrape(() => {
    const { height, lagBlocks, lagSeconds, reason } = status();
    metrics.set("swarm_exporter_height", {}, height);
    if (lagBlocks === undefined) metrics.clear("swarm_exporter_lag_blocks");
    else metrics.set("swarm_exporter_lag_blocks", {}, lagBlocks);
    if (lagSeconds === undefined) metrics.clear("swarm_exporter_lag_seconds");
    else metrics.set("swarm_exporter_lag_seconds", {}, lagSeconds);
    for (const each of metricTable.swarm_exporter_stopped.labels.reason)
      metrics.set("swarm_exporter_stopped", { reason: each }, Number(each === reason));
  });

  return {
    status,
    scrape: metrics.scrape,
    count: metrics.count,
    opened(height: number): void {
      state = { ...state, height };
    },
    progressed({ height, head, time, bookings }: Progress): void {
      const lag = head > 0 && { lagBlocks: Math.max(0, head - height) };
      state = { phase: "Exporting", reason: "", message: "", height, ...lag };
      completeUntil = time;
      metrics.count("swarm_exporter_bookings_total", {}, bookings);
    },
    stopped(reason: StopReason, message: string): void {
      state = { phase: "Stopped", reason, message: message.slice(0, maxMessageLength), height: state.height };
    },
  };
}

export type Monitor = ReturnType<typeof createMonitor>;
