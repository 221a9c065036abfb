/** A program's metrics, made from its table, together with those of its process. */
import { Counter, collectDefaultMetrics, Gauge, Histogram, Registry } from "prom-client";

export interface MetricDefinition {
  readonly type: "counter" | "gauge" | "histogram";
  /** Label names with all their values, or "open" if these are known only at run time. */
  readonly labels: Readonly<Record<string, readonly string[] | "open">>;
  readonly help: string;
  /** Upper bounds of a histogram's buckets. */
  readonly buckets?: readonly number[];
}

type MetricTable = Readonly<Record<string, MetricDefinition>>;
type Labels<Row extends MetricDefinition> = Readonly<Record<keyof Row["labels"] & string, string>>;
type Names<Table extends MetricTable, Type> = {
  [Name in keyof Table & string]: Table[Name]["type"] extends Type ? Name : never;
}[keyof Table & string];

/** prom-client's object for each metric of the table. */
export type Instruments<Table extends MetricTable> = {
  readonly [Name in keyof Table]: Instrument<keyof Table[Name]["labels"] & string>[Table[Name]["type"]];
};
type Instrument<Label extends string> = { counter: Counter<Label>; gauge: Gauge<Label>; histogram: Histogram<Label> };

/** Returns the exposition text and its content type. */
export type Scrape = () => Promise<{ readonly contentType: string; readonly text: string }>;

/** The compiler checks names and labels against the table. */
export interface TableMetrics<Table extends MetricTable> {
  count<Name extends Names<Table, "counter">>(name: Name, labels: Labels<Table[Name]>, by?: number): void;
  set<Name extends Names<Table, "gauge">>(name: Name, labels: Labels<Table[Name]>, value: number): void;
  record<Name extends Names<Table, "histogram">>(name: Name, labels: Labels<Table[Name]>, value: number): void;
  /** Removes all series of a gauge, because their values are unknown or what they describe is gone. */
  clear(name: Names<Table, "gauge">): void;
  /** Runs `refresh` before each scrape, for values that are cheaper to read then than to track. */
  beforeScrape(refresh: () => void): void;
  readonly scrape: Scrape;
}

/**
 * Interval at which the event loop's delay is sampled, ms. Each sample wakes the process. The statistics of
 * `nodejs_eventloop_lag_*` are times between samples, so they include it.
 */
export const loopSampleMs = 100;

/** Creates every metric of the table, in a registry of their own. Each series also gets `commonLabels`. */
export function createTableMetrics<Table extends MetricTable>(table: Table, commonLabels = {}): TableMetrics<Table> {
  const registry = createRegistry();
  registry.setDefaultLabels(commonLabels);
  const { counters, gauges, histograms } = registerMetrics(registry, table);
  for (const [name, gauge] of gauges) for (const labels of labelSets(table[name]!)) gauge.set(labels, 0);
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
    clear(name) {
      samples.delete(name);
      gauges.get(name)?.reset();
      // A reset leaves a gauge without labels at 0.
      gauges.get(name)?.remove({});
    },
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

/** Returns a registry that has only the metrics of this process: `process_*` and `nodejs_*`. */
export const createRegistry = (): Registry => Registry.merge([processMetrics()]);

/** Created once, because their timer and their observer of garbage collections cannot be stopped. */
function processMetrics(): Registry {
  if (ofProcess) return ofProcess;
  ofProcess = new Registry();
  collectDefaultMetrics({ register: ofProcess, eventLoopMonitoringPrecision: loopSampleMs });
  // These gauges are named like counters, which promtool refuses. Each is the sum of the gauge without the suffix.
  for (const kind of ["handles", "requests", "resources"]) ofProcess.removeSingleMetric(`nodejs_active_${kind}_total`);
  return ofProcess;
}

/** Returns the metrics by name. Counters without open labels start at 0, so rates have a first point. */
export function registerMetrics(registry: Registry, table: MetricTable) {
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
      case "gauge":
        gauges.set(name, new Gauge(options));
        break;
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

/** Describes a metric's labels for a reference page. `open`: what bounds each open label. */
export function describeLabels({ labels }: MetricDefinition, open: Readonly<Record<string, string>> = {}): string {
  const described = Object.entries(labels).map(([label, values]) => {
    const meaning = values === "open" ? open[label] : values.join(", ");
    return meaning === undefined ? `\`${label}\`` : `\`${label}\`: ${meaning}`;
  });
  return described.join("; ");
}
