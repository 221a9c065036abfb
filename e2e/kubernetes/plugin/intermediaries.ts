/** What may stand between a client and its API server. The proxies lead every name to 127.0.0.1. */
import { once } from "node:events";
import { createServer as createHttpServer, type Server } from "node:http";
import { createServer as createHttpsServer, request } from "node:https";
import { connect, createServer } from "node:net";
import { type Duplex, pipeline } from "node:stream";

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

/** An OpenID provider that answers every refresh with this ID token. */
export const createIssuer = (tls: ServerPems, idToken: string) =>
  createHttpsServer(tls, ({ headers }, response) => {
    const tokens = { access_token: "unused", id_token: idToken, refresh_token: "next" };
    response.writeHead(200, { "content-type": "application/json" });
    response.end(JSON.stringify({ token_endpoint: `https://${headers.host}/token`, ...tokens }));
  });
