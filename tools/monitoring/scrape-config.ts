/** How Prometheus finds its targets, and the one label that it adds. */
import { operatorApp } from "../../operator/objects/names.ts";

export interface Relabeling {
  readonly sourceLabels: readonly string[];
  readonly separator?: string;
  readonly targetLabel?: string;
  readonly regex?: string;
  readonly action?: "keep";
}

/** Pods of one kind, selected by the label `app.kubernetes.io/name` and the name of their metrics port. */
export interface ScrapeTarget {
  readonly name: string;
  readonly app: string;
  readonly port: string;
  readonly relabelings: readonly Relabeling[];
}

export const scrapeTargets: readonly ScrapeTarget[] = [
  {
    // Covers validators, gateways, exporters and netting agents.
    name: "validator-swarm",
    app: "validator-swarm",
    port: "metrics",
    // The label `swarm` is `namespace/name`, as in the operator's own series.
    relabelings: [
      {
        sourceLabels: ["__meta_kubernetes_namespace", "__meta_kubernetes_pod_label_app_kubernetes_io_instance"],
        separator: "/",
        targetLabel: "swarm",
      },
      // A group's autoscaler selects by it. Other pods do not have it.
      { sourceLabels: ["__meta_kubernetes_pod_label_validatorswarm_io_gateway_group"], targetLabel: "gateway_group" },
    ],
  },
  { name: operatorApp, app: operatorApp, port: "health", relabelings: [] },
];

/** Monitors for the Prometheus Operator: pods in every namespace that its Prometheus may read. */
export const podMonitors = scrapeTargets.map(({ name, app, port, relabelings }) => ({
  apiVersion: "monitoring.coreos.com/v1",
  kind: "PodMonitor",
  metadata: { name, labels: { "app.kubernetes.io/name": app } },
  spec: {
    namespaceSelector: { any: true },
    selector: { matchLabels: { "app.kubernetes.io/name": app } },
    podMetricsEndpoints: [{ port, ...(relabelings.length === 0 ? {} : { relabelings }) }],
  },
}));

/**
 * The same for a Prometheus without the operator: entries of `scrape_configs`, with the labels that a PodMonitor's
 * series have.
 */
export const scrapeConfigs = scrapeTargets.map(({ name, app, port, relabelings }) => ({
  job_name: name,
  kubernetes_sd_configs: [{ role: "pod", selectors: [{ role: "pod", label: `app.kubernetes.io/name=${app}` }] }],
  relabel_configs: [
    { sourceLabels: ["__meta_kubernetes_pod_container_port_name"], regex: port, action: "keep" } as const,
    { sourceLabels: ["__meta_kubernetes_namespace"], targetLabel: "namespace" },
    { sourceLabels: ["__meta_kubernetes_pod_name"], targetLabel: "pod" },
    ...relabelings,
  ].map(({ sourceLabels, targetLabel, ...rest }: Relabeling) => ({
    source_labels: sourceLabels,
    ...rest,
    ...(targetLabel === undefined ? {} : { target_label: targetLabel }),
  })),
}));
