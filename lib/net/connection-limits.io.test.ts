import { once } from "node:events";
import { createServer, type RequestListener, request as requestHttp, type Server } from "node:http";
import { connect as connectHttp2, createServer as createHttp2Server, type Http2Server } from "node:http2";
import { createServer as createTlsServer, request as requestHttps, Agent as TlsAgent } from "node:https";
import { connect, type Socket } from "node:net";
import { promisify } from "node:util";
import { afterEach, expect, test, vi } from "vitest";
import { issueCertificate, makeAuthority } from "../testing/certificates.ts";
import { listenLocally } from "../testing/free-port.ts";
import { type ConnectionLimits, dropStalledClients, limitConnections } from "./connection-limits.ts";

const maxOpen = 4;
const sockets = new Set<Socket>();
const closers: (() => void)[] = [];
afterEach(() => {
  vi.useRealTimers();
  for (const socket of sockets) socket.destroy();
  for (const close of closers.splice(0)) close();
});

async function listen(server: Server | Http2Server, bounds: Partial<ConnectionLimits> = {}): Promise<number> {
  limitConnections(server, { maxOpen, firstRequestMs: 600_000, ...bounds });
  closers.push(() => server.close());
  const serverPort = await listenLocally(server);
  return serverPort;
}

/** Connects and sends nothing. */
async function connectIdle(port: number): Promise<Socket> {
  const socket = connect(port, "127.0.0.1");
  sockets.add(socket);
  socket.on("error", () => {});
  await once(socket, "connect");
  return socket;
}

const respondAlive: RequestListener = (_, response) => void response.end("alive");

test.each(["http", "https"])("%s: idle connections lock out no client", async (scheme) => {
  const authority = await makeAuthority("CN=authority");
  const own = await issueCertificate(authority, "CN=server");
  const server = scheme === "http" ? createServer(respondAlive) : createTlsServer(own, respondAlive);
  const port = await listen(server);
  for (let i = 0; i < 3 * maxOpen; i++) await connectIdle(port);
  const options = { host: "127.0.0.1", port, ca: authority.cert };
  const request = scheme === "http" ? requestHttp(options) : requestHttps({ ...options, agent: new TlsAgent() });
  const [answer] = await once(request.end(), "response");
  expect(answer.statusCode).toBe(200);
  expect(await promisify(server.getConnections).call(server)).toBeLessThanOrEqual(maxOpen);
  answer.resume();
});

test.each(["http", "https"])("%s: clients that never read their responses lock out no other client", async (scheme) => {
  const authority = await makeAuthority("CN=authority");
  const [own, client, attacker] = await Promise.all(
    ["CN=server", "CN=client", "CN=attacker"].map((subject) => issueCertificate(authority, subject)),
  );
  const held = Promise.withResolvers<void>();
  const handle: RequestListener = async ({ url }, response) => {
    if (url === "/held") await held.promise;
    response.end(url === "/large" ? Buffer.alloc(1 << 22) : "alive");
  };
  const isPlain = scheme === "http";
  const secured = { ...own, ca: authority.cert, requestCert: true };
  const server = isPlain ? createServer(handle) : createTlsServer(secured, handle);
  const port = await listen(server);
  const sendRequest = (path: string, identity: object) => {
    const options = { host: "127.0.0.1", port, path, agent: false as const, ca: authority.cert, ...identity };
    const request = isPlain ? requestHttp(options) : requestHttps(options);
    closers.push(() => request.destroy());
    return once(request.on("error", () => {}).end(), "response");
  };
  const [one, many] = isPlain ? [{}, { localAddress: "127.0.0.2" }] : [client!, attacker!];
  const first = sendRequest("/held", one);
  for (let i = 0; i < 3 * maxOpen; i++) expect((await sendRequest("/large", many))[0].complete).toBe(false);
  expect((await sendRequest("/", one))[0].statusCode).toBe(200);
  expect(await promisify(server.getConnections).call(server)).toBeLessThanOrEqual(maxOpen);
  held.resolve();
  expect((await first)[0].statusCode).toBe(200);
});

test("an HTTP/2 session does not count as an idle connection", async () => {
  const server = createHttp2Server((_, response) => void response.end("alive"));
  const port = await listen(server);
  const session = connectHttp2(`http://127.0.0.1:${port}`);
  closers.push(() => session.destroy());
  await once(session, "remoteSettings");
  for (let i = 0; i < 3 * maxOpen; i++) await connectIdle(port).catch(() => {});
  const [headers] = await once(session.request({ ":path": "/" }).end(), "response");
  expect(headers[":status"]).toBe(200);
});

test("a session that is not admitted is evicted like an idle connection", async () => {
  const port = await listen(createHttp2Server(), { admits: () => false });
  const session = connectHttp2(`http://127.0.0.1:${port}`);
  closers.push(() => session.destroy());
  await once(session, "remoteSettings");
  const closed = [once(session, "close").then(() => "the session")];
  for (let i = 0; i < maxOpen; i++)
    closed.push(once((await connectIdle(port)).resume(), "close").then(() => "an idle connection"));
  expect(await Promise.race(closed)).toBe("the session");
});

test("a connection without a request is closed after a timeout", async () => {
  vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout"] });
  const server = createServer(respondAlive);
  const port = await listen(server, { firstRequestMs: 20 });
  const [[accepted]] = await Promise.all([once(server, "connection"), connectIdle(port)]);
  vi.advanceTimersByTime(19);
  expect(accepted.destroyed).toBe(false);
  vi.advanceTimersByTime(1);
  expect(accepted.destroyed).toBe(true);
});

test("a client may wait for slow work, but not stall its request or leave the response unread", async () => {
  const server = createServer((request, response) => {
    // The work outlasts the timeout. The large response exceeds the kernel's buffers.
    response.once("timeout", () => response.end(Buffer.alloc(request.url === "/large" ? 32 * 1024 * 1024 : 1)));
  });
  dropStalledClients(server, 500);
  const port = await listen(server);
  const [answer] = await once(requestHttp({ host: "127.0.0.1", port }).end(), "response");
  expect(answer.resume().statusCode).toBe(200);
  for (const head of ["GET /large HTTP/1.1", "POST / HTTP/1.1\r\ncontent-length: 1"]) {
    (await connectIdle(port)).write(`${head}\r\nhost: a\r\n\r\n`);
    const [request, response] = await once(server, "request");
    await Promise.race([once(response, "close"), once(response, "timeout").then(() => once(response, "timeout"))]);
    expect(request.socket.destroyed).toBe(true);
  }
});
