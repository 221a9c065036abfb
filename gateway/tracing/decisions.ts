/**
 * `gateway.decision`: from a bank's verdict on a held payment to the block that ends the hold. The span is written
 * afterwards, so that no decision waits while its payment's trace is looked up.
 */
import { setTimeout as delay } from "node:timers/promises";
import { type SpanContext, SpanKind, SpanStatusCode } from "@opentelemetry/api";
import { createQuota } from "../../lib/async/quota.ts";
import { createCache } from "../../lib/cache.ts";
import type { Spans } from "../../lib/tracing/exporter.ts";
import { isSampled, parseTraceparent } from "../../lib/tracing/traceparent.ts";
import { toHex } from "../../protocol/codec/binary-reader-writer.ts";
import { maxPrivateQueries } from "../../protocol/codec/private-payload.ts";
import type { PendingPayment } from "../../protocol/proto/validator/v1/validator_pb.js";
import { type LookupScope, payloadSources } from "../chain/message-lookup.ts";
import { fetchMessages } from "../chain/private-payload-fetcher.ts";
import type { Resolved } from "../chain/recent-blocks.ts";
import { MAX_TRACED_PAYMENTS, readPrivateFields } from "../iso20022/private-fields.ts";
import { type Batcher, createBatcher } from "../runtime/batcher.ts";
import type { Metrics } from "../runtime/metrics.ts";
import { bookingAttributes } from "./attributes.ts";
import { createTraceLimit, type TraceLimit } from "./limits.ts";

export interface TakenDecision {
  /** Of the deciding bank. */
  readonly bic: string;
  /** The pending id, hexadecimal. */
  readonly id: string;
  readonly uetr: string | undefined;
  readonly verdict: string;
  /** What came with the bank's pacs.002. */
  readonly traceContext: SpanContext | undefined;
}

const MAX_REMEMBERED = 20_000;
/** Holds that wait for the lookup of their trace. */
const MAX_LOOKUPS = { all: 4_000, ofBank: 1_000 };
const MAX_LOOKUP_BYTES = 4 * 2 ** 20;
/** Time in which a bank's lookups gather, ms. Validators then serve at most one request for them in this time. */
const LOOKUP_INTERVAL_MS = 1_000;

export class DecisionSpans {
  private readonly spans: Spans;
  private readonly mayTrace: TraceLimit;
  private readonly scopeOf: (institution: number) => LookupScope;
  /** By pending id. */
  private readonly known = createCache<string, { readonly parent: SpanContext | undefined }>(MAX_REMEMBERED);
  private readonly lookups = new Map<number, Batcher<PendingPayment, SpanContext | undefined>>();
  private readonly waiting = createQuota<number>(MAX_LOOKUPS.all, MAX_LOOKUPS.ofBank);

  constructor(spans: Spans, metrics: Metrics, scopeOf: (institution: number) => LookupScope) {
    this.spans = spans;
    this.mayTrace = createTraceLimit("decision", metrics);
    this.scopeOf = scopeOf;
  }

  /** Notes the trace of a hold, or that it has none, which saves its decision the lookup. */
  remember(id: string, parent: SpanContext | undefined): void {
    this.known.set(id, { parent });
  }

  /** Writes the span in the background. `ending` resolves with undefined if the outcome is not known in time. */
  follow(decision: TakenDecision, ending: Promise<Resolved | undefined>): void {
    // The decision's own caller gets its error.
    this.write(decision, ending).catch(() => {});
  }

  private async write(decision: TakenDecision, ending: Promise<Resolved | undefined>): Promise<void> {
    const { bic, id, uetr, verdict, traceContext } = decision;
    const startTime = Date.now();
    const resolved = await ending;
    const endTime = Date.now();
    const payment = resolved?.payment;
    const known = this.known.get(id);
    const ofPayment = known ? known.parent : payment && (await this.lookUp(payment));
    const ofBank = isSampled(traceContext) ? traceContext : undefined;
    // A bank that decides in a trace of its own gets a link.
    const parent = ofPayment && ofPayment.traceId !== ofBank?.traceId ? ofPayment : ofBank;
    const links = ofBank && ofBank !== parent ? [{ context: ofBank }] : [];
    if (parent === undefined || !this.mayTrace(bic, 1, payment?.sender)) return;
    const attributes = {
      "bank.bic": bic,
      "payment.uetr": uetr,
      "decision.verdict": verdict,
      ...(resolved ? bookingAttributes(resolved) : { "payment.outcome": "unknown" }),
    };
    const span = this.spans.start("gateway.decision", parent, { kind: SpanKind.SERVER, startTime, links, attributes });
    if (!resolved) span.setStatus({ code: SpanStatusCode.ERROR });
    span.end(endTime);
  }

  /** Reads the private item of a hold whose request another gateway has served. */
  private async lookUp(payment: PendingPayment): Promise<SpanContext | undefined> {
    const { receiver, index } = payment;
    if (index >= MAX_TRACED_PAYMENTS || !this.waiting.tryAcquire(receiver, 1)) return undefined;
    if (!this.lookups.has(receiver)) {
      const send = (payments: readonly PendingPayment[]) => fetchTraces(this.scopeOf(receiver), payments);
      const linger = () => delay(LOOKUP_INTERVAL_MS, undefined, { ref: false });
      this.lookups.set(receiver, createBatcher({ maxItems: maxPrivateQueries, linger, send }));
    }
    try {
      return await this.lookups.get(receiver)!.add(payment);
    } finally {
      this.waiting.release(receiver, 1);
    }
  }
}

async function fetchTraces(scope: LookupScope, payments: readonly PendingPayment[]) {
  const options = { recipient: scope, maxBytes: MAX_LOOKUP_BYTES };
  const { opened } = await fetchMessages(payloadSources(scope), payments, scope.timeoutMs, options);
  const items = payments.map(({ message, index }) => opened.get(toHex(message))?.items?.[index]);
  // A bank may repeat its decision on a large item.
  const traces = new Map(Array.from(new Set(items), (item) => [item, item && traceIn(item.content)]));
  return items.map((item) => traces.get(item));
}

function traceIn(content: Uint8Array): SpanContext | undefined {
  const context = parseTraceparent(readPrivateFields(content)?.traceparent);
  return isSampled(context) ? context : undefined;
}
