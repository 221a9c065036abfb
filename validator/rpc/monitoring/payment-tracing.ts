/**
 * OpenTelemetry spans for the stages of a payment message: `submit` (accepted here) → `batch` (sealed to held by `F +
 * 1`) → `block` (to finality) → `settlement` (to covered finality), in the trace of each of its payments. Without
 * OTEL_EXPORTER_OTLP_ENDPOINT nothing is loaded or kept.
 */
import type { Span, SpanContext } from "@opentelemetry/api";
import { LRUCache } from "lru-cache";
import { createRateLimit } from "../../../lib/async/token-bucket.ts";
import { type Spans, startExport, type TracedService, type TracingEnvironment } from "../../../lib/tracing/exporter.ts";
import { formatTraceparents, parseTraceparents, traceparentLength } from "../../../lib/tracing/traceparent.ts";
import type { DriverEvent, Observer } from "../../driver/service-interfaces.ts";

export interface Telemetry {
  /**
   * Begins a submission's span in each listed trace. The returned list travels with the message; "" if it is not traced.
   * `caller`: the subject of its certificate.
   */
  readonly submission: (
    traceparents: string,
    caller: string,
  ) => {
    readonly traceparents: string;
    readonly end: (outcome: string) => void;
  };
  readonly observe: Observer;
  /** Exports the remaining spans, if the collector takes them soon. */
  readonly close: () => Promise<void>;
}

const untraced = { traceparents: "", end: () => {} };

/** Does nothing and costs nothing. */
export const noTelemetry: Telemetry = { submission: () => untraced, observe: () => {}, close: async () => {} };

/** Traces that one caller may continue. Its further messages are accepted without spans. */
const callerRate = { perSecond: 500, burst: 2_000 };

/** Spans of one traced message, or of several in the same batch. */
interface BatchTrace {
  readonly parents: readonly SpanContext[];
  spans: readonly Span[];
}

/** Spans of batches that wait for a block. Beyond that the oldest batch is dropped, and its spans end. */
const maxOpenSpans = 8_192;

/** Memory is bounded: traces of messages that never settle are dropped. */
export function createTracing(spans: Spans): Telemetry {
  const traces = new LRUCache<string, BatchTrace>({
    maxSize: maxOpenSpans,
    sizeCalculation: ({ parents }) => parents.length,
    dispose: (trace) => endSpans(trace),
  });
  const settling = new Map<number, BatchTrace[]>();

  const startSpans = (trace: BatchTrace, name: string, attributes: Record<string, string | number>): void => {
    trace.spans = trace.parents.map((parent) => spans.start(name, parent, { attributes }));
  };
  const endSpans = (trace: BatchTrace): void => {
    for (const span of trace.spans) span.end();
    trace.spans = [];
  };

  const observe = (event: DriverEvent): void => {
    switch (event.kind) {
      case "batch-sealed": {
        const parents = event.traceparents.flatMap(parseTraceparents);
        if (parents.length === 0) return;
        const trace: BatchTrace = { parents, spans: [] };
        const { digest, payments, bytes } = event;
        startSpans(trace, "batch", { "batch.digest": digest, "batch.payments": payments, "batch.bytes": bytes });
        traces.set(event.digest, trace);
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
          endSpans(trace);
          traces.delete(digest);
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

  return { submission: traceSubmissions(spans), observe, close: spans.close };
}

function traceSubmissions(spans: Spans): Telemetry["submission"] {
  const mayTrace = createRateLimit(callerRate);
  return (traceparents, caller) => {
    // The list is paid for before it is parsed.
    const count =
      traceparents === "" ? Number(spans.sample()) : Math.ceil(traceparents.length / (traceparentLength + 1));
    if (count === 0 || !mayTrace(caller, count)) return untraced;
    const parents = traceparents === "" ? [undefined] : parseTraceparents(traceparents);
    const started = parents.map((parent) => spans.start("submit", parent));
    return {
      traceparents: formatTraceparents(started.map((span) => span.spanContext())),
      end(outcome) {
        for (const span of started) span.setAttribute("outcome", outcome).end();
      },
    };
  };
}

/** Starts tracing if the environment names a collector. */
export async function startTelemetry(
  environment: TracingEnvironment,
  service: Omit<TracedService, "name">,
): Promise<Telemetry> {
  const spans = await startExport(environment, { name: "validator", ...service });
  return spans ? createTracing(spans) : noTelemetry;
}
