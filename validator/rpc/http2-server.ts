/** The HTTP/2 server under the Connect services: plain on the loopback address, otherwise with mutual TLS. */
import { once } from "node:events";
import {
  constants,
  createSecureServer,
  createServer,
  type Http2Server,
  type Http2ServerRequest,
  type Http2ServerResponse,
  type ServerHttp2Session,
} from "node:http2";
import type { AddressInfo, Socket } from "node:net";
import type { TLSSocket } from "node:tls";
import {
  Code,
  ConnectError,
  type ConnectRouter,
  type ContextValues,
  createConnectRouter,
  createContextValues,
  type MethodImplSpec,
} from "@connectrpc/connect";
import type { UniversalHandler } from "@connectrpc/connect/protocol";
import { universalRequestFromNodeRequest, universalResponseToNodeResponse } from "@connectrpc/connect-node";
import { coalesceUnreadChunks } from "../../lib/net/coalesce-unread-chunks.ts";
import { limitConnections } from "../../lib/net/connection-limits.ts";
import { enforceKeepalive } from "../../lib/net/http2-keepalive.ts";
import { explainKeyExchangeFailure } from "../../lib/net/key-exchange.ts";
import { listenHost } from "../../lib/net/listen-host.ts";
import { type TlsPems, tlsOptionsOf } from "../../lib/service/tls-files.ts";
import { arrayOverheadBytes, detach } from "../../protocol/codec/binary-reader-writer.ts";
import { isLoopback, type ValidatorConfig } from "../config.ts";
import { type Caller, callerKey, partyOf } from "./access/authorization.ts";
import { createSessionCallers, type SessionCallersOptions } from "./access/session-callers.ts";
import { callerGone, invalid, retryLater } from "./errors.ts";
import { streamKey } from "./limits/concurrency.ts";
import { createBudget, type Lease } from "./limits/memory-budget.ts";
import type { Metrics } from "./monitoring/metrics.ts";
import { createRpcSecurityLog, type RpcSecurityOptions, recordCallKey } from "./security-log.ts";
import { isSettlementsFastPath, streamSettlements } from "./settlements-fast-path.ts";
import { collectCalls, discardRest, handleUnary, isUnaryFastPath } from "./unary-fast-path.ts";

export interface RpcServerOptions extends SessionCallersOptions, RpcSecurityOptions {
  readonly host: string;
  /** 0 takes a free one. */
  readonly port: number;
  readonly tls: TlsPems | undefined;
  readonly limits: ValidatorConfig["rpc"]["limits"];
  readonly routes: (router: ConnectRouter) => void;
  /** Returns the largest request of a method in bytes, framing included. */
  readonly maxRequestBytes: (method: string) => number;
  /** Gets the first piece of a request, and throws a `ConnectError` if the rest need not be kept. */
  readonly shed: (method: string, caller: Caller, first: Uint8Array) => void;
  readonly metrics: Metrics;
}

export interface RpcServer {
  readonly port: number;
  /** Uses this certificate for new connections only. Throws if it is invalid. Does nothing without TLS. */
  readonly renew: (tls: TlsPems) => void;
  /** Ends every call with UNAVAILABLE, waits briefly for pending answers, then closes all connections. */
  readonly close: () => Promise<void>;
}

/**
 * Longest time of a unary call, from first byte to answer, and of the request of any other, ms, so that slow senders do
 * not hold the budget.
 */
const callDeadlineMs = 30_000;
const drainMs = 500;
/** Retry advice when the budget is spent, ms: about the time that an acceptance takes. */
const busyRetryMs = 50;

/**
 * While a connection has 64 MB of answers unread, Node refuses its further calls. By default, a hundred refusals in a
 * row end the connection, and with it every call under way.
 */
const sessionLimits = { maxSessionMemory: 64, maxSessionRejectedStreams: 10_000 };

/** Maximum fraction of all connections for one caller. */
const maxCertificateFraction = 1 / 4;
/** The room for the clients of many sites must not let one caller cause more work. */
const maxCallerConnections = 64;

