/** The gateway's metrics: a table, from which the documentation is generated, and the instruments made from it. */

import { Sightings } from "../../lib/service/certificate-deadlines.ts";
import { type Deadline, withDeadlines } from "../../lib/service/deadlines.ts";
import {
  createRegistry,
  type Instruments,
  type MetricDefinition,
  registerMetrics,
  type Scrape,
} from "../../lib/service/metrics.ts";
import { ENTRY_KINDS } from "../iso20022/message-table.ts";

const LATENCY_BUCKETS = [0.002, 0.005, 0.01, 0.02, 0.05, 0.1, 0.2, 0.5, 1, 2, 5, 10, 30] as const;

export const metricTable = {
  gateway_files_total: {
    type: "counter",
    help: "Files received, by result",
    labels: { result: ["accepted", "partial", "rejected", "repeated", "declined"] },
  },
  gateway_payments_total: {
    type: "counter",
    help: "Payments of received files, by result at submission",
    labels: { result: ["accepted", "rejected"] },
  },
  gateway_refusals_total: {
    type: "counter",
    help: "Refused files and payments, by ISO reason code",
    labels: { code: "open" },
  },
  gateway_access_refusals_total: {
    type: "counter",
    help: "Refusals in the security log: of a TLS connection, of a certificate (401), of a permission (403), for a quota (429), of a certificate that may have been revoked (503)",
    labels: { kind: ["connection", "certificate", "permission", "quota", "unconfirmed"] },
  },
  gateway_security_log_failing_seconds: {
    type: "gauge",
    help: "Time for which the archiver has not taken the security log; 0 while it does, and without an archive",
    labels: {},
  },
  gateway_security_log_dropped_lines_total: {
    type: "counter",
    help: "Lines of the security log that are only on standard output, because too many waited for the archiver",
    labels: {},
  },
  gateway_acceptance_seconds: {
    type: "histogram",
    help: "From the end of a file to its acceptance by validators",
    labels: {},
    buckets: LATENCY_BUCKETS,
  },
  gateway_settlement_seconds: {
    type: "histogram",
    help: "From receiving a file to the agreed receipts of all its payments, which may be pending",
    labels: {},
    buckets: LATENCY_BUCKETS,
  },
  gateway_submissions_total: {
    type: "counter",
    help: "Signed messages submitted, by outcome",
    labels: { outcome: ["accepted", "refused", "busy", "unavailable"] },
  },
  gateway_signed_messages_total: {
    type: "counter",
    help: "Messages that validators accepted, by sender and signer; the delegate's are single payments in bundles",
    labels: { bic: "open", signer: ["delegate", "institution"] },
  },
  gateway_missing_messages_total: {
    type: "counter",
    help: "Accepted messages that no other seat had and later blocks lacked, by the seat that had accepted them",
    labels: { seat: "open" },
  },
  gateway_files_in_flight: {
    type: "gauge",
    help: "Files that are being received and judged; one of up to 64 KiB counts as 1/32",
    labels: {},
  },
  gateway_files_waiting: {
    type: "gauge",
    help: "Files that wait for their outcome; each 4 KiB or four transactions count as one, and a file above 64 KiB as 16",
    labels: {},
  },
  gateway_grpc_streams: {
    type: "gauge",
    help: "Open gRPC calls, by method",
    labels: { method: ["SubmitDocuments", "WithdrawDocuments", "WatchFeed"] },
  },
  gateway_grpc_calls_total: {
    type: "counter",
    help: "Ended gRPC calls, by status code",
    labels: {
      code: [
        "ok",
        "canceled",
        "invalid_argument",
        "permission_denied",
        "resource_exhausted",
        "out_of_range",
        "unimplemented",
        "internal",
        "unavailable",
        "unauthenticated",
      ],
    },
  },
  gateway_grpc_documents_total: {
    type: "counter",
    help: "Documents answered over gRPC, by outcome",
    labels: {
      outcome: [
        "accepted",
        "rejected",
        "declined",
        "reported",
        "invalid",
        "not_found",
        "no_longer_known",
        "busy",
        "unavailable",
      ],
    },
  },
  gateway_key_usable: {
    type: "gauge",
    help: "1 while an institution's key can sign; 0 while its device is unreachable or refuses to sign",
    labels: { bic: "open" },
  },
  gateway_settings_not_permitted: {
    type: "gauge",
    help: "1 for each of an institution's controls on the chain that does not permit this gateway's settings",
    labels: { bic: "open", control: ["zones", "screening", "webhooks", "headerSigners"] },
  },
  gateway_revocation_list_current: {
    type: "gauge",
    help: "1 if the last fetch gave the newest known revocation list of a bank's authority, and its successor is not due",
    labels: { bic: "open", authority: "open" },
  },
  gateway_revocation_list_end_timestamp_seconds: {
    type: "gauge",
    help: "When that list stops counting, and the authority's certificates get 503; 0 without a list",
    labels: { bic: "open", authority: "open" },
  },
  gateway_revocation_list_refusals_total: {
    type: "counter",
    help: "Requests that got 503 because the authority's list is missing, or is for another distribution point than the certificate's",
    labels: { bic: "open", authority: "open", cause: ["missing", "distribution-point"] },
  },
  gateway_settled_height: {
    type: "gauge",
    help: "Newest height whose outcomes are agreed on and applied; `shard` is empty for the hub",
    labels: { shard: "open" },
  },
  gateway_shard_usable: {
    type: "gauge",
    help: "0 for a shard that the hub has linked, and that this gateway cannot read",
    labels: { shard: "open" },
  },
  gateway_validator_streams: {
    type: "gauge",
    help: "Settlement streams open, by seat",
    labels: { shard: "open", seat: "open" },
  },
  gateway_deliveries_total: {
    type: "counter",
    help: "Feed entries made for readers and webhooks, by kind",
    labels: { kind: ENTRY_KINDS },
  },
  gateway_webhooks_total: {
    type: "counter",
    help: "Webhook requests, by result",
    labels: { result: ["delivered", "failed"] },
  },
  gateway_holds_total: {
    type: "counter",
    help: "Ended holds that this gateway's institutions were to decide, by result. Every replica counts all of them",
    labels: { bic: "open", result: ["settled", "rejected", "timed-out"] },
  },
  gateway_decision_webhooks_total: {
    type: "counter",
    help: "Decision requests posted to webhooks; acknowledged: 2xx without a body; invalid: the body is no decision on it",
    labels: { bic: "open", result: ["decided", "acknowledged", "invalid", "failed"] },
  },
  gateway_decision_seconds: {
    type: "histogram",
    help: "From a bank's decision on a pending payment to its agreed outcome",
    labels: {},
    buckets: LATENCY_BUCKETS,
  },
  gateway_feed_delay_seconds_total: {
    type: "counter",
    help: "Time for which open feeds of a linked swarm were not up to date with a shard or the `hub`",
    labels: { chain: "open" },
  },
  gateway_webhook_lag_blocks: {
    type: "gauge",
    help: "Blocks whose entries a webhook has not acknowledged, at the gateway that sends them",
    labels: { bic: "open", feed: ["feed", "reports", "netting"], shard: "open" },
  },
  gateway_webhook_backlog_entries: {
    type: "gauge",
    help: "Entries that a webhook has not acknowledged, at the gateway that sends them",
    labels: { bic: "open", feed: ["feed", "reports", "netting"], shard: "open" },
  },
  gateway_webhook_failing: {
    type: "gauge",
    help: "Senders whose next entry a webhook has failed to take",
    labels: { bic: "open", feed: ["feed", "reports", "netting"], shard: "open" },
  },
  gateway_webhook_stopped: {
    type: "gauge",
    help: "1 while a webhook waits for its bank to give it a cursor: it has none, or the entries after it are gone",
    labels: { bic: "open", feed: ["feed", "reports", "netting"], shard: "open" },
  },
  gateway_webhook_sender: {
    type: "gauge",
    help: "1 while this gateway holds the webhooks' Lease",
    labels: { lease: "open" },
  },
  gateway_screened_payments_total: {
    type: "counter",
    help: "Payments that a screening service was asked about, by its verdict; outage: no valid answer in time",
    labels: { bic: "open", result: ["clear", "refuse", "hold", "outage"] },
  },
  gateway_screening_seconds: {
    type: "histogram",
    help: "Duration of requests to an institution's screening service",
    labels: { bic: "open" },
    buckets: LATENCY_BUCKETS,
  },
  gateway_payments_under_review: {
    type: "gauge",
    help: "Payments that wait for an institution's compliance desk or approvers, counted up to 1,000; absent while unknown",
    labels: { bic: "open" },
  },
  gateway_review_deadline_timestamp_seconds: {
    type: "gauge",
    help: "When the first of those payments is rejected for want of a decision",
    labels: { bic: "open" },
  },
  gateway_screening_directory_hits: {
    type: "gauge",
    help: "Participants that an institution's screening service did not clear in the last complete run",
    labels: { bic: "open" },
  },
  gateway_screening_directory_timestamp_seconds: {
    type: "gauge",
    help: "When an institution's service last answered about all participants; 0 if it has not since the gateway's start",
    labels: { bic: "open" },
  },
  gateway_netting_writer_ready: {
    type: "gauge",
    help: "1 while the bank's netting writer knows all its netted payments. At 0, every payment of the bank gets 503",
    labels: { bic: "open" },
  },
  gateway_netting_wait_seconds: {
    type: "gauge",
    help: "Age of the oldest netted payment without a cycle, and of the oldest cycle whose content is not fetched",
    labels: { bic: "open", group: "open", awaited: ["cycle", "delivery"] },
  },
  gateway_netting_store_used_ratio: {
    type: "gauge",
    help: "Used share of the bank's netting store. Above 0.6, netted files get 503",
    labels: { bic: "open" },
  },
  gateway_trace_limited_payments_total: {
    type: "counter",
    help: "Sampled payments that got no span, because their bank was at its limit",
    labels: { bic: "open", stage: ["file", "delivery", "decision"] },
  },
  gateway_volume_free_ratio: {
    type: "gauge",
    help: "Free part of the netting writer's volume, from 0 to 1",
    labels: {},
  },
} as const satisfies Readonly<Record<string, MetricDefinition>>;

export type Metrics = Instruments<typeof metricTable> & {
  readonly scrape: Scrape;
  /** What each part of the gateway reports as deadlines. A scrape calls them all. */
  readonly deadlines: Map<"banks" | "listener" | "validators", () => readonly Deadline[]>;
  /** The certificates of callers, screening services and webhooks. */
  readonly sightings: Sightings;
};

/** Unlike in `createTableMetrics`, a gauge with labels has no series until it is set. */
export function createMetrics(): Metrics {
  const registry = createRegistry();
  const { counters, gauges, histograms } = registerMetrics(registry, metricTable);
  // Only the netting writer has a volume. Elsewhere, the initial 0 would say that one is full.
  gauges.get("gateway_volume_free_ratio")!.remove();
  const instruments = Object.fromEntries([...counters, ...gauges, ...histograms]) as Instruments<typeof metricTable>;
  const scrape = async () => ({ contentType: registry.contentType, text: await registry.metrics() });
  const deadlines: Metrics["deadlines"] = new Map();
  const sightings = new Sightings();
  const list = () => [...deadlines.values().flatMap((each) => each()), ...sightings.list(Date.now())];
  return { ...instruments, deadlines, sightings, scrape: withDeadlines(scrape, list) };
}
