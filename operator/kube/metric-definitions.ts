/**
 * Table of all metrics of the operator. Both the prom-client objects and `docs/reference/operator-metrics.md` are made from it.
 */

import { directions, linkStates } from "../../client/relay-status.ts";
import { deadlineMetric } from "../../lib/service/deadlines.ts";
import { describeLabels, type MetricDefinition } from "../../lib/service/metrics.ts";

export interface MetricRow extends MetricDefinition {
  readonly unit: "seconds" | "events" | "objects" | "power" | "";
}

/** Buckets from 1 ms to 60 s. */
const workBuckets = [0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10, 30, 60];

export const metricTable = {
  operator_reconcile_duration_seconds: {
    type: "histogram",
    labels: { outcome: ["done", "again", "retry"] },
    unit: "seconds",
    help: "Time of one reconciliation of an object. done: finished; again: requeued after a delay; retry: failed, and is tried again.",
    buckets: workBuckets,
  },
  operator_reconcile_longest_running_seconds: {
    type: "gauge",
    labels: {},
    unit: "seconds",
    help: "Age of the oldest reconciliation that is still running. Above ten minutes /healthz fails.",
  },
  operator_queue_wait_seconds: {
    type: "histogram",
    labels: {},
    unit: "seconds",
    help: "Time that an object waited for its reconciliation.",
    buckets: workBuckets,
  },
  operator_queue_depth: { type: "gauge", labels: {}, unit: "objects", help: "Objects that wait for a reconciliation." },
  operator_queue_running: { type: "gauge", labels: {}, unit: "objects", help: "Objects that are being reconciled." },
  operator_queue_delayed: {
    type: "gauge",
    labels: {},
    unit: "objects",
    help: "Objects whose next reconciliation is at a later time.",
  },
  operator_retries_total: {
    type: "counter",
    labels: {},
    unit: "events",
    help: "Reconciliations that failed and are tried again.",
  },
  operator_objects: {
    type: "gauge",
    labels: { kind: "open" },
    unit: "objects",
    help: "Objects in the operator's cache.",
  },
  operator_lists_total: {
    type: "counter",
    labels: { kind: "open" },
    unit: "events",
    help: "Successful list requests.",
  },
  operator_watch_restarts_total: {
    type: "counter",
    labels: { kind: "open", why: ["ended", "expired", "failed"] },
    unit: "events",
    help: "Watches that ended. ended: by the server, after its usual time; expired: the server no longer had the version to continue from, so a list follows; failed: by an error.",
  },
  operator_api_errors_total: {
    type: "counter",
    labels: {
      during: ["list", "watch", "election"],
      error: ["unreachable", "lost", "timeout", "malformed", "too-large", "refused"],
    },
    unit: "events",
    help: "Failed requests to the API server.",
  },
  operator_leader: {
    type: "gauge",
    labels: { lease: "open" },
    unit: "",
    help: "1 while this process is the leader, otherwise 0.",
  },
  operator_leader_terms_total: {
    type: "counter",
    labels: {},
    unit: "events",
    help: "Times that this process became the leader.",
  },
  operator_leader_lost_total: {
    type: "counter",
    labels: { why: ["deadline", "taken", "released"] },
    unit: "events",
    help: "Times that this process stopped being the leader. deadline: it could not renew in time; taken: another process took over; released: it shut down.",
  },
  operator_events_dropped_total: {
    type: "counter",
    labels: {},
    unit: "events",
    help: "Kubernetes Events that were not written, because there were too many or the API server refused them.",
  },
  operator_swarm_power: {
    type: "gauge",
    labels: { swarm: "open", state: ["total", "quorum", "available"] },
    unit: "power",
    help: "Total voting power, the power that a quorum needs, and the power that is seen voting. No series while the swarm hibernates.",
  },
  operator_seat_power: {
    type: "gauge",
    labels: { swarm: "open", seat: "open", region: "open", voting: ["yes", "no", "unknown"] },
    unit: "power",
    help: "Voting power of each seat, and whether a quorum of validators reports that it votes. No series while the swarm hibernates.",
  },
  operator_seat_corrupt: {
    type: "gauge",
    labels: { swarm: "open", seat: "open" },
    unit: "",
    help: "1 for five minutes after a validator of the seat reported a corrupt volume, even if it is replaced by then.",
  },
  operator_site_power: {
    type: "gauge",
    labels: { swarm: "open", site: "open", voting: ["yes", "partly", "no", "unknown"] },
    unit: "power",
    help: "Voting power of each site, and whether its seats vote, as seen from this swarm.",
  },
  operator_site_protocol_version: {
    type: "gauge",
    labels: { swarm: "open", site: "open" },
    unit: "",
    help: "Newest protocol version that each site has published as known.",
  },
  operator_export_state: {
    type: "gauge",
    labels: { swarm: "open", export: "open", state: ["Current", "Behind", "Stopped", "Hibernating", "Unknown"] },
    unit: "",
    help: "1 for the state of each SwarmExport.",
  },
  operator_gateway_group_replicas: {
    type: "gauge",
    labels: { swarm: "open", group: "open", state: ["wanted", "ready"] },
    unit: "",
    help: "Gateways of each group, with the others as `default`. No series for a swarm without groups.",
  },
  operator_link_state: {
    type: "gauge",
    labels: { swarm: "open", direction: directions, state: linkStates },
    unit: "",
    help: "1 for the state of each direction of a shard's link.",
  },
  operator_netting_agent: {
    type: "gauge",
    labels: { swarm: "open", group: "open" },
    unit: "",
    help: "1 for each netting agent that should be running.",
  },
  deadline_timestamp_seconds: {
    ...deadlineMetric,
    labels: { swarm: "open", ...deadlineMetric.labels },
    unit: "seconds",
  },
  operator_open_proposals: {
    type: "gauge",
    labels: { swarm: "open" },
    unit: "",
    help: "Governance proposals that wait for approvals. No series until the chain's governance is proven.",
  },
  operator_proposal_expiry_timestamp_seconds: {
    type: "gauge",
    labels: { swarm: "open" },
    unit: "seconds",
    help: "When the first of the open proposals expires. No series without one.",
  },
  operator_control_change_due_timestamp_seconds: {
    type: "gauge",
    labels: { swarm: "open", bic: "open", control: "open" },
    unit: "seconds",
    help: "When an announced change that weakens a bank's control takes effect. No series without one.",
  },
  operator_swarm_spare_seats: {
    type: "gauge",
    labels: { swarm: "open", zone: "open" },
    unit: "",
    help: "Seats that a residency zone can still lose, the heaviest first, before payments private to it wait. No series for a zone that could spare none if all voted, and while the swarm hibernates.",
  },
  operator_swarm_condition: {
    type: "gauge",
    labels: { swarm: "open", condition: "open", status: ["True", "False", "Unknown"], reason: "open" },
    unit: "",
    help: "1 for the current status and reason of each condition. No series while the swarm hibernates.",
  },
  operator_swarm_forked_height: {
    type: "gauge",
    labels: { swarm: "open" },
    unit: "",
    help: "Height of the first block of which validators hold two versions, each proven final. No series unless the chain has forked; then it stays until the operator restarts.",
  },
  operator_fork_check_compared: {
    type: "gauge",
    labels: { swarm: "open" },
    unit: "",
    help: "Sites whose final blocks the last fork check compared, this one included; on a chain of one site, validators. No series for a single seat, during hibernation or after a fork.",
  },
  operator_rollout_stage: {
    type: "gauge",
    labels: { swarm: "open", stage: "open" },
    unit: "",
    help: "1 for the current stage of the rollout; Idle if there is none.",
  },
  operator_rollout_releases: {
    type: "gauge",
    labels: { swarm: "open", from: "open", to: "open" },
    unit: "",
    help: "1 for the release that a rollout replaces and the one that it brings. Without a rollout, both are the current one.",
  },
  operator_rollout_waiting: {
    type: "gauge",
    labels: { swarm: "open", reason: "open" },
    unit: "",
    help: "1 for what the rollout waits for. No series if it waits for nothing.",
  },
  operator_rollout_seats: {
    type: "gauge",
    labels: { swarm: "open", state: ["total", "started", "updated"] },
    unit: "",
    help: "Seats of a rollout, those whose green has been started, and those that run the new revision.",
  },
  operator_rollout_shadow_blocks: {
    type: "gauge",
    labels: { swarm: "open", state: ["matched", "required"] },
    unit: "",
    help: "Blocks that every green has executed with the certified state roots, and `minBlocks`. `matched` has no series while a green has proven nothing.",
  },
  operator_rollout_shadow_payments: {
    type: "gauge",
    labels: { swarm: "open", state: ["matched", "required"] },
    unit: "",
    help: "Payments in these blocks, and `minPayments`.",
  },
  operator_rollout_identity_power: {
    type: "gauge",
    labels: { swarm: "open", identity: "open", fleet: ["blue", "green"] },
    unit: "power",
    help: "Voting power of both identities of each seat in a blue-green rollout; 0 for the one that does not hold it.",
  },
  operator_rollout_updated_power: {
    type: "gauge",
    labels: { swarm: "open" },
    unit: "power",
    help: "Voting power of the seats that run the new revision; without a rollout, the current one.",
  },
  operator_canary_stage: {
    type: "gauge",
    labels: { swarm: "open", stage: "open" },
    unit: "",
    help: "1 for the current stage of the canary. No series if the spec asks for none.",
  },
  operator_disruption_started_timestamp_seconds: {
    type: "gauge",
    labels: { swarm: "open", purpose: ["restart", "membership", "parameters"] },
    unit: "seconds",
    help: "When the disruption lock was acquired, since the Unix epoch. No series while it is free.",
  },
  operator_recovery_point_seconds: {
    type: "gauge",
    labels: { swarm: "open", basis: ["Archive", "Checkpoint", "None", "Unknown"] },
    unit: "seconds",
    help: "Time of which a restore would lose the final blocks now; 0 if it would lose no payment and no governance. +Inf with None (no checkpoint to begin with) and Unknown. No series while the swarm hibernates.",
  },
  operator_checkpoint_timestamp_seconds: {
    type: "gauge",
    labels: { swarm: "open" },
    unit: "seconds",
    help: "When the newest checkpoint that was restored and replayed successfully was written, since the Unix epoch. No series before the first.",
  },
} as const satisfies Readonly<Record<string, MetricRow>>;

const openLabels: Readonly<Record<string, string>> = {
  kind: "a watched kind, or one of deadline",
  lease: "`namespace/name`, one for each operator",
  swarm: "`namespace/name`",
  seat: "a seat",
  region: "a region of the set",
  zone: "a residency zone",
  condition: "a condition of a ValidatorSwarm",
  stage: "a stage of `status`",
  reason: "a reason of `status`",
  identity: "a validator's pod",
};

/** Returns the text of `docs/reference/operator-metrics.md`. */
export function operatorMetricsDocument(): string {
  const rows = Object.entries<MetricRow>(metricTable).map(
    ([name, row]) => `| \`${name}\` | ${row.type} | ${describeLabels(row, openLabels)} | ${row.unit} | ${row.help} |`,
  );
  return [
    "<!-- Made by `npm run generate` from operator/kube/metric-definitions.ts. -->",
    "# Metrics of the operator",
    "",
    "The operator serves them as `/metrics` on the port of its probes, in Prometheus' text format, together with prom-client's process metrics (`process_*`, `nodejs_*`). Only the leading operator has series about swarms.",
    "",
    "| name | type | labels | unit | meaning |",
    "|---|---|---|---|---|",
    ...rows,
    "",
  ].join("\n");
}
