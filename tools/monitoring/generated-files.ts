/** Generates the files that Prometheus and Grafana read. */
import { stringify } from "yaml";
import { alerts, recordingRules } from "./alerts.ts";
import { buildGrafanaDashboard } from "./grafana.ts";
import { gateway } from "./panels/gateway.ts";
import { operator } from "./panels/operator.ts";
import { rollout } from "./panels/rollout.ts";
import { swarm } from "./panels/swarm.ts";
import { validator } from "./panels/validator.ts";
import { buildRunbooksDashboard, runbookOf } from "./runbooks-dashboard.ts";
import { podMonitors, scrapeConfigs } from "./scrape-config.ts";

export const dashboards = [swarm, rollout, validator, gateway, operator];

/**
 * Rule groups in Prometheus' format. A single group ensures that alerts are evaluated after the recordings they use.
 */
const groups = [
  {
    name: "validator-swarm",
    rules: [
      ...recordingRules,
      ...alerts.map(({ alert, severity, expr, forMinutes, summary, description }) => ({
        alert,
        expr,
        ...(forMinutes === 0 ? {} : { for: `${forMinutes}m` }),
        labels: { severity },
        annotations: { summary, description, runbook_url: runbookOf(alert) },
      })),
    ],
  },
];

const prometheusRule = {
  apiVersion: "monitoring.coreos.com/v1",
  kind: "PrometheusRule",
  metadata: { name: "validator-swarm", labels: { "app.kubernetes.io/name": "validator-swarm" } },
  spec: { groups },
};

const generatedHeader = "# Made by `npm run generate` from tools/monitoring/.\n";
const yaml = (...documents: readonly object[]) =>
  generatedHeader + documents.map((each) => stringify(each, { lineWidth: 0 })).join("---\n");

/** The files, each with its path from the repository's root. */
export function generateMonitoringFiles(): readonly { readonly path: string; readonly content: string }[] {
  const files = [
    ...dashboards.map((each) => [each.name, buildGrafanaDashboard(each)] as const),
    ["runbooks", buildRunbooksDashboard()] as const,
  ];
  return [
    ...files.map(([name, dashboard]) => ({
      path: `tools/monitoring/dashboards/${name}.json`,
      content: `${JSON.stringify(dashboard, undefined, 2)}\n`,
    })),
    // One file is for the Prometheus Operator, the others for a Prometheus without it.
    { path: "tools/monitoring/prometheus-operator.yaml", content: yaml(...podMonitors, prometheusRule) },
    { path: "tools/monitoring/prometheus/rules.yaml", content: yaml({ groups }) },
    { path: "tools/monitoring/prometheus/scrape-configs.yaml", content: yaml({ scrape_configs: scrapeConfigs }) },
  ];
}
