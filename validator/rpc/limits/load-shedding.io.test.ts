import { X509Certificate } from "node:crypto";
import { create, toBinary } from "@bufbuild/protobuf";
import { Code } from "@connectrpc/connect";
import { expect, onTestFinished, test } from "vitest";
import { connectValidator } from "../../../client/connect.ts";
import { issueCertificate, makeAuthority, systemAccess } from "../../../lib/testing/certificates.ts";
import { readClientCertificate } from "../../../protocol/bank-certificates.ts";
import { messageHeaderLength } from "../../../protocol/codec/payment-message.ts";
import { SubmitRequestSchema } from "../../../protocol/proto/validator/v1/validator_pb.js";
import { createMetrics } from "../monitoring/metrics.ts";
import {
  configFrom,
  createClients,
  paymentBundle,
  paymentMessage,
  scriptedHost,
  scriptedServices,
  setAccess,
  startTestServer,
} from "../testing/servers.ts";
import { shedSubmission } from "./load-shedding.ts";

const requestOf = (message: Uint8Array) => toBinary(SubmitRequestSchema, create(SubmitRequestSchema, { message }));
const file = paymentMessage(0, 1_000);

const gatewayOf = (url: string) => connectValidator(url).settlement;

/** Returns a validator with room for one payment. */
function nearlyFull() {
  const { services } = scriptedServices();
  services.shed = ({ count }) => (count > 1 ? { kind: "overloaded", retryAfterMs: 700 } : undefined);
  return scriptedHost(services);
}

test.each([
  ["a gateway", gatewayOf, {}],
  ["Connect's client", (url: string) => createClients(url).settlement, {}],
  ["Connect's client with a deadline", (url: string) => createClients(url).settlement, { timeoutMs: 20_000 }],
])(
  "files without room are refused and counted, and leave no stream open: %s",
  async (_, clientOf, options) => {
    const config = configFrom({ rpc: { host: "127.0.0.1", port: 0, limits: { streamsPerConnection: 8 } } }).rpc;
    const { url, rpc, metrics } = await startTestServer(nearlyFull(), { config });
    onTestFinished(rpc.close);
    const client = clientOf(url);
    // Together they exceed the connection's streams, its window and the client's memory.
    for (let i = 0; i < 20; i++) {
      const error = await client.submit({ message: file, private: new Uint8Array(2 << 20) }, options).catch((e) => e);
      expect([error.code, error.metadata.get("retry-after-ms")]).toEqual([Code.ResourceExhausted, "700"]);
    }
    expect((await client.submit({ message: paymentMessage(0) }, options)).message).toHaveLength(32);
    const { text } = await metrics.scrape();
    expect(text).toMatch(/^ingress_messages_total\{outcome="overloaded".* 20$/m);
    expect(text).toMatch(/^rpc_requests_total\{method="Submit",code="resource_exhausted".* 20$/m);
  },
  20_000,
);

test("only a complete header is evaluated, and only for a caller that acts for its institution", async () => {
  const options = { host: nearlyFull(), metrics: createMetrics("one"), gateways: ["CN=gateway"] };
  const shed = (subject: string, first: Uint8Array) => () =>
    shedSubmission(options, { kind: "certificate", subject }, first);
  const request = requestOf(file);
  const whole = request.length - file.length + messageHeaderLength;
  for (let length = 0; length < whole; length++) expect(shed("CN=gateway", request.subarray(0, length))).not.toThrow();
  expect(shed("CN=gateway", request.subarray(0, whole))).toThrow("is full");
  expect(shed("CN=gateway", requestOf(paymentBundle([0, 0])))).not.toThrow();
  const root = await makeAuthority();
  setAccess(options.host.services()!, ...["CN=own", "CN=other"].map((subject) => systemAccess(root.cert, subject)));
  async function shedAs(subject: string): Promise<void> {
    const certificate = readClientCertificate(new X509Certificate((await issueCertificate(root, subject)).cert));
    shedSubmission(options, { kind: "certificate", subject: "", certificate }, request);
  }
  await expect(shedAs("CN=own")).rejects.toThrow("is full");
  await shedAs("CN=other");
});
