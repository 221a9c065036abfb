/**
 * Limits a server's connections so that no client can lock others out: at the limit, a new connection evicts one of the
 * client that has the most. A connection without a request is closed after a timeout.
 */
import type { Server as HttpServer } from "node:http";
import type { Http2Server, ServerHttp2Session } from "node:http2";
import type { Socket } from "node:net";
import type { TLSSocket } from "node:tls";

export interface ConnectionLimits {
  /** Maximum open connections. */
  readonly maxOpen: number;
  /** Time for the first complete request, TLS and headers included, or for HTTP/2 settings, ms. */
  readonly firstRequestMs: number;
  /** Returns whether an HTTP/2 session may have requests. Without them its connection stays idle. */
  readonly admits?: (session: ServerHttp2Session) => boolean;
  /** Names the client of a connection, if not by its subject or address. Never "". */
  readonly clientAt?: (peer: Peer) => string;
  /** The same for an admitted session. */
  readonly clientOf?: (session: ServerHttp2Session) => string;
}

type Peer = Pick<Socket, "remoteAddress" | "remotePort"> &
  Partial<Pick<TLSSocket, "authorized" | "getPeerX509Certificate">>;

interface Connection {
  readonly name: string;
  readonly socket: Socket;
  readonly firstRequestTimer: NodeJS.Timeout;
  /** Connections without a request yet belong to the client "". */
  client: string;
  /** In-flight requests; an HTTP/2 session counts as one for its whole life. */
  requests: number;
}

/**
 * Applies the bounds; call it before the server listens. Node's own limits are checked only every 30 s, and never for
 * connections that have not sent a byte.
 */
export function limitConnections(server: HttpServer | Http2Server, bounds: ConnectionLimits): void {
  const { maxOpen, firstRequestMs, admits = () => true, clientAt = clientOf } = bounds;
  const connections = new Map<string, Connection>();
  /** Each client's connections, the longest idle first. */
  const clients = new Map<string, Set<Connection>>();

  server.prependListener("connection", (socket: Socket) => {
    if (connections.size >= maxOpen) evictOne();
    const name = nameOf(socket);
    const firstRequestTimer = setTimeout(() => socket.destroy(), firstRequestMs);
    const connection = { name, socket, firstRequestTimer, client: "", requests: 0 };
    connections.set(name, connection);
    join(connection, "");
    socket.once("close", () => remove(connection));
  });

  function evictOne(): void {
    const largest = clients.values().reduce((max, each) => (each.size > max.size ? each : max));
    const [oldest] = largest;
    const victim = largest.values().find(({ requests }) => requests === 0) ?? oldest!;
    remove(victim);
    victim.socket.destroy();
  }

  function remove(connection: Connection): void {
    clearTimeout(connection.firstRequestTimer);
    leave(connection);
    // The system may have given its port to another connection.
    if (connections.get(connection.name) === connection) connections.delete(connection.name);
  }

  function leave(connection: Connection): void {
    const own = clients.get(connection.client);
    own?.delete(connection);
    if (own?.size === 0) clients.delete(connection.client);
  }

  /** Makes it the client's most recent connection. */
  function join(connection: Connection, client: string): void {
    leave(connection);
    connection.client = client;
    clients.set(client, (clients.get(client) ?? new Set()).add(connection));
  }

  /** Counts a request; the returned function ends it. */
  function begin(peer: Peer, client?: string): () => void {
    const connection = connections.get(nameOf(peer));
    if (!connection) return () => {};
    clearTimeout(connection.firstRequestTimer);
    if (connection.client === "") join(connection, client ?? clientAt(peer));
    connection.requests += 1;
    return () => {
      connection.requests -= 1;
      if (connections.get(connection.name) === connection) join(connection, connection.client);
    };
  }

  server.on("session", (session) => {
    // Settings are the first thing that an HTTP/2 client sends.
    if (admits(session))
      session.once("remoteSettings", () => session.once("close", begin(session.socket, bounds.clientOf?.(session))));
  });
  // On an HTTP/2 server this listener would turn on Node's compatibility layer.
  if (!("updateSettings" in server))
    server.on("request", (request, response) => response.on("close", begin(request.socket)));
}

/**
 * Disconnects a client that neither sends its request nor reads its response for `idleMs`. Node's socket timeout alone
 * would also disconnect one that waits for the server's own work.
 */
export function dropStalledClients(server: HttpServer, idleMs: number): void {
  server.setTimeout(idleMs);
  server.prependListener("request", (request, response) => {
    // The first write of the response restarts the timer.
    response.on("timeout", () => {
      if (response.headersSent || !request.complete) request.socket.destroy();
    });
  });
}

/** Applies bounds for a port of health and metrics, and drops scrapers that do not read their answer. */
export function limitProbeConnections(server: HttpServer): void {
  server.setTimeout(10_000);
  limitConnections(server, { maxOpen: 64, firstRequestMs: 5_000 });
}

const nameOf = ({ remoteAddress, remotePort }: Peer) => `${remoteAddress} ${remotePort}`;

/** Names a client by its verified certificate, because many may come through one load balancer; otherwise by address. */
const clientOf = (peer: Peer) =>
  (peer.authorized && peer.getPeerX509Certificate?.()?.subject) || (peer.remoteAddress ?? "");
