/** The gateway's metrics: a table, from which the documentation is generated, and the instruments made from it. */
import { Counter, Gauge, Histogram, Registry } from "prom-client";
import { ENTRY_KINDS } from "../iso20022/message-table.ts";

const LATENCY_BUCKETS = [0.002, 0.005, 0.01, 0.02, 0.05, 0.1, 0.2, 0.5, 1, 2, 5, 10, 30] as const;

interface MetricDefinition {
  readonly kind: "counter" | "gauge" | "histogram";
  readonly name: string;
  readonly help: string;
  /** Label names with all their values, or "open" when institutions, seats or ISO's codes bound them. */
  readonly labels: Readonly<Record<string, readonly string[] | "open">>;
}

export const METRICS = {
  files: {
    kind: "counter",
    name: "gateway_files_total",
    help: "Files received, by result",
    labels: { result: ["accepted", "partial", "rejected", "repeated", "declined"] },
  },
  payments: {
    kind: "counter",
    name: "gateway_payments_total",
    help: "Payments of received files, by result at submission",
    labels: { result: ["accepted", "rejected"] },
  },
  reasons: {
    kind: "counter",
    name: "gateway_refusals_total",
    help: "Refused files and payments, by ISO reason code",
    labels: { code: "open" },
  },
  acceptance: {
    kind: "histogram",
    name: "gateway_acceptance_seconds",
    help: "From the end of a file to its acceptance by validators",
    labels: {},
  },
  settlement: {
    kind: "histogram",
    name: "gateway_settlement_seconds",
    help: "From receiving a file to the agreed receipts of all its payments, which may be pending",
    labels: {},
  },
  submissions: {
    kind: "counter",
    name: "gateway_submissions_total",
    help: "Signed messages submitted, by outcome",
    labels: { outcome: ["accepted", "refused", "busy", "unavailable"] },
  },
  signed: {
    kind: "counter",
    name: "gateway_signed_messages_total",
    help: "Messages that validators accepted, by sender and signer; the delegate's are single payments in bundles",
    labels: { bic: "open", signer: ["delegate", "institution"] },
  },
  missing: {
    kind: "counter",
    name: "gateway_missing_messages_total",
    help: "Accepted messages that no other seat had and later blocks lacked, by the seat that had accepted them",
    labels: { seat: "open" },
  },
  open: {
    kind: "gauge",
    name: "gateway_files_in_flight",
    help: "Files in flight, until their response has been read; one of up to 64 KiB counts as 1/32",
    labels: {},
  },
  grpcStreams: {
    kind: "gauge",
    name: "gateway_grpc_streams",
    help: "Open gRPC calls, by method",
    labels: { method: ["SubmitDocuments", "WatchFeed"] },
  },
  grpcCalls: {
    kind: "counter",
    name: "gateway_grpc_calls_total",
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
  grpcDocuments: {
    kind: "counter",
    name: "gateway_grpc_documents_total",
    help: "Documents answered over gRPC, by outcome",
    labels: {
      outcome: ["accepted", "rejected", "reported", "invalid", "not_found", "no_longer_known", "busy", "unavailable"],
    },
  },
  keyUsable: {
    kind: "gauge",
    name: "gateway_key_usable",
    help: "1 while an institution's key can sign; 0 while its device is unreachable or refuses to sign",
    labels: { bic: "open" },
  },
  overdue: {
    kind: "gauge",
    name: "gateway_tls_overdue_timestamp_seconds",
    help: "When renewal of a certificate, for clients or for validators, or of a revocation list is overdue: its expiry stops all payments",
    labels: { file: ["certificate", "revocation-list", "validators", "signed-headers"] },
  },
  height: {
    kind: "gauge",
    name: "gateway_settled_height",
    help: "Newest height whose outcomes are agreed on and applied",
    labels: {},
  },
  streams: {
    kind: "gauge",
    name: "gateway_validator_streams",
    help: "Settlement streams open, by seat",
    labels: { seat: "open" },
  },
  deliveries: {
    kind: "counter",
    name: "gateway_deliveries_total",
    help: "Feed entries made for readers and webhooks, by kind",
    labels: { kind: ENTRY_KINDS },
  },
  webhooks: {
    kind: "counter",
    name: "gateway_webhooks_total",
    help: "Webhook requests, by result; skipped: entries that were gone before their delivery",
    labels: { result: ["delivered", "failed", "skipped"] },
  },
  holds: {
    kind: "counter",
    name: "gateway_holds_total",
    help: "Ended holds that this gateway's institutions were to decide, by result. Every replica counts all of them",
    labels: { bic: "open", result: ["settled", "rejected", "timed-out"] },
  },
  decisionRequests: {
    kind: "counter",
    name: "gateway_decision_webhooks_total",
    help: "Decision requests posted to webhooks; acknowledged: 2xx without a body; invalid: the body is no decision on it",
    labels: { bic: "open", result: ["decided", "acknowledged", "invalid", "failed"] },
  },
  decision: {
    kind: "histogram",
    name: "gateway_decision_seconds",
    help: "From a bank's decision on a pending payment to its agreed outcome",
    labels: {},
  },
  webhookLag: {
    kind: "gauge",
    name: "gateway_webhook_lag_blocks",
    help: "Blocks whose entries a webhook has not acknowledged, at the gateway that sends them",
    labels: { bic: "open", feed: ["feed", "chain-reports", "local-reports", "netting"] },
  },
  webhookSender: {
    kind: "gauge",
    name: "gateway_webhook_sender",
    help: "1 while this gateway holds the webhooks' Lease",
    labels: { lease: "open" },
  },
  screened: {
    kind: "counter",
    name: "gateway_screened_payments_total",
    help: "Payments that a screening service was asked about, by its verdict; outage: no valid answer in time",
    labels: { bic: "open", result: ["clear", "refuse", "hold", "outage"] },
  },
  screening: {
    kind: "histogram",
    name: "gateway_screening_seconds",
    help: "Duration of requests to an institution's screening service",
    labels: { bic: "open" },
  },
  reviews: {
    kind: "gauge",
    name: "gateway_payments_under_review",
    help: "Payments that wait for an institution's compliance desk, counted up to 1,000; absent while unknown",
    labels: { bic: "open" },
  },
  reviewDeadline: {
    kind: "gauge",
    name: "gateway_review_deadline_timestamp_seconds",
    help: "When the first of those payments is rejected for want of a decision",
    labels: { bic: "open" },
  },
  directoryHits: {
    kind: "gauge",
    name: "gateway_screening_directory_hits",
    help: "Participants that an institution's screening service did not clear in the last complete run",
    labels: { bic: "open" },
  },
  directoryScreened: {
    kind: "gauge",
    name: "gateway_screening_directory_timestamp_seconds",
    help: "When an institution's service last answered about all participants; 0 if it has not since the gateway's start",
    labels: { bic: "open" },
  },
  nettingReady: {
    kind: "gauge",
    name: "gateway_netting_writer_ready",
    help: "1 while the bank's netting writer knows all its netted payments. At 0, every payment of the bank gets 503",
    labels: { bic: "open" },
  },
  nettingWait: {
    kind: "gauge",
    name: "gateway_netting_wait_seconds",
    help: "Age of the oldest netted payment without a cycle, and of the oldest cycle whose content is not fetched",
    labels: { bic: "open", group: "open", awaited: ["cycle", "delivery"] },
  },
  nettingStore: {
    kind: "gauge",
    name: "gateway_netting_store_used_ratio",
    help: "Used share of the bank's netting store. Above 0.6, netted files get 503",
    labels: { bic: "open" },
  },
  storeWritable: {
    kind: "gauge",
    name: "gateway_store_writable",
    help: "0 if the store could not be opened or the last file could not be recorded, as on a full volume",
    labels: {},
  },
  volumeFree: {
    kind: "gauge",
    name: "gateway_volume_free_ratio",
    help: "Free part of the volume with the gateway's records, from 0 to 1",
    labels: {},
  },
} as const satisfies Readonly<Record<string, MetricDefinition>>;

export type Metrics = Readonly<ReturnType<typeof createMetrics>>;

/** Creates the instruments. Counters with a fixed set of labels start at 0, so that rates have a first point. */
export function createMetrics() {
  const registry = new Registry();
  const registers = [registry];
  const of = (metric: keyof typeof METRICS) => ({ name: METRICS[metric].name, help: METRICS[metric].help, registers });
  const counter = <Label extends string>(metric: keyof typeof METRICS, label: Label): Counter<Label> => {
    const made = new Counter<string>({ ...of(metric), labelNames: [label] });
    const { labels }: MetricDefinition = METRICS[metric];
    for (const value of labels[label] === "open" ? [] : (labels[label] ?? [])) made.inc({ [label]: value }, 0);
    return made;
  };
  return {
    /** Returns the exposition text and its content type. */
    scrape: async () => ({ contentType: registry.contentType, text: await registry.metrics() }),
    files: counter("files", "result"),
    payments: counter("payments", "result"),
    reasons: counter("reasons", "code"),
    acceptance: new Histogram({ ...of("acceptance"), buckets: [...LATENCY_BUCKETS] }),
    settlement: new Histogram({ ...of("settlement"), buckets: [...LATENCY_BUCKETS] }),
    submissions: counter("submissions", "outcome"),
    signed: new Counter({ ...of("signed"), labelNames: ["bic", "signer"] }),
    missing: counter("missing", "seat"),
    open: new Gauge(of("open")),
    grpcStreams: new Gauge({ ...of("grpcStreams"), labelNames: ["method"] }),
    grpcCalls: counter("grpcCalls", "code"),
    grpcDocuments: counter("grpcDocuments", "outcome"),
    keyUsable: new Gauge({ ...of("keyUsable"), labelNames: ["bic"] }),
    overdue: new Gauge({ ...of("overdue"), labelNames: ["file"] }),
    height: new Gauge(of("height")),
    streams: new Gauge({ ...of("streams"), labelNames: ["seat"] }),
    deliveries: counter("deliveries", "kind"),
    webhooks: counter("webhooks", "result"),
    holds: new Counter({ ...of("holds"), labelNames: ["bic", "result"] }),
    decisionRequests: new Counter({ ...of("decisionRequests"), labelNames: ["bic", "result"] }),
    decision: new Histogram({ ...of("decision"), buckets: [...LATENCY_BUCKETS] }),
    webhookLag: new Gauge({ ...of("webhookLag"), labelNames: ["bic", "feed"] }),
    webhookSender: new Gauge({ ...of("webhookSender"), labelNames: ["lease"] }),
    screened: new Counter({ ...of("screened"), labelNames: ["bic", "result"] }),
    screening: new Histogram({ ...of("screening"), labelNames: ["bic"], buckets: [...LATENCY_BUCKETS] }),
    reviews: new Gauge({ ...of("reviews"), labelNames: ["bic"] }),
    reviewDeadline: new Gauge({ ...of("reviewDeadline"), labelNames: ["bic"] }),
    directoryHits: new Gauge({ ...of("directoryHits"), labelNames: ["bic"] }),
    directoryScreened: new Gauge({ ...of("directoryScreened"), labelNames: ["bic"] }),
    nettingReady: new Gauge({ ...of("nettingReady"), labelNames: ["bic"] }),
    nettingWait: new Gauge({ ...of("nettingWait"), labelNames: ["bic", "group", "awaited"] }),
    nettingStore: new Gauge({ ...of("nettingStore"), labelNames: ["bic"] }),
    storeWritable: new Gauge(of("storeWritable")),
    volumeFree: new Gauge(of("volumeFree")),
  };
}
