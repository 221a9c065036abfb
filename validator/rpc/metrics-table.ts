/**
 * Every metric of a validator, in one table from which the prom-client objects (`metrics.ts`) and `docs/reference/metrics.md` are
 * made. Default process metrics (`process_*`, `nodejs_*`) come from prom-client.
 */
import type { MetricDefinition } from "../../lib/metrics.ts";

/** The folder whose work a metric shows. */
type MetricOwner = "consensus" | "driver" | "ledger" | "storage" | "network" | "rpc";

export interface MetricRow extends MetricDefinition {
  readonly unit: "seconds" | "bytes" | "payments" | "messages" | "events" | "blocks" | "";
  readonly owner: MetricOwner;
}

/**
 * Interval at which the event loop's delay is sampled, ms. Each sample wakes the process. The statistics of
 * `nodejs_eventloop_lag_*` are times between samples, so they include it.
 */
export const loopSampleMs = 100;

/** 0.5 ms … 10 s. */
const latencyBuckets = [
  0.0005, 0.001, 0.002, 0.004, 0.006, 0.008, 0.012, 0.016, 0.024, 0.032, 0.05, 0.075, 0.1, 0.15, 0.25, 0.5, 1, 2.5, 5,
  10,
];

export const metricTable = {
  validator_info: {
    type: "gauge",
    labels: { region: "open", version: "open" },
    unit: "",
    owner: "rpc",
    help: "Always 1. The labels name the seat's region and the software's version.",
  },
  consensus_round_duration_seconds: {
    type: "histogram",
    labels: { phase: ["propose", "prepare", "commit", "settle"] },
    unit: "seconds",
    owner: "consensus",
    help: "Time of a view's phases on this validator. propose: from entering the view to a valid proposal, idle waits included; prepare: to the block's notarization; commit: to its finalization; settle: until every required region has signed.",
    buckets: latencyBuckets,
  },
  consensus_votes_total: {
    type: "counter",
    labels: { result: ["prepare", "commit", "nullify", "invalid"] },
    unit: "events",
    owner: "consensus",
    help: "Votes sent and received. prepare: notarize; commit: finalize; nullify; invalid: the signature is not valid.",
  },
  consensus_view: { type: "gauge", labels: {}, unit: "", owner: "consensus", help: "The current view of the epoch." },
  consensus_epoch: { type: "gauge", labels: {}, unit: "", owner: "consensus", help: "The current epoch." },
  consensus_height: {
    type: "gauge",
    labels: { state: ["final", "executed", "settled"] },
    unit: "blocks",
    owner: "consensus",
    help: "Height of the newest block in each state.",
  },
  consensus_blocks_total: {
    type: "counter",
    labels: {},
    unit: "blocks",
    owner: "consensus",
    help: "Blocks that became final.",
  },
  consensus_blocks_in_memory: {
    type: "gauge",
    labels: {},
    unit: "blocks",
    owner: "consensus",
    help: "Blocks in memory: those of the newest views, and more while this validator catches up.",
  },
  consensus_clock_offset_seconds: {
    type: "gauge",
    labels: {},
    unit: "seconds",
    owner: "consensus",
    help: "How far this validator's clock is ahead of the times in other leaders' blocks when they arrive, so including their delay. Negative if it is behind; NaN while unknown.",
  },
  consensus_timeouts_total: {
    type: "counter",
    labels: {},
    unit: "events",
    owner: "consensus",
    help: "Views that timed out on this validator.",
  },
  consensus_nullifications_total: {
    type: "counter",
    labels: {},
    unit: "events",
    owner: "consensus",
    help: "Views that ended without a block.",
  },
  consensus_aggregated_views_total: {
    type: "counter",
    labels: {},
    unit: "events",
    owner: "consensus",
    help: "Views whose votes this validator collected as an aggregator.",
  },
  consensus_vote_fallbacks_total: {
    type: "counter",
    labels: {},
    unit: "events",
    owner: "consensus",
    help: "Votes sent to all members because no aggregator's certificate answered them in time.",
  },
  consensus_member_views_total: {
    type: "counter",
    labels: { peer: "open", outcome: ["voted", "nullified", "missed"] },
    unit: "events",
    owner: "consensus",
    help: "Views by the member's vote in them. voted: for a block; nullified: for ending the view without a block; missed: neither vote arrived within 16 views. With aggregators, only views in which this validator is one count.",
  },
  consensus_equivocations_total: {
    type: "counter",
    labels: { evidence: ["conflicting-votes", "conflicting-proposals"] },
    unit: "events",
    owner: "consensus",
    help: "Proven cases of a member that signed two contradictory messages.",
  },
  consensus_voting: {
    type: "gauge",
    labels: {},
    unit: "",
    owner: "driver",
    help: "1 while this validator may sign, otherwise 0.",
  },
  consensus_quarantined: {
    type: "gauge",
    labels: {},
    unit: "",
    owner: "driver",
    help: "1 after a quorum has certified another state root than this validator's.",
  },
  signing_refused_total: {
    type: "counter",
    labels: {},
    unit: "events",
    owner: "driver",
    help: "Signatures that the double-sign protection refused, because they would contradict earlier ones.",
  },
  signing_record_outdated: {
    type: "gauge",
    labels: {},
    unit: "",
    owner: "storage",
    help: "1 if other members have signatures of this validator that its volume does not know. The volume was restored from an old copy, and the validator signs nothing any more.",
  },
  ledger_unsupported_protocol_height: {
    type: "gauge",
    labels: {},
    unit: "blocks",
    owner: "ledger",
    help: "Height at which the chain begins to use rules that this release lacks, and this validator stops; 0: none.",
  },
  finality_latency_seconds: {
    type: "histogram",
    labels: {},
    unit: "seconds",
    owner: "consensus",
    help: "Time from a valid proposal to its finalization.",
    buckets: latencyBuckets,
  },
  settlement_latency_seconds: {
    type: "histogram",
    labels: {},
    unit: "seconds",
    owner: "driver",
    help: "Time from accepting a message to its settlement, one observation for each message.",
    buckets: latencyBuckets,
  },
  ingress_messages_total: {
    type: "counter",
    labels: { outcome: ["accepted", "refused", "overloaded", "not-ready", "forbidden"] },
    unit: "messages",
    owner: "rpc",
    help: "Submitted payment messages by outcome.",
  },
  ingress_accept_seconds: {
    type: "histogram",
    labels: {},
    unit: "seconds",
    owner: "rpc",
    help: "Time from receiving a submission completely to accepting it.",
    buckets: latencyBuckets,
  },
  ingress_in_flight_bytes: {
    type: "gauge",
    labels: {},
    unit: "bytes",
    owner: "rpc",
    help: "Bytes of submissions that are being received or answered.",
  },
  ingress_queue_payments: {
    type: "gauge",
    labels: {},
    unit: "payments",
    owner: "driver",
    help: "Payments that this validator holds and that wait for a block.",
  },
  ingress_queue_bytes: {
    type: "gauge",
    labels: {},
    unit: "bytes",
    owner: "driver",
    help: "Bytes of the payments that wait for a block.",
  },
  batches_total: {
    type: "counter",
    labels: { source: ["own", "pushed", "fetched"] },
    unit: "events",
    owner: "driver",
    help: "Batches that this validator has stored on disk.",
  },
  batch_bytes_total: {
    type: "counter",
    labels: { source: ["own", "pushed", "fetched"] },
    unit: "bytes",
    owner: "driver",
    help: "Bytes of the batches that this validator has stored on disk.",
  },
  batch_available_seconds: {
    type: "histogram",
    labels: {},
    unit: "seconds",
    owner: "driver",
    help: "Time from closing an own batch until members with F + 1 power have it on disk.",
    buckets: latencyBuckets,
  },
  ledger_payments_total: {
    type: "counter",
    labels: { result: ["settled", "rejected"] },
    unit: "payments",
    owner: "ledger",
    help: "Payments executed in final blocks. A pending payment counts when it ends.",
  },
  ledger_pending_payments: {
    type: "gauge",
    labels: { reason: ["held", "queued", "scheduled", "under-review"] },
    unit: "payments",
    owner: "ledger",
    help: "Payments that wait for the creditor's bank, for funds, or for their date.",
  },
  ledger_resolutions_total: {
    type: "counter",
    labels: { result: "open" },
    unit: "payments",
    owner: "ledger",
    help: "Pending payments that ended, by the name of their receipt: settled, timed-out, refused-by-creditor, cancelled and others.",
  },
  ledger_calendar_end_timestamp_seconds: {
    type: "gauge",
    labels: { currency: "open" },
    unit: "seconds",
    owner: "ledger",
    help: "When the currency's last planned business day closes, since the Unix epoch. Absent without a calendar.",
  },
  storage_retained_payload_bytes: {
    type: "gauge",
    labels: {},
    unit: "bytes",
    owner: "storage",
    help: "Size of the private payloads that are kept apart from their blocks, for payments that waited.",
  },
  storage_missing_payloads: {
    type: "gauge",
    labels: {},
    unit: "messages",
    owner: "storage",
    help: "Messages with such payments whose payload no peer has sent, or that found no space.",
  },
  residency_zone_unavailable: {
    type: "gauge",
    labels: { zone: "open" },
    unit: "",
    owner: "consensus",
    help: "1 while the residency zone cannot sign, as this validator sees it. Only the zone's own payments wait.",
  },
  consensus_leader_score: {
    type: "gauge",
    labels: {},
    unit: "",
    owner: "consensus",
    help: "This seat's reputation as leader on the chain, 0 to 100.",
  },
  consensus_leader_demoted: {
    type: "gauge",
    labels: { peer: "open", reason: ["slow", "missed"] },
    unit: "",
    owner: "consensus",
    help: "1 while the chain draws this member less often as leader.",
  },
  coverage_degraded: {
    type: "gauge",
    labels: { region: "open" },
    unit: "",
    owner: "consensus",
    help: "1 while settlement does not wait for the region.",
  },
  network_messages_total: {
    type: "counter",
    labels: { path: ["gossip", "direct"], direction: ["sent", "received"] },
    unit: "messages",
    owner: "network",
    help: "Consensus messages by path: gossipsub or a direct stream. A sent message counts once for each recipient. Forwarded gossip, duplicates of it and requests do not count.",
  },
  network_partition_events_total: {
    type: "counter",
    labels: { peer: "open" },
    unit: "events",
    owner: "network",
    help: "Times that a member was silent for longer than unreachableAfterMs, once for each silence.",
  },
  network_peers_connected: {
    type: "gauge",
    labels: {},
    unit: "",
    owner: "network",
    help: "Members to which this validator is connected.",
  },
  network_penalties_total: {
    type: "counter",
    labels: {},
    unit: "events",
    owner: "network",
    help: "Times that a member sent data that no correct validator sends.",
  },
  peer_rtt_seconds: {
    type: "gauge",
    labels: { peer: "open" },
    unit: "seconds",
    owner: "network",
    help: "Smoothed round-trip time to a member (RFC 6298 §2).",
  },
  storage_healthy: {
    type: "gauge",
    labels: {},
    unit: "",
    owner: "storage",
    help: "1 while the disk accepts durable writes, otherwise 0.",
  },
  storage_faults_total: {
    type: "counter",
    labels: {},
    unit: "events",
    owner: "storage",
    help: "Disk failures that stopped this validator's voting.",
  },
  storage_log_bytes: {
    type: "gauge",
    labels: {},
    unit: "bytes",
    owner: "storage",
    help: "Bytes of the storage log: blocks, their payments, and what this validator signed.",
  },
  storage_available_bytes: {
    type: "gauge",
    labels: {},
    unit: "bytes",
    owner: "storage",
    help: "Bytes still available to the storage log: free space plus the history's, as of the last scrape.",
  },
  storage_checkpoint_height: {
    type: "gauge",
    labels: {},
    unit: "blocks",
    owner: "storage",
    help: "Height of the newest checkpoint on disk.",
  },
  capacity_daily_payments: {
    type: "gauge",
    labels: {},
    unit: "payments",
    owner: "storage",
    help: "Declared payments per day.",
  },
  capacity_executed_keys: {
    type: "gauge",
    labels: {},
    unit: "",
    owner: "storage",
    help: "Executed keys that the declared rate leaves in the duplicate window, as far as they fit the memory limit.",
  },
  storage_executed_keys: {
    type: "gauge",
    labels: {},
    unit: "",
    owner: "storage",
    help: "Executed keys on the volume. Beyond `capacity_executed_keys` the validator takes more memory.",
  },
  storage_key_table_bytes: {
    type: "gauge",
    labels: {},
    unit: "bytes",
    owner: "storage",
    help: "Memory of the tables over all executed keys.",
  },
  storage_history_height: {
    type: "gauge",
    labels: {},
    unit: "blocks",
    owner: "storage",
    help: "Lowest height whose payments this validator can still report and prove.",
  },
  storage_history_bytes: {
    type: "gauge",
    labels: {},
    unit: "bytes",
    owner: "storage",
    help: "Bytes of settled blocks that are no longer in the log, and are kept to report their payments.",
  },
  seal_age_seconds: {
    type: "gauge",
    labels: {},
    unit: "seconds",
    owner: "storage",
    help: "Block time since the newest post-quantum seal here, or since the process's first block if it has none.",
  },
  seal_gaps: {
    type: "gauge",
    labels: {},
    unit: "",
    owner: "storage",
    help: "Changes of the validator set in the last 14 days across which this validator has no chain of seals.",
  },
  archive_height: {
    type: "gauge",
    labels: {},
    unit: "blocks",
    owner: "storage",
    help: "Height that every archiver has reported to this validator.",
  },
  archive_lag_seconds: {
    type: "gauge",
    labels: {},
    unit: "seconds",
    owner: "storage",
    help: "Block time by which the slowest archiver is behind; 0 if there is none.",
  },
  archive_headroom_bytes: {
    type: "gauge",
    labels: {},
    unit: "bytes",
    owner: "storage",
    help: "Bytes of unarchived blocks that the validator can still take before it refuses new payments.",
  },
  archive_problem: {
    type: "gauge",
    labels: {},
    unit: "",
    owner: "storage",
    help: "1 while an archiver reports a failure or a damaged object.",
  },
  audit_trail_bytes: {
    type: "gauge",
    labels: {},
    unit: "bytes",
    owner: "storage",
    help: "Bytes of the audit trail on the volume.",
  },
  audit_trail_limit_bytes: {
    type: "gauge",
    labels: {},
    unit: "bytes",
    owner: "storage",
    help: "Size limit of the audit trail on the volume.",
  },
  audit_trail_written_bytes_total: {
    type: "counter",
    labels: {},
    unit: "bytes",
    owner: "storage",
    help: "Bytes written to the audit trail.",
  },
  audit_trail_unarchived_bytes: {
    type: "gauge",
    labels: {},
    unit: "bytes",
    owner: "storage",
    help: "Approximate bytes of the audit trail that no archive has.",
  },
  audit_trail_archive_seen: {
    type: "gauge",
    labels: {},
    unit: "",
    owner: "storage",
    help: "1 if an archive has ever read this volume's audit trail, else 0.",
  },
  audit_trail_records: {
    type: "gauge",
    labels: {},
    unit: "events",
    owner: "storage",
    help: "Records that the audit trail's newest signed checkpoint covers.",
  },
  audit_signed_until_timestamp_seconds: {
    type: "gauge",
    labels: {},
    unit: "seconds",
    owner: "storage",
    help: "Time up to which an auditor signed every day, as the archive reported it. 0: none, or no archive has asked since the start.",
  },
  audit_trail_dropped_records: {
    type: "gauge",
    labels: {},
    unit: "events",
    owner: "storage",
    help: "Records of the audit trail that were deleted for space since the start, oldest first. The trail says which.",
  },
  audit_trail_faults_total: {
    type: "counter",
    labels: {},
    unit: "events",
    owner: "storage",
    help: "Failed writes of the audit trail's files. No record is lost: the storage log keeps them until a write succeeds.",
  },
  stage_seconds_total: {
    type: "counter",
    labels: {
      stage: [
        "ingress-check",
        "batch-store",
        "dissemination",
        "batch-verify",
        "execute",
        "root",
        "bls-sign",
        "bls-verify",
        "persist",
        "step",
      ],
    },
    unit: "seconds",
    owner: "driver",
    help: "Time spent in each stage, by the clock: on a busy machine it includes waiting for a CPU. persist: waiting for the disk.",
  },
  rpc_requests_total: {
    type: "counter",
    labels: { method: "open", code: "open" },
    unit: "events",
    owner: "rpc",
    help: "Calls by method and Connect code (ok: answered).",
  },
  rpc_connections: { type: "gauge", labels: {}, unit: "", owner: "rpc", help: "Client connections." },
} as const satisfies Record<string, MetricRow>;

