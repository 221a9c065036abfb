import { once } from "node:events";
import { createServer, type RequestListener, request as requestHttp, type Server } from "node:http";
import { connect as connectHttp2, createServer as createHttp2Server, type Http2Server } from "node:http2";
import { createServer as createTlsServer, request as requestHttps, Agent as TlsAgent } from "node:https";
import { type AddressInfo, connect, type Socket } from "node:net";
import { afterEach, expect, test } from "vitest";
import { issue, makeAuthority } from "../testing/certificates.ts";
import { boundConnections, type ConnectionBounds } from "./server-connections.ts";

const most = 4;
const sockets = new Set<Socket>();
const closers: (() => void)[] = [];
afterEach(() => {
  for (const socket of sockets) socket.destroy();
  for (const close of closers.splice(0)) close();
});

async function listen(server: Server | Http2Server, bounds: Partial<ConnectionBounds> = {}): Promise<number> {
  boundConnections(server, { most, firstRequestMs: 600_000, ...bounds });
  closers.push(() => server.close());
  await once(server.listen(0, "127.0.0.1"), "listening");
  return (server.address() as AddressInfo).port;
}

/** Connects and sends nothing. */
async function silent(port: number): Promise<Socket> {
  const socket = connect(port, "127.0.0.1");
  sockets.add(socket);
  socket.on("error", () => {});
  await once(socket, "connect");
  return socket;
}

const answers: RequestListener = (_, response) => void response.end("alive");

test.each(["http", "https"])("%s: whoever only connects keeps nobody out", async (scheme) => {
  const authority = await makeAuthority("CN=authority");
  const own = await issue(authority, "CN=server");
  const server = scheme === "http" ? createServer(answers) : createTlsServer(own, answers);
  const port = await listen(server);
  for (let i = 0; i < 3 * most; i++) await silent(port);
  const options = { host: "127.0.0.1", port, ca: authority.cert };
  const asked = scheme === "http" ? requestHttp(options) : requestHttps({ ...options, agent: new TlsAgent() });
  const [answer] = await once(asked.end(), "response");
  expect(answer.statusCode).toBe(200);
  answer.resume();
});

test.each(["http", "https"])("%s: whoever asks and does not read keeps nobody out", async (scheme) => {
  const authority = await makeAuthority("CN=authority");
  const [own, client, attacker] = await Promise.all(
    ["CN=server", "CN=client", "CN=attacker"].map((subject) => issue(authority, subject)),
  );
  const held = Promise.withResolvers<void>();
  const handle: RequestListener = async ({ url }, response) => {
    if (url === "/held") await held.promise;
    response.end(url === "/large" ? Buffer.alloc(1 << 22) : "alive");
  };
  const isPlain = scheme === "http";
  const secured = { ...own, ca: authority.cert, requestCert: true };
  const port = await listen(isPlain ? createServer(handle) : createTlsServer(secured, handle));
  const ask = (path: string, who: object) => {
    const options = { host: "127.0.0.1", port, path, agent: false as const, ca: authority.cert, ...who };
    const asked = isPlain ? requestHttp(options) : requestHttps(options);
    closers.push(() => asked.destroy());
    return once(asked.on("error", () => {}).end(), "response");
  };
  const [one, many] = isPlain ? [{}, { localAddress: "127.0.0.2" }] : [client!, attacker!];
  const first = ask("/held", one);
  for (let i = 0; i < 3 * most; i++) await ask("/large", many);
  expect((await ask("/", one))[0].statusCode).toBe(200);
  held.resolve();
  expect((await first)[0].statusCode).toBe(200);
});

test("a session of HTTP/2 is no silent connection", async () => {
  const server = createHttp2Server((_, response) => void response.end("alive"));
  const port = await listen(server);
  const session = connectHttp2(`http://127.0.0.1:${port}`);
  closers.push(() => session.destroy());
  await once(session, "remoteSettings");
  for (let i = 0; i < 3 * most; i++) await silent(port).catch(() => {});
  const [headers] = await once(session.request({ ":path": "/" }).end(), "response");
  expect(headers[":status"]).toBe(200);
});

test("a session that is not admitted gives way like a silent connection", async () => {
  const port = await listen(createHttp2Server(), { admits: () => false });
  const session = connectHttp2(`http://127.0.0.1:${port}`);
  closers.push(() => session.destroy());
  await once(session, "remoteSettings");
  const gone = once(session, "close");
  for (let i = 0; i < most; i++) await silent(port);
  await gone;
});

test("who never asks is gone after a while", async () => {
  const port = await listen(createServer(answers), { firstRequestMs: 20 });
  await once(await silent(port), "close");
});
