import { constants, createSecureServer, createServer, type Http2ServerResponse } from "node:http2";
import { Code } from "@connectrpc/connect";
import { afterAll, expect, test } from "vitest";
import { createCrl, issueCertificate, makeAuthority } from "../lib/testing/certificates.ts";
import { findFreePort, listenLocally } from "../lib/testing/free-port.ts";
import { startWorkerServer } from "../lib/testing/worker-server.ts";
import { connectValidator } from "./connect.ts";

const maxBytes = 1_000;
const closers: (() => unknown)[] = [];
afterAll(() => Promise.all(closers.map((end) => end())));

function clientOf(url: string) {
  const { admin, close } = connectValidator(url, { maxBytes });
  closers.push(close);
  return admin;
}

/** Calls a server with this answer and returns the outcome. */
async function callServer(answer: (response: Http2ServerResponse) => void) {
  const server = createServer((_, response) => answer(response));
  const port = await listenLocally(server);
  closers.push(() => server.close());
  return clientOf(`http://127.0.0.1:${port}`).getStatus({});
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
  await expect(callServer(answer)).rejects.toMatchObject({ code });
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
