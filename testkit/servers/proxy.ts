/** A forward proxy that takes CONNECT with a password. Only it can resolve the names that it is given. */
import { randomBytes } from "node:crypto";
import { createServer } from "node:http";
import { createServer as createTlsServer } from "node:https";
import { connect } from "node:net";
import type { Duplex } from "node:stream";
import { listen } from "../../lib/net/listen-host.ts";
import type { Issued } from "../../lib/testing/certificates.ts";

export interface ProxyOptions {
  /** Default: any that is free. */
  readonly port?: number;
  /** Default: true. */
  readonly asksForPassword?: boolean;
}

/** `tls`: its own certificate, if clients are to reach it by HTTPS. */
export async function startProxy(host = "127.0.0.1", tls?: Issued, options: ProxyOptions = {}) {
  const credentials = { username: "swarm", password: `p@ss:${randomBytes(12).toString("hex")}` };
  /** Ports of the loopback address, by the `host:port` that leads there. Other targets get 403. */
  const routes = new Map<string, number>();
  /** `host:port` of each tunnel that was opened, and of each that was refused. */
  const tunnels: string[] = [];
  const refused: string[] = [];
  const clients = new Set<Duplex>();
  const server = tls ? createTlsServer(tls) : createServer();
  server.on("request", (_, response) => response.writeHead(405).end());
  server.on("connect", ({ url: target = "", headers }, client: Duplex) => {
    clients.add(client);
    client.on("error", () => {}).on("close", () => clients.delete(client));
    const isKnown =
      options.asksForPassword === false ||
      headers["proxy-authorization"] === `Basic ${btoa(`${credentials.username}:${credentials.password}`)}`;
    const port = routes.get(target);
    if (!isKnown || port === undefined) {
      refused.push(target);
      return void client.end(`HTTP/1.1 ${isKnown ? "403 Forbidden" : "407 Proxy Authentication Required"}\r\n\r\n`);
    }
    tunnels.push(target);
    client.write("HTTP/1.1 200 Connection established\r\n\r\n");
    splice(client, port);
  });
  const port = await listen(server, { host, port: options.port ?? 0 });
  return {
    url: `${tls ? "https" : "http"}://${host}:${port}`,
    port,
    /** A test may change them. */
    credentials,
    routes,
    tunnels,
    refused,
    [Symbol.dispose]() {
      server.close().closeAllConnections();
      for (const client of clients) client.destroy();
    },
  };
}

/** Joins a client with a port of the loopback address, until either ends. */
export function splice(client: Duplex, port: number): void {
  const server = connect(port, "127.0.0.1");
  client.pipe(server).pipe(client);
  client.on("error", () => {}).on("close", () => server.destroy());
  server.on("error", () => client.destroy());
}
