/**
 * The naming rules of `promtool check metrics`, which the suite `extensions` runs. A scrape lacks the metrics that have
 * no series yet, so this reads the tables.
 */
import { readFileSync } from "node:fs";
import { expect, test } from "vitest";
import { parse, parseAllDocuments } from "yaml";
import { metricTable as exporter, relayMetricTable as relayer } from "../../exporter/metrics-table.ts";
import { metricTable as gateway } from "../../gateway/runtime/metrics.ts";
import { createTableMetrics, type MetricDefinition } from "../../lib/service/metrics.ts";
import { metricTable as netting } from "../../netting/metrics-table.ts";
import { metricTable as operator } from "../../operator/kube/metric-definitions.ts";
import { metricTable as validator } from "../../validator/rpc/monitoring/metrics-table.ts";

/** Only units of time and data: nothing here measures anything else. */
const DERIVED_UNIT = /^(minutes|hours|days|weeks|.*bits|.+seconds|.+bytes)$/;
const ABBREVIATED_UNIT = /^([mun]?s|sec|[kmgtp]?b|m|h|d)$/;

function brokenRules(name: string, { type, labels, help }: MetricDefinition): string[] {
  const words = name.split("_");
  const rules = {
    "has a help text": help !== "",
    "is in snake case, like its labels": [name, ...Object.keys(labels)].every((each) => /^[a-z][a-z\d_]*$/.test(each)),
    "ends in _total exactly if it is a counter": name.endsWith("_total") === (type === "counter"),
    "has no suffix of a histogram's series": !/_(bucket|count|sum)$/.test(name),
    "has no reserved label": !("le" in labels || "quantile" in labels),
    "names no type": !words.some((word) => /^(counter|gauge|histogram|summary)$/.test(word)),
    "is in seconds or bytes": !words.some((word) => DERIVED_UNIT.test(word) || ABBREVIATED_UNIT.test(word)),
  };
  return Object.entries(rules).flatMap(([rule, holds]) => (holds ? [] : [`not true of ${name}: it ${rule}`]));
}

const gauge: MetricDefinition = { type: "gauge", labels: {}, help: "Help." };

test.each(Object.entries({ exporter, gateway, netting, operator, relayer, validator }))(
  "%s follows the rules",
  (_, table) => {
    expect(Object.entries<MetricDefinition>(table).flatMap(([name, row]) => brokenRules(name, row))).toEqual([]);
  },
);

test("the sample autoscalers use only metrics that the swarm exports and the adapter serves, queue depth among them", () => {
  const read = (path: string) => readFileSync(new URL(path, import.meta.url), "utf8");
  const used = parseAllDocuments(read("../../manifests/autoscaling.yaml"))
    .flatMap((document) => document.toJS().spec.metrics)
    .map(({ external }) => external.metric.name);
  const { externalRules } = parse(read("prometheus-adapter.yaml"));
  expect(externalRules.map(({ seriesQuery }: { seriesQuery: string }) => seriesQuery)).toEqual(used);
  expect(Object.keys({ ...gateway, ...validator })).toEqual(expect.arrayContaining(used));
  expect(used).toContain("ingress_queue_payments");
});

test("the metrics of the process follow the rules", async () => {
  const { text } = await createTableMetrics({}).scrape();
  const declared = [...text.matchAll(/^# TYPE (\S+) (\S+)$/gm)];
  expect(declared).not.toEqual([]);
  for (const [, name = "", type] of declared)
    expect(brokenRules(name, { ...gauge, type: type as MetricDefinition["type"] })).toEqual([]);
});

test.each<[string, Partial<MetricDefinition>]>([
  ["files", { help: "" }],
  ["files", { type: "counter" }],
  ["files", { labels: { bankName: "open" } }],
  ["files", { labels: { le: "open" } }],
  ["files_total", {}],
  ["file_count", {}],
  ["file_gauge", {}],
  ["lag_ms", {}],
  ["lag_milliseconds", {}],
])("%s with %j breaks a rule", (name, row) => {
  expect(brokenRules(name, { ...gauge, ...row })).toHaveLength(1);
});
