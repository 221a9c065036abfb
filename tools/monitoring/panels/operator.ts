/** Dashboard for people who run the operator: does it act, and do its requests succeed? */
import { type Dashboard, globalSelectors, quantile, rate } from "../panel.ts";

const { of, buckets, counts } = globalSelectors;

export const operator: Dashboard = {
  name: "operator",
  title: "Operator",
  description:
    "Whether the operator works, and the API server lets it. Without an operator swarms still settle payments, but are not repaired.",
  panels: [
    {
      title: "Leaders",
      description: "Exactly one operator should lead.",
      view: "number",
      unit: "none",
      queries: [{ expr: `sum by (lease) (${of("operator_leader")})`, legend: "{{lease}}" }],
      bad: { below: 1 },
      runbook: "OperatorNotReconciling",
    },
    {
      title: "Swarms that are not ready",
      description: "`swarm status` says why.",
      view: "names",
      unit: "none",
      queries: [
        {
          expr: `max by (swarm) (${of("operator_swarm_condition", { condition: "Ready", status: ["False", "Unknown"] })})`,
          legend: "{{swarm}}",
        },
      ],
      only: { during: "a fault", empty: "none" },
    },
    {
      title: "Oldest reconciliation",
      description:
        "How long the oldest reconciliation has been running. Every request ends within 60 s; above ten minutes /healthz fails.",
      view: "number",
      unit: "s",
      queries: [{ expr: `max(${of("operator_reconcile_longest_running_seconds")})`, legend: "age" }],
      bad: { from: 120 },
      runbook: "OperatorNotReconciling",
    },
    {
      title: "Reconciliations",
      description: "retry: a request was refused or not answered. The swarm's Events say which.",
      view: "lines",
      unit: "ops",
      queries: [{ expr: rate(counts("operator_reconcile_duration_seconds"), "outcome"), legend: "{{outcome}}" }],
    },
    {
      title: "Reconcile duration",
      description: "Median and 99th percentile.",
      view: "lines",
      unit: "s",
      queries: [0.5, 0.99].map((q) => ({
        expr: quantile(q, buckets("operator_reconcile_duration_seconds")),
        legend: q === 0.5 ? "p50" : "p99",
      })),
    },
    {
      title: "Work queue latency",
      description: "99th percentile. Above 10 s there is more work than `concurrency` allows.",
      view: "lines",
      unit: "s",
      queries: [{ expr: quantile(0.99, buckets("operator_queue_wait_seconds")), legend: "wait" }],
      bad: { from: 10 },
    },
    {
      title: "Failed requests to the API server",
      description: "Failed requests by purpose and error.",
      view: "lines",
      unit: "ops",
      queries: [{ expr: rate(of("operator_api_errors_total"), "during", "error"), legend: "{{during}} {{error}}" }],
    },
    {
      title: "Objects in the operator's cache",
      description: "Objects by kind.",
      view: "lines",
      unit: "short",
      queries: [{ expr: `max by (kind) (${of("operator_objects")})`, legend: "{{kind}}" }],
    },
  ],
};
