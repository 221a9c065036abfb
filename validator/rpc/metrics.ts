/** Creates the prom-client objects of the metrics table, in a registry of their own. */
import { collectDefaultMetrics, Registry } from "prom-client";
import { registerMetrics } from "../../lib/metrics.ts";
import { loopSampleMs, type MetricName, type MetricRow, metricTable } from "./metrics-table.ts";

type LabelsOf<Name extends MetricName> = Readonly<Record<keyof (typeof metricTable)[Name]["labels"] & string, string>>;
type NamesOf<Type extends MetricRow["type"]> = {
  [Name in MetricName]: (typeof metricTable)[Name]["type"] extends Type ? Name : never;
}[MetricName];

/** The validator's metrics. The compiler checks names and labels against the table. */
export interface Metrics {
  readonly count: <Name extends NamesOf<"counter">>(name: Name, labels: LabelsOf<Name>, by?: number) => void;
  readonly set: <Name extends NamesOf<"gauge">>(name: Name, labels: LabelsOf<Name>, value: number) => void;
  readonly record: <Name extends NamesOf<"histogram">>(name: Name, labels: LabelsOf<Name>, value: number) => void;
  /** Runs `refresh` before each scrape, for values that are cheaper to read then than to track. */
  readonly beforeScrape: (refresh: () => void) => void;
  /** Returns the exposition text and its content type. */
  readonly scrape: () => Promise<{ readonly contentType: string; readonly text: string }>;
}

/** Creates every metric of the table. */
export function createMetrics(seat: string): Metrics {
  const registry = Registry.merge([processMetrics()]);
  registry.setDefaultLabels({ seat });
  const { counters, gauges, histograms } = registerMetrics(registry, metricTable);
  const refreshers: (() => void)[] = [];

  /** Counts and newest values since the last scrape, by metric and labels: the library takes far longer for each. */
  const samples = new Map<string, Map<string, Sample>>();

  function sampleOf(name: string, labels: Sample["labels"]): Sample {
    const values = Object.values(labels);
    const key = values.length === 1 ? (values[0] as string) : values.join("\n");
    const known = samples.get(name)?.get(key);
    if (known) return known;
    const sample = { labels, value: 0 };
    samples.set(name, (samples.get(name) ?? new Map<string, Sample>()).set(key, sample));
    return sample;
  }

  function flushSamples(): void {
    for (const [name, series] of samples)
      for (const { labels, value } of series.values()) {
        counters.get(name)?.inc(labels, value);
        gauges.get(name)?.set(labels, value);
      }
    samples.clear();
  }

  return {
    count(name, labels, by = 1) {
      sampleOf(name, labels).value += by;
    },
    set(name, labels, value) {
      sampleOf(name, labels).value = value;
    },
    record: (name, labels, value) => histograms.get(name)?.observe(labels, value),
    beforeScrape: (refresh) => void refreshers.push(refresh),
    scrape: async () => {
      for (const refresh of refreshers) refresh();
      flushSamples();
      return { contentType: registry.contentType, text: await registry.metrics() };
    },
  };
}

interface Sample {
  readonly labels: Readonly<Record<string, string>>;
  value: number;
}

let ofProcess: Registry | undefined;

/** Created once, because their timer and their observer of garbage collections cannot be stopped. */
function processMetrics(): Registry {
  if (ofProcess) return ofProcess;
  ofProcess = new Registry();
  collectDefaultMetrics({ register: ofProcess, eventLoopMonitoringPrecision: loopSampleMs });
  return ofProcess;
}
