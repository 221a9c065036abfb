import { ROOT_CONTEXT, trace } from "@opentelemetry/api";
import { InMemorySpanExporter, SimpleSpanProcessor, TracerProvider } from "@opentelemetry/sdk-trace";
import type { Spans } from "../tracing/exporter.ts";

/** Keeps spans in memory, and begins no trace by itself. `ended` returns all, or those with one name. */
export function recordSpans() {
  const exporter = new InMemorySpanExporter();
  const tracer = new TracerProvider({ spanProcessors: [new SimpleSpanProcessor({ exporter: exporter })] }).getTracer(
    "test",
  );
  const spans: Spans = {
    start: (name, parent, options) =>
      tracer.startSpan(name, options, parent && trace.setSpanContext(ROOT_CONTEXT, parent)),
    sample: () => false,
    close: async () => {},
  };
  const ended = (name?: string) => exporter.getFinishedSpans().filter((span) => !name || span.name === name);
  return { spans, ended };
}
