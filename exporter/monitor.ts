/** An export's status and metrics. */
import { createTableMetrics } from "../lib/service/metrics.ts";
import type { Progress } from "./export.ts";
import { metricTable } from "./metrics-table.ts";
import type { ExportStatus, StopReason } from "./status.ts";

const maxMessageLength = 1_000;
/** A sink that has taken none of the waiting blocks for this long counts as stopped, ms, whether or not a call has failed. */
export const maxStallMs = 60_000;

export function createMonitor(name: string) {
  const metrics = createTableMetrics(metricTable, { export: name });
  let state: Omit<ExportStatus, "lagSeconds"> = { phase: "Starting", reason: "", message: "", height: 0 };
  let completeUntil = 0;
  let head = 0;
  /** Since when the sink has stood at its height although it was given a later block, by `Date.now()`. */
  let stalledSince: number | undefined;

  function moveTo(height: number): void {
    if (height !== state.height) stalledSince = undefined;
    const lag = head > 0 && state.phase !== "Stopped" && { lagBlocks: Math.max(0, head - height) };
    state = { ...state, height, ...lag };
  }

  function stateOrStall(): typeof state {
    const stalledMs = Date.now() - (stalledSince ?? Date.now());
    if (state.phase === "Stopped" || stalledMs < maxStallMs) return state;
    const message = `the sink has not taken block ${state.height + 1} for ${Math.round(stalledMs / 1_000)} s`;
    return { ...state, phase: "Stopped", reason: "SinkUnavailable", message };
  }

  /** The lag is measured by the own clock, so it also grows while a call hangs or sources withhold blocks. */
  function status(): ExportStatus {
    const now = stateOrStall();
    if (completeUntil === 0 || now.reason === "SourcesUnavailable") return now;
    return { ...now, lagSeconds: Math.max(0, Math.round((Date.now() - completeUntil) / 1_000)) };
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
    opened: moveTo,
    sawHead(height: number): void {
      head = height;
      moveTo(state.height);
      stalledSince ??= Date.now();
    },
    progressed({ height, head: newest, time, bookings }: Progress): void {
      head = newest;
      state = { phase: "Exporting", reason: "", message: "", height: state.height };
      moveTo(height);
      // If later blocks are missing now, it is the sources that owe them.
      stalledSince = undefined;
      completeUntil = time;
      metrics.count("swarm_exporter_bookings_total", {}, bookings);
    },
    stopped(reason: StopReason, message: string): void {
      state = { phase: "Stopped", reason, message: message.slice(0, maxMessageLength), height: state.height };
    },
  };
}

export type Monitor = ReturnType<typeof createMonitor>;
