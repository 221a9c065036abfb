import { once } from "node:events";
import { createServer, type ServerHttp2Session } from "node:http2";
import { connect, createServer as createTcpServer } from "node:net";
import { expect, test } from "vitest";
import { recordBound } from "../../testkit/bounds.ts";
import { listenLocally } from "../testing/free-port.ts";
import { createSession } from "./http2-session.ts";

test("reconnects after a server closes gracefully or abruptly", async () => {
  const connections: ServerHttp2Session[] = [];
  const server = createServer((_, response) => response.end());
  server.on("session", (session) => connections.push(session));
  const port = await listenLocally(server);
  const session = createSession(`http://127.0.0.1:${port}`, () => ({}));
  const sendRequest = async () => {
    const stream = await session.request("POST", "/", {}, {});
    const [headers] = await once(stream.resume().end(), "response");
    await once(stream, "close");
    return headers[":status"];
  };
  expect(await sendRequest()).toBe(200);
  expect(await sendRequest()).toBe(200);
  expect(connections).toHaveLength(1);
  for (const leave of ["close", "destroy"] as const) {
    const [now] = connections.slice(-1);
    const gone = once(now!, "close");
    now![leave]();
    await gone;
    await expect.poll(sendRequest).toBe(200);
  }
  expect(connections).toHaveLength(3);
  session.end();
  server.close();
  await once(server, "close");
});

test("a small answer does not wait for the rest of a large one", async () => {
  const size = 8 << 20;
  const server = createServer((request, response) => response.end(Buffer.alloc(request.url === "/large" ? size : 1)));
  const port = await listenLocally(server);
  const session = createSession(`http://127.0.0.1:${port}`, () => ({}));
  const large = (await session.request("GET", "/large", {}, {})).end();
  let read = 0;
  large.on("data", ({ length }: Buffer) => {
    read += length;
  });
  await once(large, "data");
  const small = (await session.request("GET", "/small", {}, {})).end();
  await once(small.resume(), "end");
  expect(read).toBeLessThan(size);
  session.end();
  server.close();
  await once(server, "close");
});

test("the report of 10,000 single payments is sent without waiting for a round trip", async () => {
  const server = createServer();
  const port = await listenLocally(server);
  const session = createSession(`http://127.0.0.1:${port}`, () => ({}));
  const request = once(server, "stream");
  const unread = (await session.request("GET", "/", {}, {})).end();
  const [stream] = await request;
  stream.respond();
  const began = performance.now();
  await once(stream.end(Buffer.alloc(10_000 * 80)), "finish");
  recordBound("components/unread-report", performance.now() - began);
  await once(unread.resume(), "end");
  session.end();
  server.close();
  await once(server, "close");
});

test("a session that ends just as it connects does not crash the process", async () => {
  const server = createServer();
  const port = await listenLocally(server);
  const socket = connect(port, "127.0.0.1");
  const session = createSession(`http://127.0.0.1:${port}`, () => ({ createConnection: () => socket }));
  const request = await session.request("GET", "/", {}, {});
  const closed = once(request, "close").catch(() => {});
  socket.once("connect", () => session.end());
  await closed;
  // An exception in the session's own listener would come in this turn, outside the test.
  await new Promise((resolve) => setImmediate(resolve));
  server.close();
  await once(server, "close");
});

test("a stall of this process does not make a server silent", async () => {
  const server = createServer((_, response) => response.end());
  const port = await listenLocally(server);
  const session = createSession(`http://127.0.0.1:${port}`, () => ({}));
  await once((await session.request("GET", "/", {}, {})).end().resume(), "end");
  const stall = () => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 500);
  // Each check sends a ping, whose answer cannot be read during the next stall.
  for (let stalls = 0; stalls < 2; stalls++) {
    stall();
    expect(session.isSilent()).toBe(false);
  }
  session.end();
  server.close();
  await once(server, "close");
});

test("a server that answers no ping is silent long before its connection is dropped", async () => {
  const server = createTcpServer((socket) => socket.resume());
  const port = await listenLocally(server);
  const session = createSession(`http://127.0.0.1:${port}`, () => ({}));
  const request = await session.request("GET", "/", {}, {});
  await expect.poll(session.isSilent).toBe(true);
  expect(request.closed).toBe(false);
  session.end();
  server.close();
  await once(server, "close");
});
