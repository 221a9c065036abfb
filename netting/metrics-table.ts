/** The agent's metrics. Each series also has the label `group`. None has an amount or one member's volume. */
import type { MetricDefinition } from "../lib/service/metrics.ts";
import { refusals } from "./admission.ts";

export const metricTable = {
  swarm_netting_following: {
    type: "gauge",
    labels: {},
    help: "1 while the agent reads its group from the chain, and is that group's agent.",
  },
  swarm_netting_prover_missing: {
    type: "gauge",
    labels: {},
    help: "1 if the group has a verifying key and the agent lacks its proving key.",
  },
  swarm_netting_unsettled_payments: { type: "gauge", labels: {}, help: "Accepted payments that have not settled." },
  swarm_netting_overdue_seconds: {
    type: "gauge",
    labels: {},
    help: "Time that the oldest unsettled payment has waited beyond `cycleSeconds`.",
  },
  swarm_netting_member_silent: {
    type: "gauge",
    labels: { bic: "open" },
    help: "1 while the member's writer does not call.",
  },
  swarm_netting_member_left_out: {
    type: "gauge",
    labels: { bic: "open" },
    help: "1 while cycles do without the member, because it did not sign one or made one fail.",
  },
  swarm_netting_free_bytes: {
    type: "gauge",
    labels: {},
    help: "Free space, less what the largest member takes. At 256 MiB its segments are refused.",
  },
  swarm_netting_cycles_total: {
    type: "counter",
    labels: { evidence: ["signatures", "proof"] },
    help: "Settled cycles.",
  },
  swarm_netting_refused_segments_total: { type: "counter", labels: { reason: refusals }, help: "Refused segments." },
} as const satisfies Record<string, MetricDefinition>;
