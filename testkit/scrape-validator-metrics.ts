/** Reads the validators' metrics (docs/reference/metrics.md). */

/** Sum of a metric's series. `label`, like `result="settled"`, selects some of them. */
export function sumOf(scraped: string, metric: string, label = ""): number {
  const series = [...scraped.matchAll(new RegExp(`^${metric}\\{([^}]*)\\} (\\S+)$`, "gm"))];
  if (series.length === 0) throw new Error(`the validators have no metric ${metric}`);
  return series.reduce((sum, [, labels = "", value]) => sum + (labels.includes(label) ? Number(value) : 0), 0);
}
