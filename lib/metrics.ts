/** Creates prom-client objects from a table of metrics. */
import { Counter, Gauge, Histogram, type Registry } from "prom-client";

export interface MetricDefinition {
  readonly type: "counter" | "gauge" | "histogram";
  /** Label names with all their values, or "open" if these are known only at run time. */
  readonly labels: Readonly<Record<string, readonly string[] | "open">>;
  readonly help: string;
  /** Upper bounds of a histogram's buckets. */
  readonly buckets?: readonly number[];
}

/** Returns the metrics by name. Counters and gauges without open labels start at 0, so rates have a first point. */
export function registerMetrics(registry: Registry, table: Readonly<Record<string, MetricDefinition>>) {
  const counters = new Map<string, Counter>();
  const gauges = new Map<string, Gauge>();
  const histograms = new Map<string, Histogram>();
  for (const [name, row] of Object.entries(table)) {
    const options = { name, help: row.help, labelNames: Object.keys(row.labels), registers: [registry] };
    switch (row.type) {
      case "counter": {
        const counter = new Counter(options);
        for (const labels of labelSets(row)) counter.inc(labels, 0);
        counters.set(name, counter);
        break;
      }
      case "gauge": {
        const gauge = new Gauge(options);
        for (const labels of labelSets(row)) gauge.set(labels, 0);
        gauges.set(name, gauge);
        break;
      }
      case "histogram":
        histograms.set(name, new Histogram({ ...options, ...(row.buckets ? { buckets: [...row.buckets] } : {}) }));
        break;
    }
  }
  return { counters, gauges, histograms };
}

/** Returns every combination of a row's label values; none when a label is open. */
function labelSets(row: MetricDefinition): readonly Record<string, string>[] {
  let sets: Record<string, string>[] = [{}];
  for (const [label, values] of Object.entries(row.labels)) {
    if (values === "open") return [];
    sets = sets.flatMap((set) => values.map((value) => ({ ...set, [label]: value })));
  }
  return sets;
}