export type MetricName = keyof typeof metricTable;

/** Returns the page `docs/reference/metrics.md`. */
export function metricsDocument(): string {
  const rows = Object.entries<MetricRow>(metricTable).map(
    ([name, row]) => `| \`${name}\` | ${row.type} | ${labelText(row)} | ${row.unit} | ${row.owner} | ${row.help} |`,
  );
  return [
    "<!-- Made by `npm run generate` from validator/rpc/metrics-table.ts. -->",
    "# Metrics of a validator",
    "",
    "The validator serves them as `/metrics` on its metrics port, in Prometheus' text format, together with prom-client's process metrics (`process_*`, `nodejs_*`). Every series has the label `seat`. Percentiles, minimum, mean and maximum of `nodejs_eventloop_lag_*` include the 0.1 s between two samples.",
    "",
    "| name | type | labels | unit | owner | meaning |",
    "|---|---|---|---|---|---|",
    ...rows,
    "",
  ].join("\n");
}

function labelText(row: MetricRow): string {
  return Object.entries(row.labels)
    .map(([label, values]) => `\`${label}\`: ${typeof values === "string" ? openLabels[label] : values.join(", ")}`)
    .join("; ");
}

/** Labels without a fixed list of values, with what bounds them. */
const openLabels: Readonly<Record<string, string>> = {
  peer: "a member's seat",
  region: "a region of the set",
  version: "the package's version",
  method: "a method of the services",
  code: "a Connect code, or ok",
};
