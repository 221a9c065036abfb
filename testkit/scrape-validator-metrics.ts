/** Reads the validators' metrics (docs/reference/metrics.md). */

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
