/** Runs an export until it is stopped, through every failure of its sink and its sources. */

import type { Logger } from "pino";
import { sleep } from "../lib/async/sleep.ts";
import { createExport, type ExportOptions } from "./export.ts";
import type { Monitor } from "./monitor.ts";
import { CursorMovedError, FencedError, SinkRefusedError } from "./sink.ts";
import { ExportStoppedError, messageOf, type StopReason } from "./status.ts";

export interface ExporterOptions
  extends Pick<ExportOptions, "chain" | "restoredChainId" | "sources" | "sink" | "signal"> {
  readonly intervalMs: number;
  readonly monitor: Monitor;
  readonly log: Pick<Logger, "info" | "warn" | "error">;
}

const retryMs = 1_000;
const maxRetryMs = 30_000;
const yieldMs = 10_000;

function reasonOf(error: unknown): StopReason {
  if (error instanceof ExportStoppedError) return error.reason;
  return error instanceof SinkRefusedError ? "SinkRefused" : "SinkUnavailable";
}

/** Resolves after the signal has aborted, when the last commit has ended. */
export async function runExporter(options: ExporterOptions): Promise<void> {
  const { chain, restoredChainId, sources, sink, monitor, log, signal } = options;
  let failures = 0;
  const { catchUp, close } = createExport({
    chain,
    restoredChainId,
    sources,
    sink,
    signal,
    onOpened: (cursor) => monitor.opened(cursor?.height ?? 0),
    onHead: monitor.sawHead,
    onProgress(progress) {
      if (monitor.status().phase !== "Exporting") log.info({ height: progress.height }, "exporting");
      monitor.progressed(progress);
      failures = 0;
    },
    onRefused(source, reason) {
      monitor.count("swarm_exporter_refused_ranges_total", { source });
      log.warn({ source, reason }, "range-refused");
    },
    onStartedFromBalances: (height) => log.warn({ height }, "started-from-balances"),
    onRestored: ({ before, to }) =>
      log.warn({ chainId: to.chainId, above: to.height, upTo: before.height }, "bookings-reversed"),
  });

  /** Returns the pause before the next attempt, ms. */
  function reportFailure(error: unknown): number {
    if (signal.aborted) return 0;
    const pauseMs = Math.min(++failures * retryMs, maxRetryMs);
    if (error instanceof CursorMovedError || error instanceof FencedError) {
      monitor.count("swarm_exporter_conflicts_total", {});
      log.warn({ error: error.message }, "commit-lost");
      // Opening a sink may fence the other exporter, which needs time to make progress.
      return (pauseMs + yieldMs) * (1 + Math.random());
    }
    monitor.stopped(reasonOf(error), messageOf(error));
    log.error({ reason: reasonOf(error), error: messageOf(error) }, "export-stopped");
    return pauseMs;
  }

  // A validator can prove balances only for a while after it was last asked.
  const awaitsBalances = () => options.chain.startFromBalances && monitor.status().height === 0;
  const intervalMs = () => (awaitsBalances() ? retryMs : options.intervalMs);
  while (!signal.aborted) await sleep(await catchUp().then(intervalMs, reportFailure), signal);
  await close();
}
