/** Traces of payments, as an OpenTelemetry Collector receives them from the swarm. */
import { startCollector } from "../../testkit/servers/otlp.ts";
import { pollUntil } from "./api-clients-fixture.ts";
import { createHostService } from "./host-service.ts";
import type { LocalScenarioContext } from "./scenario-context.ts";

/** `spec.monitoring.tracing.endpoint` of manifests/production.yaml. */
const receiver = { name: "otel-collector", namespace: "monitoring", port: 4318 };
/** Spans of a payment: its file at a gateway, its message at the validator that accepted it, and its outcome. */
const expectedSpans = ["gateway.file", "submit", "batch", "block", "settlement", "gateway.booking"];

export async function testTracing({ suite, cluster: { host } }: LocalScenarioContext): Promise<string> {
  await createHostService(suite, { ...receiver, host });
  await using collector = await startCollector({ host, port: receiver.port });
  const ms = await pollUntil("all spans of a payment are in one trace", 90_000, () => {
    const traces = Map.groupBy(collector.spans, ({ traceId }) => traceId).values();
    return traces.some((spans) => expectedSpans.every((name) => spans.some((span) => span.name === name)));
  });
  return `${expectedSpans.join(" → ")} in one trace after ${ms} ms`;
}
