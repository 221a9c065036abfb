/**
 * OpenTelemetry spans for the stages of a payment message: `submit` (accepted here) → `batch` (sealed to held by `F +
 * 1`) → `block` (to finality) → `settlement` (to covered finality), all in the trace that the gateway began. Without
 * OTEL_EXPORTER_OTLP_ENDPOINT nothing is loaded or kept.
 */
import { setTimeout as wait } from "node:timers/promises";
import type { Context, Span, SpanContext, Tracer } from "@opentelemetry/api";
import type { DriverEvent, Observer } from "../../driver/service-interfaces.ts";

export interface Telemetry {
  /** Begins the span of one submission. The returned traceparent travels with the message; "" if it is not traced. */
  readonly submission: (traceparent: string) => {
    readonly traceparent: string;
    readonly end: (outcome: string) => void;
  };
  readonly observe: Observer;
  /** Exports the remaining spans, if the collector takes them soon. */
  readonly close: () => Promise<void>;
}

const untraced = { traceparent: "", end: () => {} };

/** Does nothing and costs nothing. */
export const noTelemetry: Telemetry = { submission: () => untraced, observe: () => {}, close: async () => {} };

/** W3C Trace Context §3.2: version, trace id, parent id, flags. */
const traceparentFormat = /^00-([0-9a-f]{32})-([0-9a-f]{16})-([0-9a-f]{2})$/;

/** Returns undefined for anything but a well-formed traceparent. */
export function parseTraceparent(text: string): SpanContext | undefined {
  const [, traceId, spanId, flags] = traceparentFormat.exec(text) ?? [];
  if (!traceId || !spanId || !flags || /^0+$/.test(traceId) || /^0+$/.test(spanId)) return undefined;
  return { traceId, spanId, traceFlags: Number.parseInt(flags, 16), isRemote: true };
}

/** Returns the W3C traceparent of a span. */
export function formatTraceparent({ traceId, spanId, traceFlags }: SpanContext): string {
  return `00-${traceId}-${spanId}-${traceFlags.toString(16).padStart(2, "0")}`;
}

/** The parts of @opentelemetry/api that are needed, passed in so that it is loaded only with tracing on. */
export interface TracingApi {
  readonly tracer: Tracer;
  /** Returns a context with this span context as parent; the root context if undefined. */
  readonly under: (parent: SpanContext | undefined) => Context;
}

/** Spans of one traced message, or of several in the same batch. */
interface BatchTrace {
  readonly parents: readonly SpanContext[];
  spans: readonly Span[];
}

/** Maximum batches tracked at once. Beyond that the oldest is dropped and its spans end. */
const maxTracedBatches = 1_024;

