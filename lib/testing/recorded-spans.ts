import { ROOT_CONTEXT, trace } from "@opentelemetry/api";
import { InMemorySpanExporter, NodeTracerProvider, SimpleSpanProcessor } from "@opentelemetry/sdk-trace-node";
import type { Spans } from "../tracing/exporter.ts";

/** Keeps spans in memory, and begins no trace by itself. `ended` returns all, or those with one name. */
export function recordSpans() {
  const exporter = new InMemorySpanExporter();
  const tracer = new NodeTracerProvider({ spanProcessors: [new SimpleSpanProcessor(exporter)] }).getTracer("test");
  const spans: Spans = {
    start: (name, parent, options) =>
      tracer.startSpan(name, options, parent && trace.setSpanContext(ROOT_CONTEXT, parent)),
    sample: () => false,
    close: async () => {},
  };
  const ended = (name?: string) => exporter.getFinishedSpans().filter((span) => !name || span.name === name);
  return { spans, ended };
}
