/** What may stand between a client and its API server. The proxies lead every name to 127.0.0.1. */
import { once } from "node:events";
import { createServer as createHttpServer, type Server } from "node:http";
import { createServer as createHttpsServer, request } from "node:https";
import { connect, createServer } from "node:net";
import { createInterface } from "node:readline";
import { type Duplex, pipeline } from "node:stream";
import { connect as connectTls } from "node:tls";

export interface ServerPems {
  readonly cert: string;
  readonly key: string;
}

const splice = (client: Duplex, port: number) => pipeline(client, connect(port, "127.0.0.1"), client, () => {});

/** Demands the login `ann:s@cret`. */
export function createConnectProxy(tls?: ServerPems): Server {
  const server: Server = tls ? createHttpsServer(tls) : createHttpServer();
  return server.on("connect", ({ url = "", headers }, client: Duplex) => {
    client.on("error", () => {});
    if (headers["proxy-authorization"] !== `Basic ${btoa("ann:s@cret")}`) return client.end("HTTP/1.1 407 No\r\n\r\n");
    client.write("HTTP/1.1 200 OK\r\n\r\n");
    return splice(client, Number(url.split(":").at(-1)));
  });
}

/** RFC 1928, without a login. */
export const createSocksProxy = () =>
  createServer(async (client) => {
    client.on("error", () => {});
    await once(client, "data");
    client.write(Buffer.of(5, 0));
    const [wish] = await once(client, "data");
    client.write(Buffer.of(5, 0, 0, 1, 0, 0, 0, 0, 0, 0));
    splice(client, wish.readUInt16BE(wish.length - 2));
  });

/** Serves the API below a path, as a manager of many clusters does. */
export const createPrefixingProxy = (tls: ServerPems, prefix: string, server: string, ca: string) =>
  createHttpsServer(tls, (incoming, response) => {
    const { url = "", method, headers } = incoming;
    if (!url.startsWith(`${prefix}/`)) return void response.writeHead(404).end();
    const call = request(server + url.slice(prefix.length), { method, headers, ca }, (answer) =>
      answer.pipe(response.writeHead(answer.statusCode ?? 502, answer.headers)),
    );
    pipeline(incoming, call, () => {});
  });

/** What a service mesh puts first in these lists of a pod. */
const meshEntries = new Map<string, object>([
  ["containers", { name: "proxy", image: "proxy", ports: [{ name: "inbound", containerPort: 4_143 }] }],
  ["containerStatuses", { name: "proxy", ready: true, restartCount: 0, state: { running: {} } }],
]);

/** An API server writes each answer, and each event of a watch, as one line. */
function addMeshProxy(line: string): string {
  const prepend = (key: string, value: unknown) =>
    meshEntries.has(key) && Array.isArray(value) ? [meshEntries.get(key), ...value] : value;
  return line.startsWith("{") ? JSON.stringify(JSON.parse(line, prepend)) : line;
}

/**
 * Serves the API as the user with that certificate, and shows every pod with a mesh's proxy as its first container. The
 * devnet's kubelet could not run such a pod.
 */
export function createMeshedApi(tls: ServerPems, server: string, user: ServerPems & { readonly ca: string }): Server {
  const api = createHttpsServer(tls, (incoming, response) => {
    const { "accept-encoding": _, ...headers } = incoming.headers;
    const call = request(server + incoming.url, { method: incoming.method, headers, ...user }, (answer) => {
      response.writeHead(answer.statusCode ?? 502, { "content-type": answer.headers["content-type"] ?? "" });
      response.flushHeaders();
      createInterface(answer)
        .on("line", (line) => response.write(`${addMeshProxy(line)}\n`))
        .on("close", () => response.end())
        .on("error", () => response.destroy());
    });
    incoming.pipe(call).on("error", () => response.destroy());
    response.on("close", () => call.destroy());
  });
  return api.on("upgrade", ({ url, headers }, client: Duplex) => {
    const { hostname: host, port } = new URL(server);
    const upstream = connectTls({ host, port: Number(port), ...user });
    const fields = Object.entries(headers).map(([name, value]) => `${name}: ${value}\r\n`);
    upstream.write(`GET ${url} HTTP/1.1\r\n${fields.join("")}\r\n`);
    pipeline(client, upstream, client, () => {});
  });
}

/** An OpenID provider that answers every refresh with this ID token. */
export const createIssuer = (tls: ServerPems, idToken: string) =>
  createHttpsServer(tls, ({ headers }, response) => {
    const tokens = { access_token: "unused", id_token: idToken, refresh_token: "next" };
    response.writeHead(200, { "content-type": "application/json" });
    response.end(JSON.stringify({ token_endpoint: `https://${headers.host}/token`, ...tokens }));
  });
