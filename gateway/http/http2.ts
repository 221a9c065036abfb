/**
 * HTTP/2 on the client port, for clients that choose it in their TLS handshake. A request waits for its block, so one
 * connection with many streams replaces hundreds of HTTP/1.1 connections. The same routes serve both.
 */

import type { RequestListener } from "node:http";
import { constants, createServer, Http2ServerResponse, type ServerHttp2Session } from "node:http2";
import type { Server } from "node:https";
import type { Socket } from "node:net";
import type { TLSSocket } from "node:tls";
import type { Quota } from "../../lib/async/quota.ts";

const OPTIONS = {
  settings: {
    enablePush: false,
    maxConcurrentStreams: 4_096,
    initialWindowSize: 256 * 1024,
    maxHeaderListSize: 16_384,
  },
  /** Megabytes. */
  maxSessionMemory: 64,
  streamResetBurst: 1_000,
  streamResetRate: 33,
};

const CONNECTION_WINDOW_BYTES = 4 * 2 ** 20;

/** Adds what the handlers use of an HTTP/1.1 response. */
class StreamResponse extends Http2ServerResponse {
  // @ts-expect-error The types promise these properties, which Node does not have.
  override get destroyed(): boolean {
    return this.stream.destroyed;
  }

  // @ts-expect-error As above.
  override get writableNeedDrain(): boolean {
    return this.stream.writableNeedDrain;
  }

  /** Node's limit on a session's memory does not count a body that nobody reads, so that is dropped. */
  override writeHead(...head: [number, ...unknown[]]): this {
    this.req.resume();
    return super.writeHead(...(head as [number]));
  }

  /** HTTP/2 forbids `connection: close`. GOAWAY makes the client connect again, and lets its other streams end. */
  override setHeader(name: string, value: number | string | readonly string[]): void {
    if (name === "connection") this.stream.session?.close();
    else super.setHeader(name, value);
  }
}

interface Limits {
  /** Returns what counts a connection's open streams, and under which name. Any unread answer takes memory, even a 404. */
  readonly quotaOf: (socket: Socket) => readonly [Quota, string];
  /** Returns what counts a stream to this path if that quota is used up; undefined if nothing does. */
  readonly reserveOf: (socket: Socket, path: string) => readonly [Quota, string] | undefined;
  /** Is called for each stream beyond both. */
  readonly onRefused: (socket: Socket) => void;
  /** For a whole request, ms. */
  readonly requestMs: number;
  /** For a client to read some of its answer, or to use its connection, ms. */
  readonly idleMs: number;
}

const acquire = (place: readonly [Quota, string] | undefined) =>
  place?.[0].tryAcquire(place[1], 1) ? place : undefined;

/** Takes over the connections that have chosen HTTP/2. They close with the server's own. */
export function acceptHttp2(server: Server, handle: RequestListener, limits: Limits): void {
  const { quotaOf, reserveOf, onRefused, requestMs, idleMs } = limits;
  const http2 = createServer({ ...OPTIONS, Http2ServerResponse: StreamResponse });
  const sessions = new Set<ServerHttp2Session>();
  http2.on("session", (session) => {
    sessions.add(session);
    session.once("close", () => sessions.delete(session));
    session.setLocalWindowSize(CONNECTION_WINDOW_BYTES);
    session.setTimeout(idleMs, () => session.close());
    server.emit("session", session);
    if (!server.listening) session.close();
  });
  http2.on("request", (request, response) => {
    const { stream } = request;
    const { socket } = stream.session!;
    const taken = acquire(quotaOf(socket)) ?? acquire(reserveOf(socket, request.url ?? ""));
    // An answer would keep the stream open too.
    if (taken === undefined) {
      onRefused(socket);
      return stream.close(constants.NGHTTP2_REFUSED_STREAM);
    }
    const [streams, party] = taken;
    stream.once("close", () => streams.release(party, 1));
    const upload = setTimeout(() => stream.state.remoteClose || stream.destroy(), requestMs);
    stream.once("close", () => clearTimeout(upload));
    stream.on("timeout", () => response.headersSent && stream.destroy()).setTimeout(idleMs);
    // Node gives each stream a socket of its own, for which the client's certificate would be read again.
    Object.defineProperty(request, "socket", { value: socket });
    request.headers.host ??= request.headers[":authority"];
    if (request.method !== "POST") request.resume();
    handle(request as never, response as never);
  });

  const serveHttp1 = server.listeners("secureConnection")[0] as (socket: TLSSocket) => void;
  server.off("secureConnection", serveHttp1).prependListener("secureConnection", (socket) => {
    if (socket.alpnProtocol === "h2") http2.emit("connection", socket);
    else serveHttp1.call(server, socket);
  });

  // `close` calls the first of these.
  const { closeIdleConnections, closeAllConnections } = server;
  server.closeIdleConnections = () => {
    closeIdleConnections.call(server);
    for (const session of sessions) session.close();
  };
  server.closeAllConnections = () => {
    closeAllConnections.call(server);
    for (const session of sessions) session.destroy();
  };
}
