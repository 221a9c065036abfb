/** Traces of payments, as an OpenTelemetry Collector receives them from the swarm. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { arrayAt, isRecord, textAt } from "../../operator/kube/object-types-and-accessors.ts";
import { pollUntil } from "./api/api-clients-fixture.ts";
import { createHostService } from "./host-service.ts";
import type { LocalScenarioContext } from "./scenario-context.ts";

/** `spec.monitoring.tracing.endpoint` of manifests/production/. */
const receiver = { name: "otel-collector", namespace: "monitoring", port: 4318 };
const component = "otlp-receiver";
/** Spans of a payment: its file at a gateway, then its message at the validator that accepted it. */
const expectedSpans = ["gateway.file", "submit", "batch", "block", "settlement"];

export async function testTracing({ suite, cluster: { plane, host } }: LocalScenarioContext): Promise<string> {
  await createHostService(suite, { ...receiver, host });
  await plane.start(component, [`--endpoint=${host}:${receiver.port}`]);
  const ms = await pollUntil("all spans of a payment are in one trace", 90_000, () => {
    const traces = [...spansByTrace(readFileSync(join(plane.directory, `${component}.log`), "utf8")).values()];
    return traces.some((names) => expectedSpans.every((name) => names.includes(name)));
  });
  return `${expectedSpans.join(" → ")} in one trace after ${ms} ms`;
}

/** Names of the spans of each trace. */
function spansByTrace(log: string): ReadonlyMap<string, readonly string[]> {
  const traces = new Map<string, string[]>();
  // The last line may be incomplete; lines that are not JSON are the program's own log.
  for (const line of log
    .split("\n")
    .slice(0, -1)
    .filter((each) => each.startsWith("{")))
    for (const resource of arrayAt(JSON.parse(line), "resourceSpans"))
      for (const scope of arrayAt(resource, "scopeSpans"))
        for (const span of arrayAt(scope, "spans")) {
          if (!isRecord(span)) continue;
          const id = textAt(span, "traceId");
          traces.set(id, [...(traces.get(id) ?? []), textAt(span, "name")]);
        }
  return traces;
}
