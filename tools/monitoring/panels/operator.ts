/** Dashboard for people who run the operator: does it act, and do its requests succeed? */
import { type Dashboard, globalSelectors, quantile, rate, ratesOrNone } from "../panel.ts";
import { verdict } from "../verdict.ts";

const { of, buckets, counts } = globalSelectors;
const leaders = `sum by (lease) (${of("operator_leader")})`;
const conditions = of("operator_swarm_condition");

export const operator: Dashboard = {
  name: "operator",
  title: "Operator",
  description:
    "Whether the operator works, and the API server lets it. Without an operator swarms still settle payments, but are not repaired.",
  rows: [
    [
      {
        title: "Operator",
        description: "Exactly one operator should hold each lease.",
        ...verdict(
          { when: `${leaders} == 0`, text: "No leader", tone: "bad" },
          { when: `${leaders} > 1`, text: "Several leaders", tone: "bad" },
          { when: leaders, text: "Leading", tone: "good" },
        ),
        runbook: "OperatorNotReconciling",
      },
      {
        title: "Swarms that are not ready",
        description: "With the reason of their condition Ready. `swarm status` says more.",
        ...verdict(
          {
            when: of("operator_swarm_condition", { condition: "Ready", status: ["False", "Unknown"] }),
            text: "{{swarm}}: {{reason}}",
            tone: "bad",
          },
          { when: conditions, text: "None", tone: "good" },
        ),
      },
      {
        title: "Swarms that need a person",
        description: "With the reason of their condition Stalled: the operator cannot bring them to their spec.",
        ...verdict(
          {
            when: of("operator_swarm_condition", { condition: "Stalled", status: "True" }),
            text: "{{swarm}}: {{reason}}",
            tone: "bad",
          },
          { when: conditions, text: "None", tone: "good" },
        ),
      },
      {
        title: "Oldest reconciliation",
        description:
          "How long the oldest reconciliation has been running. Every request ends within 60 s; above ten minutes /healthz fails.",
        view: "number",
        unit: "s",
        queries: [{ expr: `max(${of("operator_reconcile_longest_running_seconds")})`, legend: "age" }],
        limit: { from: 120, tone: "bad" },
        runbook: "OperatorNotReconciling",
      },
    ],
    [
      {
        title: "Reconciliations",
        description: "retry: a request was refused or not answered. The swarm's Events say which.",
        view: "lines",
        unit: "ops",
        queries: [{ expr: rate(counts("operator_reconcile_duration_seconds"), "outcome"), legend: "{{outcome}}" }],
        colors: { done: "green", again: "blue", retry: "orange" },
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
        limit: { from: 10, tone: "warning" },
      },
    ],
    [
      {
        title: "Failed requests to the API server",
        description: "Failed requests by purpose and error.",
        view: "lines",
        unit: "ops",
        queries: [ratesOrNone(of("operator_api_errors_total"), "during", "error")],
      },
      {
        title: "Objects in the operator's cache",
        description: "The kinds with the most objects.",
        view: "bars",
        unit: "count",
        queries: [{ expr: `sort_desc(topk(8, max by (kind) (${of("operator_objects")})))`, legend: "{{kind}}" }],
      },
    ],
  ],
};
