/** The spans of a submission: `gateway.file`, with a `gateway.payment` for each payment, and `gateway.bundle`. */

import { type Span, type SpanContext, SpanKind, SpanStatusCode } from "@opentelemetry/api";
import type { Spans } from "../../lib/tracing/exporter.ts";
import { formatTraceparent, isSampled } from "../../lib/tracing/traceparent.ts";
import { type CreditTransfer, idsAt, referencesAt } from "../iso20022/message-type.ts";
import type { IdProfile } from "../iso20022/payment-ids.ts";
import { MAX_TRACED_PAYMENTS } from "../iso20022/private-fields.ts";
import { shownIds } from "../iso20022/shown-ids.ts";
import type { StatusReport } from "../iso20022/writers/pacs002-status.ts";
import type { ExecutedMessage } from "../outcomes/message-content.ts";
import type { Metrics } from "../runtime/metrics.ts";
import type { Task } from "../runtime/tasks.ts";
import type { BookingSpans } from "./bookings.ts";
import { createTraceLimit, type TraceLimit } from "./limits.ts";

/** The gateway's answer to a file. */
interface Answer {
  readonly kind: string;
  readonly report?: StatusReport;
  readonly repeated?: true | undefined;
}

/** As in the schemas, which a refused document may break. */
const MAX_MESSAGE_ID_LENGTH = 35;

export class FileSpans {
  private readonly spans: Spans;
  private readonly bookings: BookingSpans;
  private readonly mayTrace: TraceLimit;

  constructor(spans: Spans, metrics: Metrics, bookings: BookingSpans) {
    this.spans = spans;
    this.bookings = bookings;
    this.mayTrace = createTraceLimit("file", metrics);
  }

  /** Returns undefined if the file is not traced. The bank's context decides, if it has sent one. */
  start(bank: IdProfile, parent: SpanContext | undefined, transfer: CreditTransfer): FileSpan | undefined {
    if (!(parent ? isSampled(parent) : this.spans.sample())) return undefined;
    const count = transfer.transactions.length;
    const traced = Math.min(count, MAX_TRACED_PAYMENTS);
    if (!this.mayTrace(bank.bic, Math.max(1, traced))) return undefined;
    const uetrs = Array.from({ length: traced }, (_, at) => uetrAt(bank, transfer, at));
    const attributes = {
      "bank.bic": bank.bic,
      // A copy, because a slice could keep the whole document in memory until the span is exported.
      "message.id": structuredClone(transfer.group.messageId?.slice(0, MAX_MESSAGE_ID_LENGTH)),
      "message.type": transfer.type.kind,
      "payment.count": count,
      "payment.uetr": count === 1 ? uetrs[0] : undefined,
    };
    const file = this.spans.start("gateway.file", parent, { kind: SpanKind.SERVER, attributes });
    const payments = uetrs.map((uetr) =>
      this.spans.start("gateway.payment", file.spanContext(), { attributes: { "payment.uetr": uetr } }),
    );
    return new FileSpan(file, payments, uetrs, this.bookings);
  }

  /** Starts a span under each of these files, for the bundle of `size` payments that they share. */
  startBundle(files: readonly SpanContext[], size: number) {
    const attributes = { "bundle.payments": size };
    const spans = files.map((file) => this.spans.start("gateway.bundle", file, { attributes }));
    return {
      contexts: spans.map((span) => span.spanContext()),
      end(outcome: string): void {
        for (const span of spans) span.setAttribute("outcome", outcome).end();
      },
    };
  }
}

/** A return or a recall is found by the UETR that it quotes. */
function uetrAt(bank: IdProfile, transfer: CreditTransfer, at: number): string | undefined {
  const { statedUetr, uetr } = referencesAt(transfer, at, idsAt(bank, transfer, at));
  return structuredClone(shownIds(uetr, statedUetr).uetr);
}

/** One attempt to submit a file, from the end of its upload to the answer. */
export class FileSpan {
  readonly context: SpanContext;
  readonly traceparent: string;
  private readonly file: Span;
  private readonly payments: readonly Span[];
  private readonly uetrs: readonly (string | undefined)[];
  private readonly bookings: BookingSpans;
  private readonly began = Date.now();

  constructor(file: Span, payments: readonly Span[], uetrs: readonly (string | undefined)[], bookings: BookingSpans) {
    this.context = file.spanContext();
    this.traceparent = formatTraceparent(this.context);
    this.file = file;
    this.payments = payments;
    this.uetrs = uetrs;
    this.bookings = bookings;
  }

  /** Ends the span with the answer that the task returns. */
  *around<Result extends Answer>(task: Task<Result>): Task<Result> {
    let answer: Result | undefined;
    try {
      answer = yield* task;
      return answer;
    } finally {
      this.end(answer ?? { kind: "failed" });
    }
  }

  /** Adds to the trace what the ledger has done with the payments, once it has executed these parts of the file. */
  booked(parts: readonly ExecutedMessage[]): void {
    const left = this.uetrs.map((uetr) => ({ uetr, parent: this.context, since: this.began }));
    for (const part of parts)
      if (left.length > 0) this.bookings.booked(part, left.splice(0, part.content.payments.length));
  }

  private end({ kind, report, repeated }: Answer): void {
    const ofFile = { status: report?.status, reason: report?.reasons[0] };
    for (const [at, span] of this.payments.entries()) {
      const { status, reason } = report?.transactions[at] ?? ofFile;
      span.setAttributes({ "payment.status": status, "payment.reason": reason?.code }).end();
    }
    if (kind === "failed" || kind === "unavailable") this.file.setStatus({ code: SpanStatusCode.ERROR });
    this.file.setAttributes({ outcome: kind, "message.reason": ofFile.reason?.code, "message.repeated": repeated });
    this.file.end();
  }
}
