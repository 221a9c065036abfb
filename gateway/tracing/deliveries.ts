/** `gateway.delivery` and `gateway.request`: from a payment's block until its entry is handed to the receiving bank. */
import { type SpanContext, SpanKind, SpanStatusCode } from "@opentelemetry/api";
import { createCache } from "../../lib/cache.ts";
import type { Spans } from "../../lib/tracing/exporter.ts";
import { formatTraceparent, isSampled, parseTraceparent } from "../../lib/tracing/traceparent.ts";
import { pendingIdIn } from "../chain/pending-lookup.ts";
import { MAX_TRACED_PAYMENTS } from "../iso20022/private-fields.ts";
import type { SettledPayment } from "../iso20022/writers/delivery.ts";
import type { Metrics } from "../runtime/metrics.ts";
import type { DecisionSpans } from "./decisions.ts";
import { createTraceLimit, type TraceLimit } from "./limits.ts";

/** What a feed entry has if its sender's gateway has traced some of its payments. */
export interface EntryTrace {
  /** That of the first, from which the receiver can continue. It is the same at every gateway. */
  readonly traceparent: string;
  readonly payments: readonly { readonly uetr: string | undefined; readonly parent: SpanContext }[];
}

interface Entry {
  readonly kind: string;
  readonly messageId: string;
  /** The sender's BIC. */
  readonly from: string;
  readonly height: number;
  /** The block's time, RFC 3339. */
  readonly settled: string;
  readonly trace?: EntryTrace | undefined;
}

type Transport = "page" | "stream" | "grpc" | "webhook";
type Received = Pick<SettledPayment, "uetr" | "fields">;

const isMarked = ({ fields }: Received): boolean => fields?.traceparent !== undefined;

/** Returns the entry with the trace of its payments, if they have one. Their sender may have written anything. */
export function withTrace<Built extends Entry>(entry: Built, all: readonly Received[]): Built {
  if (!all.some(isMarked)) return entry;
  const marked = all.filter(isMarked).slice(0, MAX_TRACED_PAYMENTS);
  const payments = marked.flatMap(({ uetr, fields }) => {
    const parent = parseTraceparent(fields?.traceparent);
    return isSampled(parent) ? { uetr, parent } : [];
  });
  const [first] = payments;
  return first ? { ...entry, trace: { traceparent: formatTraceparent(first.parent), payments } } : entry;
}

/** Entries that are remembered, so that reading or retrying them again adds no span. */
const MAX_REMEMBERED = 20_000;

export class DeliverySpans {
  private readonly spans: Spans;
  private readonly decisions: DecisionSpans;
  private readonly mayTrace: TraceLimit;
  private readonly written = createCache<string, true>(MAX_REMEMBERED);

  constructor(spans: Spans, metrics: Metrics, decisions: DecisionSpans) {
    this.spans = spans;
    this.decisions = decisions;
    this.mayTrace = createTraceLimit("delivery", metrics);
  }

  /** Notes entries that were written to the bank's connection. */
  delivered(bic: string, transport: Transport, entries: readonly Entry[]): void {
    for (const entry of entries) {
      const id = entry.kind === "request" && pendingIdIn(entry.messageId);
      if (id) this.decisions.remember(id, entry.trace?.payments[0]?.parent);
      this.write(bic, transport, entry, "delivered");
    }
  }

  /** Notes an attempt at the bank's webhook. */
  posted(bic: string, entry: Entry, result: "answered" | "failed"): void {
    if (result === "answered") this.delivered(bic, "webhook", [entry]);
    else this.write(bic, "webhook", entry, "failed");
  }

  private write(bic: string, transport: Transport, entry: Entry, outcome: "delivered" | "failed"): void {
    const { kind, messageId, from, height, settled, trace } = entry;
    if (trace === undefined) return;
    const key = [bic, transport, outcome, messageId].join();
    if (this.written.has(key) || !this.mayTrace(bic, trace.payments.length, from)) return;
    this.written.set(key, true);
    const name = kind === "request" ? "gateway.request" : "gateway.delivery";
    // A block's time is that of another machine's clock.
    const startTime = Math.min(Date.parse(settled), Date.now());
    const shared = { "bank.bic": bic, "sender.bic": from, "block.height": height, transport, outcome };
    for (const { uetr, parent } of trace.payments) {
      const attributes = { ...shared, "payment.uetr": uetr };
      const span = this.spans.start(name, parent, { kind: SpanKind.PRODUCER, startTime, attributes });
      if (outcome === "failed") span.setStatus({ code: SpanStatusCode.ERROR });
      span.end();
    }
  }
}
