/** Reads the validators' metrics (docs/reference/metrics.md). */
import { loopSampleMs } from "../lib/service/metrics.ts";

/** Returns the metrics in Prometheus' text format. */
export async function scrapeMetrics(metricsUrl: string): Promise<string> {
  return (await fetch(`${metricsUrl}/metrics`)).text();
}

/** Sum of a metric's series. `label`, like `result="settled"`, selects some of them. */
export function sumOf(scraped: string, metric: string, label = ""): number {
  const series = [...scraped.matchAll(new RegExp(`^${metric}\\{([^}]*)\\} (\\S+)$`, "gm"))];
  if (series.length === 0) throw new Error(`the validators have no metric ${metric}`);
  return series.reduce((sum, [, labels = "", value]) => sum + (labels.includes(label) ? Number(value) : 0), 0);
}

/** 99th percentile of the event loop's delay since the scrape before, ms. */
export const loopDelayP99 = (scraped: string): number =>
  1000 * sumOf(scraped, "nodejs_eventloop_lag_p99_seconds") - loopSampleMs;

/** Seconds by stage since the process began, from `stage_seconds_total`. */
export async function stageSeconds(metricsUrl: string): Promise<ReadonlyMap<string, number>> {
  const stages = new Map<string, number>();
  for (const [, stage, seconds] of (await scrapeMetrics(metricsUrl)).matchAll(
    /^stage_seconds_total\{[^}]*stage="([^"]+)"[^}]*\} (\S+)$/gm,
  ))
    if (stage !== undefined) stages.set(stage, Number(seconds));
  if (stages.size === 0) throw new Error(`${metricsUrl} counts no stages`);
  return stages;
}
