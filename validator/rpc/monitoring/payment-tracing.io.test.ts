import { createServer, type RequestListener } from "node:http";
import { expect, onTestFinished, test, vi } from "vitest";
import { listenLocally } from "../../../lib/testing/free-port.ts";
import { recordSpans } from "../../../lib/testing/recorded-spans.ts";
import { digest } from "../../../protocol/consensus/types.ts";
import { createClients, paymentMessage, scriptedHost, scriptedServices, startTestServer } from "../testing/servers.ts";
import { createTracing, noTelemetry, startTelemetry, type Telemetry } from "./payment-tracing.ts";

function recordTelemetry() {
  const { spans, ended } = recordSpans();
  return { telemetry: createTracing(spans), ended };
}

const gateway = "00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01";
const batch = digest("aa".repeat(32));

function settle(telemetry: Telemetry, traceparents: readonly string[]): void {
  telemetry.observe({ kind: "batch-sealed", digest: batch, messages: 1, payments: 1, bytes: 300, traceparents });
  telemetry.observe({ kind: "batch-available", digest: batch, milliseconds: 3 });
  const block = digest("bb".repeat(32));
  telemetry.observe({ kind: "block-final", height: 9, view: 9, block, batches: [batch], payments: 1 });
  telemetry.observe({ kind: "block-settled", height: 8 });
  telemetry.observe({ kind: "block-settled", height: 10 });
}

test("a payment is one trace, from the gateway's span to its settlement", async () => {
  const { telemetry, ended } = recordTelemetry();
  const script = scriptedServices();
  const server = await startTestServer(scriptedHost(script.services), { telemetry });
  await createClients(server.url).settlement.submit({ message: paymentMessage(0), traceparents: gateway });
  await server.rpc.close();
  settle(
    telemetry,
    script.submitted.map(({ traceparents }) => traceparents),
  );

  const spans = ended();
  expect(spans.map(({ name }) => name)).toEqual(["submit", "batch", "block", "settlement"]);
  expect(new Set(spans.map((span) => span.spanContext().traceId))).toEqual(
    new Set(["0af7651916cd43dd8448eb211c80319c"]),
  );
  const [submit, ...later] = spans;
  expect(submit?.parentSpanContext?.spanId).toBe("b7ad6b7169203331");
  expect(submit?.attributes["outcome"]).toBe("accepted");
  for (const span of later) expect(span.parentSpanContext?.spanId).toBe(submit?.spanContext().spanId);
  expect(later[2]?.attributes["block.height"]).toBe(9);
});

test("what is not traced leaves no span and nothing in memory", () => {
  const { telemetry, ended } = recordTelemetry();
  settle(telemetry, []);
  settle(telemetry, ["nonsense"]);
  expect(ended()).toEqual([]);
  expect(noTelemetry.submission(gateway, "").traceparents).toBe("");
});

test("traces of messages that never settle are bounded", () => {
  const { telemetry, ended } = recordTelemetry();
  const sealed = { kind: "batch-sealed", messages: 1, payments: 1, bytes: 1, traceparents: [gateway] } as const;
  for (let i = 0; i < 9_000; i++) telemetry.observe({ ...sealed, digest: digest(i.toString(16).padStart(64, "0")) });
  expect(ended().length).toBe(9_000 - 8_192);
});

test("each trace of a bundle gets its spans, within a limit for each caller", () => {
  vi.useFakeTimers({ toFake: ["performance"] });
  onTestFinished(() => void vi.useRealTimers());
  const { telemetry, ended } = recordTelemetry();
  const list = new Array(1_000).fill(gateway).join(" ");
  const continued = ["a", "a", "a", "b"].map((caller) => telemetry.submission(list, caller).traceparents);
  expect(continued.map(Boolean)).toEqual([true, true, false, true]);
  settle(telemetry, continued);
  expect(ended("settlement")).toHaveLength(3_000);
});

/** Traces one submission and shuts down, with a collector that answers like this. */
async function exportSpanTo(respond: RequestListener, onFailure = () => {}): Promise<void> {
  const collector = createServer(respond);
  const port = await listenLocally(collector);
  // The exporter reads this variable itself.
  process.env["OTEL_EXPORTER_OTLP_ENDPOINT"] = `http://127.0.0.1:${port}`;
  const telemetry = await startTelemetry(process.env, { instance: "one", onFailure });
  telemetry.submission(gateway, "").end("accepted");
  await telemetry.close();
  delete process.env["OTEL_EXPORTER_OTLP_ENDPOINT"];
  collector.close();
}

test("without an endpoint nothing is exported; with one, spans arrive by OTLP over HTTP", async () => {
  expect(await startTelemetry({}, { instance: "one", onFailure() {} })).toBe(noTelemetry);
  const { promise: arrived, resolve } = Promise.withResolvers<string>();
  await exportSpanTo((request, response) => {
    const chunks: Buffer[] = [];
    request.on("data", (chunk: Buffer) => chunks.push(chunk));
    request.on("end", () => {
      response.writeHead(200, { "content-type": "application/json" }).end("{}");
      resolve(`${request.url} ${Buffer.concat(chunks).toString("latin1")}`);
    });
  });
  const body = await arrived;
  expect(body).toMatch(/^\/v1\/traces /);
  expect(body).toContain("submit");
});

test("a collector that refuses spans is reported, and does not fail the shutdown", async () => {
  const onFailure = vi.fn();
  await exportSpanTo((request, response) => {
    request.resume().on("end", () => response.writeHead(400).end());
  }, onFailure);
  expect(onFailure).toHaveBeenCalledOnce();
});
