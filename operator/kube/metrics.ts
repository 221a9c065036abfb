/** The operator's metrics as prom-client objects in their own registry, made from the metrics table. */
import { collectDefaultMetrics, Registry } from "prom-client";
import { registerMetrics } from "../../lib/metrics.ts";
import { type MetricName, type MetricRow, metricTable } from "./metric-definitions.ts";

type LabelsOf<Name extends MetricName> = Readonly<Record<keyof (typeof metricTable)[Name]["labels"] & string, string>>;
type NamesOf<Type extends MetricRow["type"]> = {
  [Name in MetricName]: (typeof metricTable)[Name]["type"] extends Type ? Name : never;
}[MetricName];

/** Metrics of the operator. The compiler checks names and labels against the table. */
export interface Metrics {
  readonly count: <Name extends NamesOf<"counter">>(name: Name, labels: LabelsOf<Name>, by?: number) => void;
  readonly set: <Name extends NamesOf<"gauge">>(name: Name, labels: LabelsOf<Name>, value: number) => void;
  readonly record: <Name extends NamesOf<"histogram">>(name: Name, labels: LabelsOf<Name>, value: number) => void;
  /** Removes all series of a gauge, because the objects they describe may be gone. */
  readonly clear: (name: NamesOf<"gauge">) => void;
  /**
   * Registers a function that runs before each scrape, for values that are cheaper to read then than to keep up to
   * date.
   */
  readonly beforeScrape: (refresh: () => void) => void;
  readonly scrape: () => Promise<{ readonly contentType: string; readonly text: string }>;
}

/** Creates every metric of the table. */
export function createMetrics(): Metrics {
  const registry = new Registry();
  // Period in ms of the timer by which prom-client measures the event loop's delay; 10 by default.
  collectDefaultMetrics({ register: registry, eventLoopMonitoringPrecision: 100 });
  const { counters, gauges, histograms } = registerMetrics(registry, metricTable);
  const refreshers: (() => void)[] = [];

  return {
    count: (name, labels, by = 1) => counters.get(name)?.inc(labels, by),
    set: (name, labels, value) => gauges.get(name)?.set(labels, value),
    record: (name, labels, value) => histograms.get(name)?.observe(labels, value),
    clear: (name) => gauges.get(name)?.reset(),
    beforeScrape: (refresh) => void refreshers.push(refresh),
    scrape: async () => {
      for (const refresh of refreshers) refresh();
      return { contentType: registry.contentType, text: await registry.metrics() };
    },
  };
}