/** Creates spans with the given tracer. Memory is bounded: traces of messages that never settle are dropped. */
export function createTracing(api: TracingApi, close: () => Promise<void>): Telemetry {
  const traces = new Map<string, BatchTrace>();
  const settling = new Map<number, BatchTrace[]>();

  const startSpans = (trace: BatchTrace, name: string, attributes: Record<string, string | number>): void => {
    trace.spans = trace.parents.map((parent) => api.tracer.startSpan(name, { attributes }, api.under(parent)));
  };
  const endSpans = (trace: BatchTrace): void => {
    for (const span of trace.spans) span.end();
    trace.spans = [];
  };

  const observe = (event: DriverEvent): void => {
    switch (event.kind) {
      case "batch-sealed": {
        const parents = event.traceparents.map(parseTraceparent).filter((context) => context !== undefined);
        if (parents.length === 0) return;
        const trace: BatchTrace = { parents, spans: [] };
        const { digest, payments, bytes } = event;
        startSpans(trace, "batch", { "batch.digest": digest, "batch.payments": payments, "batch.bytes": bytes });
        traces.set(event.digest, trace);
        const [oldest] = traces;
        if (traces.size > maxTracedBatches && oldest) {
          endSpans(oldest[1]);
          traces.delete(oldest[0]);
        }
        return;
      }
      case "batch-available": {
        const trace = traces.get(event.digest);
        if (!trace) return;
        endSpans(trace);
        startSpans(trace, "block", { "batch.digest": event.digest });
        return;
      }
      case "block-final": {
        if (traces.size === 0) return;
        for (const digest of event.batches) {
          const trace = traces.get(digest);
          if (!trace) continue;
          traces.delete(digest);
          endSpans(trace);
          startSpans(trace, "settlement", { "block.hash": event.block, "block.height": event.height });
          settling.set(event.height, [...(settling.get(event.height) ?? []), trace]);
        }
        return;
      }
      case "block-settled":
        for (const [height, settled] of settling) {
          if (height > event.height) continue;
          for (const trace of settled) endSpans(trace);
          settling.delete(height);
        }
        return;
      default:
        return;
    }
  };

  return {
    submission: (traceparent) => {
      const span = api.tracer.startSpan("submit", {}, api.under(parseTraceparent(traceparent)));
      if (!span.isRecording()) return untraced;
      return {
        traceparent: formatTraceparent(span.spanContext()),
        end: (outcome) => {
          span.setAttribute("outcome", outcome);
          span.end();
        },
      };
    },
    observe,
    close,
  };
}

/** Longest wait for the collector when the process ends, ms. The library would try again for 10 s. */
const flushTimeoutMs = 2_000;

/** The OpenTelemetry variables that are read here. The exporter reads others itself. */
export interface TracingEnvironment {
  readonly OTEL_EXPORTER_OTLP_ENDPOINT?: string | undefined;
  readonly OTEL_TRACES_SAMPLER_ARG?: string | undefined;
}

/**
 * Starts tracing if the environment asks for it: OTEL_EXPORTER_OTLP_ENDPOINT, and OTEL_TRACES_SAMPLER_ARG (share of the
 * traces begun here, 0 … 1).
 */
export async function startTelemetry(
  environment: TracingEnvironment,
  seat: string,
  version: string,
): Promise<Telemetry> {
  if (!environment.OTEL_EXPORTER_OTLP_ENDPOINT) return noTelemetry;
  const [api, sdk, { OTLPTraceExporter }, { resourceFromAttributes }, names] = await Promise.all([
    import("@opentelemetry/api"),
    import("@opentelemetry/sdk-trace-node"),
    import("@opentelemetry/exporter-trace-otlp-http"),
    import("@opentelemetry/resources"),
    import("@opentelemetry/semantic-conventions"),
  ]);
  const { BatchSpanProcessor, NodeTracerProvider, ParentBasedSampler, TraceIdRatioBasedSampler } = sdk;
  const share = Number(environment.OTEL_TRACES_SAMPLER_ARG ?? "0.01");
  const provider = new NodeTracerProvider({
    resource: resourceFromAttributes({
      [names.ATTR_SERVICE_NAME]: "validator",
      [names.ATTR_SERVICE_VERSION]: version,
      "service.instance.id": seat,
    }),
    // A gateway's sampling decision is followed. Without one, this share of submissions is traced.
    sampler: new ParentBasedSampler({ root: new TraceIdRatioBasedSampler(share >= 0 && share <= 1 ? share : 0.01) }),
    spanProcessors: [new BatchSpanProcessor(new OTLPTraceExporter(), { maxQueueSize: 4_096 })],
  });
  const under = (parent: SpanContext | undefined): Context =>
    parent ? api.trace.setSpanContext(api.ROOT_CONTEXT, parent) : api.ROOT_CONTEXT;
  // An unreachable collector must not fail the validator's shutdown.
  const close = () => Promise.race([provider.shutdown().catch(() => {}), wait(flushTimeoutMs)]);
  return createTracing({ tracer: provider.getTracer("validator-swarm", version), under }, close);
}
