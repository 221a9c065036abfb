/**
 * Builds PromQL selectors from the tables of the programs' metrics. A renamed metric, or a removed label or value,
 * fails to compile, so that no panel or alert breaks unnoticed.
 */
import type { metricTable as exporterTable, relayMetricTable } from "../../exporter/metrics-table.ts";
import type { metricTable as gatewayTable } from "../../gateway/runtime/metrics.ts";
import type { MetricDefinition } from "../../lib/service/metrics.ts";
import type { metricTable as nettingTable } from "../../netting/metrics-table.ts";
import type { metricTable as operatorTable } from "../../operator/kube/metric-definitions.ts";
import type { metricTable as validatorTable } from "../../validator/rpc/monitoring/metrics-table.ts";

/** Metrics of prom-client that are used here. */
interface ProcessTable {
  readonly process_resident_memory_bytes: { readonly type: "gauge"; readonly labels: object };
  readonly process_cpu_seconds_total: { readonly type: "counter"; readonly labels: object };
  readonly nodejs_eventloop_lag_p99_seconds: { readonly type: "gauge"; readonly labels: object };
}
type Table = typeof validatorTable &
  typeof operatorTable &
  typeof nettingTable &
  typeof exporterTable &
  typeof relayMetricTable &
  typeof gatewayTable &
  ProcessTable;

type NamesOf<Type extends MetricDefinition["type"]> = {
  [Name in keyof Table]: Table[Name]["type"] extends Type ? Name : never;
}[keyof Table];
type ValueOf<Values> = Values extends readonly (infer Value)[] ? Value : string;
/** A label matches one value or any of several. */
type Labels<Name extends keyof Table> = {
  readonly [Label in keyof Table[Name]["labels"]]?:
    | ValueOf<Table[Name]["labels"][Label]>
    | readonly ValueOf<Table[Name]["labels"][Label]>[];
};

export interface Selectors {
  /** Series of a counter or a gauge. */
  readonly of: <Name extends NamesOf<"counter" | "gauge">>(name: Name, labels?: Labels<Name>) => string;
  /** Buckets of a histogram. */
  readonly buckets: <Name extends NamesOf<"histogram">>(name: Name, labels?: Labels<Name>) => string;
  /** Number of values that a histogram has recorded. */
  readonly counts: <Name extends NamesOf<"histogram">>(name: Name, labels?: Labels<Name>) => string;
}

/** `scope` is a matcher that every selector gets in addition to its own, such as `swarm="$swarm"`; "" for none. */
export function createSelectors(scope: string): Selectors {
  const select = (name: string, labels: Readonly<Record<string, unknown>> = {}): string => {
    const matchers = Object.entries(labels).map(([label, value]) =>
      Array.isArray(value) ? `${label}=~"${value.join("|")}"` : `${label}="${value}"`,
    );
    const all = [...(scope === "" ? [] : [scope]), ...matchers].join(",");
    return all === "" ? name : `${name}{${all}}`;
  };
  return {
    of: select,
    buckets: (name, labels) => select(`${name}_bucket`, labels),
    counts: (name, labels) => select(`${name}_count`, labels),
  };
}
