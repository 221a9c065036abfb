import { constants, createSecureServer, createServer, type Http2ServerResponse } from "node:http2";
import { create, toBinary } from "@bufbuild/protobuf";
import { Code } from "@connectrpc/connect";
import { encodeEnvelope } from "@connectrpc/connect/protocol";
import { endStreamFlag } from "@connectrpc/connect/protocol-connect";
import { afterAll, expect, test } from "vitest";
import { createCrl, issueCertificate, makeAuthority } from "../lib/testing/certificates.ts";
import { findFreePort, listenLocally } from "../lib/testing/free-port.ts";
import { startWorkerServer } from "../lib/testing/worker-server.ts";
import { GetStatusResponseSchema } from "../protocol/proto/validator/v1/validator_pb.js";
import { type ConnectOptions, connectValidator } from "./connect.ts";

const maxBytes = 1_000;
const closers: (() => unknown)[] = [];
afterAll(() => Promise.all(closers.map((end) => end())));

function clientOf(url: string, limits: ConnectOptions = { maxBytes }) {
  const { admin, close } = connectValidator(url, limits);
  closers.push(close);
  return admin;
}

/** Returns a client of a server with this answer. */
async function serve(answer: (response: Http2ServerResponse) => void, limits?: ConnectOptions) {
  const server = createServer({ maxSessionMemory: 100 }, (_, response) => answer(response));
  const port = await listenLocally(server);
  closers.push(() => server.close());
  return clientOf(`http://127.0.0.1:${port}`, limits);
}

const json = { "content-type": "application/json" };
const proto = { "content-type": "application/proto" };

test.each<[string, (response: Http2ServerResponse) => void, Code]>([
  [
    "an error of the service",
    (response) => response.writeHead(429, json).end('{"code":"resource_exhausted","message":"full"}'),
    Code.ResourceExhausted,
  ],
  ["a status that is none of the protocol's", (response) => response.writeHead(404).end(), Code.Unimplemented],
  ["a page", (response) => response.writeHead(200, { "content-type": "text/html" }).end("hello"), Code.Unknown],
  ["too much", (response) => response.writeHead(200, proto).end(Buffer.alloc(maxBytes + 1)), Code.ResourceExhausted],
  ["an end without an answer", (response) => response.stream.close(), Code.Unavailable],
  [
    "a call that is one too many for the connection",
    (response) => response.stream.close(constants.NGHTTP2_ENHANCE_YOUR_CALM),
    Code.ResourceExhausted,
  ],
  ["a cut", (response) => response.stream.session?.destroy(), Code.Unavailable],
  [
    "a part of an answer",
    (response) => {
      response.writeHead(200, { ...proto, "content-length": 4 });
      response.write(Buffer.of(0x0a, 0), () => response.stream.close(constants.NGHTTP2_CANCEL));
    },
    Code.Unavailable,
  ],
])("%s is an error with its code", async (_, answer, code) => {
  const client = await serve(answer);
  await expect(client.getStatus({})).rejects.toMatchObject({ code });
});

const streamed = { "content-type": "application/connect+proto" };
const exhausted = { code: Code.ResourceExhausted };
const smallHeap = { maxHeapBytes: 100_000 };
const manyPeers = toBinary(GetStatusResponseSchema, create(GetStatusResponseSchema, { peers: Array(5_000).fill({}) }));
const longError = JSON.stringify({ code: "not_found", message: "x".repeat(1 << 18) });

test.each([
  ["many fields", 200, proto, manyPeers],
  ["a long error", 404, json, longError],
])("an answer with %s is not decoded", async (_, status, headers, body) => {
  const client = await serve((response) => response.writeHead(status, headers).end(body), smallHeap);
  await expect(client.getStatus({})).rejects.toMatchObject(exhausted);
});

test.each([
  ["many fields", encodeEnvelope(0, manyPeers), Code.ResourceExhausted],
  ["a long error", encodeEnvelope(endStreamFlag, Buffer.from(`{"error":${longError}}`)), Code.ResourceExhausted],
  ["a malformed message", encodeEnvelope(0, Buffer.of(0xff)), Code.Internal],
])("a stream with %s fails, and is closed", async (_, envelope, code) => {
  const closed = Promise.withResolvers<void>();
  const answer = (response: Http2ServerResponse) =>
    response.once("close", closed.resolve).writeHead(200, streamed).write(envelope);
  const client = await serve(answer, smallHeap);
  await expect(Array.fromAsync(client.watchStatus({}))).rejects.toMatchObject({ code });
  await closed.promise;
});

test("unfinished answers share one bound, and give their part back when they end", async () => {
  const beginning = Buffer.alloc(1 << 20);
  let answer = (response: Http2ServerResponse): unknown => response.write(beginning);
  const client = await serve((response) => answer(response.writeHead(200, proto)), { maxBytes: beginning.length });
  const stop = new AbortController();
  const calls = Array.from({ length: 66 }, () => client.getStatus({}, { signal: AbortSignal.any([stop.signal]) }));
  await expect(Promise.all(calls)).rejects.toThrow("too many large answers");
  stop.abort();
  answer = (response) => response.end(manyPeers);
  await expect.poll(async () => (await client.getStatus({})).peers.length).toBe(5_000);
});

test("an unreachable server is an error too", async () => {
  await expect(clientOf("http://127.0.0.1:1").getStatus({})).rejects.toMatchObject({ code: Code.Unavailable });
});

test("a response that arrived while the event loop was blocked is accepted; without one the call times out", async () => {
  const server = await startWorkerServer("http2", "application/proto", "");
  closers.push(server.close);
  const client = clientOf(server.url);
  const timeoutMs = 300;
  server.blockAtRequest(2 * timeoutMs);
  expect(await client.getStatus({}, { timeoutMs })).toMatchObject({ notReady: "" });
  const silent = await startWorkerServer("http2", "application/proto", "");
  closers.push(silent.close);
  await expect(clientOf(silent.url).getStatus({}, { timeoutMs: 20 })).rejects.toMatchObject({
    code: Code.DeadlineExceeded,
  });
});

test("a cancelled call rejects", async () => {
  const silent = await startWorkerServer("http2", "application/proto", "");
  closers.push(silent.close);
  const stop = new AbortController();
  const call = clientOf(silent.url).getStatus({}, { signal: stop.signal });
  stop.abort();
  await expect(call).rejects.toMatchObject({ code: Code.Canceled });
});

test("a connection that is refused is reported as that", async () => {
  const address = `127.0.0.1:${await findFreePort()}`;
  const refusal = { code: Code.Unavailable, rawMessage: `connect ECONNREFUSED ${address}` };
  await expect(clientOf(`http://${address}`).getStatus({})).rejects.toMatchObject(refusal);
});

test("a validator is refused once the authority's file revokes its certificate", async () => {
  const authority = await makeAuthority();
  const issued = await issueCertificate(authority, "CN=validator", "localhost");
  const server = createSecureServer(issued, (_, response) => response.writeHead(200, proto).end());
  const url = `https://localhost:${await listenLocally(server)}`;
  closers.push(() => server.close());
  async function callWith(list: string): Promise<void> {
    using connection = connectValidator(url, { tls: () => ({ ca: `${authority.cert}\n${list}` }) });
    await connection.admin.getStatus({});
  }
  await callWith(await createCrl(authority));
  await expect(callWith(await createCrl(authority, issued))).rejects.toThrow(/revoked/i);
});
