/** OpenTelemetry: spans are exported by OTLP when `OTEL_EXPORTER_OTLP_ENDPOINT` is set, and cost nothing otherwise. */
import { type Attributes, context, propagation, SpanStatusCode, trace } from "@opentelemetry/api";
import { OTLPTraceExporter } from "@opentelemetry/exporter-trace-otlp-http";
import { resourceFromAttributes } from "@opentelemetry/resources";
import { BatchSpanProcessor, NodeTracerProvider } from "@opentelemetry/sdk-trace-node";
import { ATTR_SERVICE_NAME } from "@opentelemetry/semantic-conventions";
import type { Task } from "./tasks.ts";

let isExporting = false;

/** Starts the export if configured. The returned function flushes remaining spans, if the collector takes them. */
export function startTelemetry(environment: NodeJS.ProcessEnv): () => Promise<void> {
  if (environment["OTEL_EXPORTER_OTLP_ENDPOINT"] === undefined) return async () => {};
  const provider = new NodeTracerProvider({
    resource: resourceFromAttributes({ [ATTR_SERVICE_NAME]: "validator-swarm-gateway" }),
    spanProcessors: [new BatchSpanProcessor(new OTLPTraceExporter())],
  });
  provider.register();
  isExporting = true;
  return () => provider.shutdown().catch(() => {});
}

/** Runs work in a span and passes it the W3C traceparent for calls elsewhere, empty when nothing is traced. */
export function withSpan<Result>(
  name: string,
  attributes: Attributes,
  work: (traceparent: string) => Task<Result>,
): Task<Result> {
  return isExporting ? traced(name, attributes, work) : work("");
}

function* traced<Result>(
  name: string,
  attributes: Attributes,
  work: (traceparent: string) => Task<Result>,
): Task<Result> {
  const span = trace.getTracer("gateway").startSpan(name, { attributes });
  const carrier: { traceparent?: string } = {};
  propagation.inject(trace.setSpan(context.active(), span), carrier);
  try {
    return yield* work(carrier.traceparent ?? "");
  } catch (error) {
    span.setStatus({ code: SpanStatusCode.ERROR });
    throw error;
  } finally {
    span.end();
  }
}
