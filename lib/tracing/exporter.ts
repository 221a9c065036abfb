/** Sends spans to an OpenTelemetry collector. Without `OTEL_EXPORTER_OTLP_ENDPOINT`, the SDK is not even loaded. */
import { setTimeout as wait } from "node:timers/promises";
import type { Span, SpanContext, SpanOptions } from "@opentelemetry/api";
import type { SpanExporter } from "@opentelemetry/sdk-trace";
import { createOutgoingAgent } from "../net/outgoing/agent.ts";

export interface Spans {
  /** Starts a span that is recorded: the caller decides what to trace. Without a parent it begins a trace. */
  start(name: string, parent: SpanContext | undefined, options?: SpanOptions): Span;
  /** Draws whether work that belongs to no trace begins one. */
  sample(): boolean;
  /** Exports the remaining spans, if the collector takes them soon. Never rejects. */
  close(): Promise<void>;
}

/** The variables that are read here. The SDK reads others from the process's environment. */
export interface TracingEnvironment {
  readonly OTEL_EXPORTER_OTLP_ENDPOINT?: string | undefined;
  /** Share of `sample`, from 0 to 1. */
  readonly OTEL_TRACES_SAMPLER_ARG?: string | undefined;
}

export interface TracedService {
  readonly name: string;
  readonly version?: string;
  readonly instance: string;
  /** Called when spans are lost because the collector has not taken them, at most once a minute. */
  readonly onFailure: (reason: string) => void;
}

const defaultShare = 0.01;
/** Spans that wait for the collector. Further ones are dropped. */
const maxQueueSize = 8_192;
/** Longest wait for the collector when the process ends, ms. The library would try again for 10 s. */
const flushTimeoutMs = 2_000;
const failureIntervalMs = 60_000;

/** Resolves with undefined if the environment names no collector. */
export async function startExport(environment: TracingEnvironment, service: TracedService): Promise<Spans | undefined> {
  if (!environment.OTEL_EXPORTER_OTLP_ENDPOINT) return undefined;
  const [{ ROOT_CONTEXT, trace }, sdk, { OTLPTraceExporter }, { resourceFromAttributes }, names] = await Promise.all([
    import("@opentelemetry/api"),
    import("@opentelemetry/sdk-trace"),
    import("@opentelemetry/exporter-trace-otlp-http"),
    import("@opentelemetry/resources"),
    import("@opentelemetry/semantic-conventions"),
  ]);
  const httpAgentOptions = (protocol: string) => createOutgoingAgent(protocol);
  const exporter = reportingFailures(new OTLPTraceExporter({ httpAgentOptions }), service.onFailure);
  const provider = new sdk.TracerProvider({
    resource: resourceFromAttributes({
      [names.ATTR_SERVICE_NAME]: service.name,
      [names.ATTR_SERVICE_VERSION]: service.version,
      "service.instance.id": service.instance,
    }),
    sampler: new sdk.AlwaysOnSampler(),
    spanProcessors: [new sdk.BatchSpanProcessor({ exporter, maxQueueSize })],
  });
  const tracer = provider.getTracer("validator-swarm", service.version);
  const given = Number(environment.OTEL_TRACES_SAMPLER_ARG);
  const share = given >= 0 && given <= 1 ? given : defaultShare;
  return {
    start: (name, parent, options) =>
      tracer.startSpan(name, options, parent ? trace.setSpanContext(ROOT_CONTEXT, parent) : ROOT_CONTEXT),
    sample: () => Math.random() < share,
    close: () => Promise.race([provider.shutdown().catch(() => {}), wait(flushTimeoutMs)]),
  };
}

function reportingFailures(exporter: SpanExporter, onFailure: TracedService["onFailure"]): SpanExporter {
  let quietUntil = 0;
  return {
    shutdown: () => exporter.shutdown(),
    export: (spans, done) =>
      exporter.export(spans, (result) => {
        done(result);
        if (result.error === undefined || performance.now() < quietUntil) return;
        quietUntil = performance.now() + failureIntervalMs;
        onFailure(result.error.message || result.error.name);
      }),
  };
}