/** Starts listening. Rejects with the system's error (`EADDRINUSE`, …) if that fails. */
export async function startRpcServer(options: RpcServerOptions): Promise<RpcServer> {
  if (!options.tls && !isLoopback(options.host))
    throw new Error(`${options.host} is not a loopback address: TLS is required`);
  const { metrics, log } = options;
  const logFailure = ({ message }: Error) => log("rpc-connection-failed", { reason: message });
  const security = createRpcSecurityLog(options);
  const recorders = new WeakMap<object, typeof recordCallKey.defaultValue>();
  const budget = createBudget(options.limits.inFlightBytes);
  const shutdown = new AbortController();
  const partyNameOf = (caller: Caller) => (options.knows(caller) ? partyOf(caller) : "");
  const callers = createSessionCallers(options, options.tls?.ca);
  const sessions = callers.open;
  const sockets = new Set<Socket>();

  const router = createConnectRouter({ acceptCompression: [], shutdownSignal: shutdown.signal, grpcWeb: false });
  const calls = new Map<string, MethodImplSpec>();
  options.routes(collectCalls(router, calls));
  const handlers = new Map<string, UniversalHandler>(router.handlers.map((handler) => [handler.requestPath, handler]));

  const handle = (request: Http2ServerRequest, response: Http2ServerResponse): void => {
    const handler = handlers.get(request.url);
    const caller = sessions.get(request.stream.session as ServerHttp2Session)?.caller;
    callers.refresh();
    if (request.stream.destroyed) return;
    if (!handler) return refuse(request, response, constants.HTTP_STATUS_NOT_FOUND);
    if (!caller) return refuse(request, response, constants.HTTP_STATUS_SERVICE_UNAVAILABLE);
    const lease = budget.lease(partyNameOf(caller));
    const values = createContextValues().set(callerKey, caller).set(streamKey, request.stream);
    values.set(recordCallKey, recorders.get(request.stream.session!)!);
    limitTime(request, handler.method.methodKind === "unary");
    request.stream.once("close", lease.release);
    // The answer came first. The rest of the request is read and dropped, or a client still writing would lose it.
    request.stream.once("finish", () => {
      lease.release();
      request.resume();
    });
    // Errors of a client that went away or broke its stream need no report.
    request.stream.on("error", () => {});
    const onChunk = createRequestMeter(options, lease, handler.method.name, caller);
    function answer(call: MethodImplSpec | undefined, byLibrary: UniversalHandler): Promise<void> {
      const exchange = [values, request, response, onChunk] as const;
      if (call && isUnaryFastPath(call, request.headers)) return handleUnary(call, ...exchange);
      if (call && isSettlementsFastPath(call, request.headers))
        return streamSettlements(call, ...exchange, shutdown.signal);
      return handleWithConnect(byLibrary, ...exchange);
    }
    answer(calls.get(request.url), handler).catch((error: unknown) => {
      const { code, message } = ConnectError.from(error);
      if (code === Code.Aborted || code === Code.Canceled || request.stream.destroyed) return;
      log("rpc-failed", { method: handler.method.name, error: message, stack: "" });
      request.stream.close(constants.NGHTTP2_INTERNAL_ERROR);
    });
  };

  const { server, secured } = createHttp2Server(options);
  const clientOf = (session: ServerHttp2Session) => partyOf(sessions.get(session)?.caller ?? callerKey.defaultValue);
  limitConnections(server, { maxOpen: options.limits.connections, firstRequestMs: 10_000, admits, clientOf });
  server.on("request", handle);
  server.on("connection", (socket: Socket) => {
    sockets.add(socket);
    socket.once("close", () => sockets.delete(socket));
  });
  const maxPerCertificate = Math.min(
    maxCallerConnections,
    Math.ceil(options.limits.connections * maxCertificateFraction),
  );
  function admits(session: ServerHttp2Session): boolean {
    session.on("error", logFailure);
    const client = callers.authenticate(session);
    if (typeof client === "string") {
      security.refuseConnection(session.socket, client);
      session.destroy();
      return false;
    }
    const party = partyNameOf(client.caller);
    const same = [...sessions.values()].filter(({ caller }) => partyNameOf(caller) === party);
    if (client.caller.kind === "certificate" && same.length >= maxPerCertificate) {
      security.refuseConnection(session.socket, `it has ${maxPerCertificate} connections already`, client.caller);
      // Its connection stays, without answers: a client cut off at once returns at once, and handshakes delay the others.
      return false;
    }
    sessions.set(session, client);
    recorders.set(session, security.recorderFor(session.socket, client.caller));
    session.setLocalWindowSize(8 << 20);
    enforceKeepalive(session, sockets);
    session.once("close", () => sessions.delete(session));
    return true;
  }
  server.on("tlsClientError", (error: NodeJS.ErrnoException, socket: TLSSocket) => {
    // A load balancer's check hangs up without a word, and nobody has refused it.
    if (error.code === "ECONNRESET") return;
    security.refuseConnection(socket, explainKeyExchangeFailure(error) ?? error.code ?? "the handshake failed");
  });
  server.on("sessionError", logFailure);
  metrics.beforeScrape(() => metrics.set("rpc_connections", {}, sessions.size));
  metrics.beforeScrape(() => metrics.set("ingress_in_flight_bytes", {}, budget.used()));

  await once(server.listen(options.port, listenHost(options.host)), "listening");

  return {
    port: (server.address() as AddressInfo).port,
    renew: (tls) => {
      secured?.setSecureContext(secureContext(tls));
      callers.renew(tls.ca);
    },
    close: async () => {
      shutdown.abort(new ConnectError("the validator is stopping", Code.Unavailable));
      const closed = new Promise<void>((resolve) => server.close(() => resolve()));
      for (const session of sessions.keys()) session.close();
      const force = setTimeout(() => {
        // A closing session waits for its peer, but the sockets below it do not.
        for (const socket of sockets) socket.destroy();
      }, drainMs);
      await closed;
      clearTimeout(force);
      security.flush();
    },
  };
}

function createHttp2Server(options: RpcServerOptions) {
  const settings = {
    enablePush: false,
    maxConcurrentStreams: options.limits.streamsPerConnection,
    // A whole message can be sent at once. Together the streams may exceed the session's window, which they share.
    initialWindowSize: 1 << 20,
    maxHeaderListSize: 16_384,
  };
  const common = { settings, ...sessionLimits, unknownProtocolTimeout: 1_000 };
  const secured = options.tls
    ? createSecureServer({
        ...common,
        ...secureContext(options.tls),
        allowHTTP1: false,
        requestCert: true,
        // Clients are verified after the handshake (`session-callers.ts`), where a refusal can name the certificate.
        rejectUnauthorized: false,
        handshakeTimeout: 10_000,
      })
    : undefined;
  const server: Http2Server = secured ?? createServer(common);
  return { server, secured };
}

/** Ends a call that takes too long. If its answer is a stream, only the request has to come in time. */
function limitTime(request: Http2ServerRequest, isUnary: boolean): void {
  const timer = setTimeout(() => request.stream.close(constants.NGHTTP2_CANCEL), callDeadlineMs);
  request.stream.once("close", () => clearTimeout(timer));
  if (!isUnary) request.once("end", () => clearTimeout(timer));
}

const secureContext = (pems: TlsPems) => ({ ...tlsOptionsOf(pems), minVersion: "TLSv1.3" }) as const;

async function handleWithConnect(
  handler: UniversalHandler,
  values: ContextValues,
  request: Http2ServerRequest,
  response: Http2ServerResponse,
  onChunk: (piece: Uint8Array) => Uint8Array,
): Promise<void> {
  // The library waits until the answer was read, also when the caller has gone. Only an error ends that, and so the
  // call with everything that it holds.
  response.on("error", () => {});
  request.stream.once("close", () => response.emit("error", callerGone()));
  for (const each of [request, request.stream]) coalesceUnreadChunks(each);
  // The library makes a URL of it, which fails if it names no host. Nothing here depends on it.
  request.headers[":authority"] = "validator";
  const received = universalRequestFromNodeRequest(request, response, undefined, values);
  const answer = await handler({ ...received, body: readMetered(request, onChunk) });
  if (answer.status === constants.HTTP_STATUS_TOO_MANY_REQUESTS) await discardRest(request);
  await universalResponseToNodeResponse(answer, response);
}

/** Checks a request's bytes as they arrive, because clients need not declare a length. Returns the chunk to keep. */
function createRequestMeter(
  options: RpcServerOptions,
  lease: Lease,
  method: string,
  caller: Caller,
): (piece: Uint8Array) => Uint8Array {
  const maxBytes = options.maxRequestBytes(method);
  let total = 0;
  return (piece) => {
    if (total === 0) options.shed(method, caller, piece);
    total += piece.length;
    if (total > maxBytes) throw invalid("request", `at most ${maxBytes} bytes for ${method}`);
    // Node's chunk is a view of a whole socket read, which one byte of a request would keep in memory.
    if (lease.grow(Math.max(piece.length, arrayOverheadBytes))) return detach(piece);
    lease.release();
    throw retryLater(Code.ResourceExhausted, "too many submissions at once", busyRetryMs);
  };
}

/** Yields a request's bytes. Ends when `onChunk` throws. */
async function* readMetered(
  request: Http2ServerRequest,
  onChunk: (piece: Uint8Array) => Uint8Array,
): AsyncIterable<Uint8Array> {
  // The stream has to outlast an error, whose answer is still to be written.
  for await (const piece of request.iterator({ destroyOnReturn: false })) yield onChunk(piece);
}

function refuse(request: Http2ServerRequest, response: Http2ServerResponse, status: number): void {
  limitTime(request, true);
  response.writeHead(status);
  response.end();
  request.resume();
}
