/** The HTTP server: files in, status and feeds out (docs/integration/gateway.md). */
import { createHash } from "node:crypto";
import { createServer, type IncomingMessage, type RequestListener, type Server, type ServerResponse } from "node:http";
import { createServer as createTlsServer } from "node:https";
import { dirname, join } from "node:path";
import type { TLSSocket } from "node:tls";
import type { Logger } from "pino";
import { createQuota, type Quota } from "../../lib/async/quota.ts";
import { limitConnections, limitProbeConnections } from "../../lib/net/connection-limits.ts";
import { limitPipelining } from "../../lib/net/pipelining.ts";
import { createRevocationCheck, parseTrustStore } from "../../lib/net/revocation.ts";
import { missingZoneError } from "../chain/directory.ts";
import type { Gateway } from "../gateway.ts";
import { type CreditTransferParser, createCreditTransferParser } from "../iso20022/parse.ts";
import type { ParseResult } from "../iso20022/reader.ts";
import {
  activeCaFile,
  readTls,
  renewalDeadlines,
  type TlsFiles,
  type TlsMaterial,
  tlsOptionsOf,
  watchTlsFiles,
} from "../runtime/certificates.ts";
import type { GatewayConfig } from "../runtime/config.ts";
import {
  type HttpResponse,
  onResponseClosed,
  problem,
  type ReserveCapacity,
  rejectResponse,
  reportResponse,
  retryLater,
  sendResponse,
  wantsXml,
} from "../runtime/responses.ts";
import { runAsInstitution, runCooperatively } from "../runtime/scheduler.ts";
import type { FileResult } from "../submission/responses.ts";
import { getAccountsResponse } from "./accounts.ts";
import { authenticateCaller, type Caller } from "./authentication.ts";
import { createDrain, type Drain } from "./drain.ts";
import { serveFeed } from "./feeds.ts";
import { getInstitutionsResponse } from "./institutions.ts";
import { OPENAPI } from "./openapi.ts";
import { getFileStatus, getPaymentStatus, isEarlierChainCursor } from "./status.ts";
import { handleStatusRequest } from "./status-request.ts";

/**
 * Creates the server, not listening yet, and its drain. Requests are bounded in size, number and time. `renewMs` is the
 * interval between checks of the certificates.
 */
export function createGatewayServer(
  gateway: Gateway,
  log: Logger,
  renewMs?: number,
): { readonly server: Server; readonly drain: Drain } {
  const { listen, institutions } = gateway.config;
  // The provider of the banks' keys may also choose the CA for their client certificates.
  const keys = institutions[0] && dirname(institutions[0].keyFile);
  const tls = listen.tls && { ...listen.tls, ownCa: keys && join(keys, "clients-ca.crt") };
  const handle = limitPipelining(createHandler(gateway, log, () => drain.stopping));
  const server: Server =
    tls === undefined ? createServer(limits, handle) : createSecureServer(tls, handle, gateway.metrics, log, renewMs);
  const drain = createDrain(server);
  server.setTimeout(unreadMs);
  limitConnections(server, { maxOpen: 2_048, firstRequestMs: 10_000 });
  return { server, drain };
}

/** Time in which a client has to read some of its answer, ms; longer than a request may wait for one. */
const unreadMs = 120_000;
const limits = { requestTimeout: 120_000, headersTimeout: 10_000, keepAliveTimeout: 30_000, maxHeaderSize: 16_384 };

function createSecureServer(
  tls: TlsFiles & NonNullable<GatewayConfig["listen"]["tls"]>,
  handle: RequestListener,
  { overdue }: Gateway["metrics"],
  log: Logger,
  renewMs: number | undefined,
): Server {
  const needed = tls.requireClientCertificate || activeCaFile(tls) === tls.ownCa;
  const fixed = { requestCert: true, rejectUnauthorized: needed, minVersion: "TLSv1.3" } as const;
  const server = createTlsServer({ ...limits, ...fixed, ...tlsOptionsOf(readTls(tls)) }, handle);
  const updateOverdueMetrics = (texts: TlsMaterial) => {
    for (const [file, time] of Object.entries(renewalDeadlines(texts))) overdue.set({ file }, time);
  };
  updateOverdueMetrics(readTls(tls));
  const connections = new Set<TLSSocket>();
  server.on("secureConnection", (socket) => {
    connections.add(socket);
    socket.once("close", () => connections.delete(socket));
  });
  const renew = (texts: TlsMaterial) => {
    server.setSecureContext({ ...fixed, ...tlsOptionsOf(texts) });
    updateOverdueMetrics(texts);
    // Open connections were admitted by the old revocation list.
    const isRevoked = createRevocationCheck(parseTrustStore(texts.ca));
    for (const socket of connections) if (isRevoked(socket.getPeerX509Certificate())) socket.destroy();
  };
  const stop = watchTlsFiles(tls, renew, log, renewMs);
  server.once("close", stop);
  return server;
}

/** Serves only health and metrics, for a port that needs no certificate. */
export function createMetricsServer(gateway: Gateway): Server {
  const handle: RequestListener = (request, response) => {
    const [path = ""] = (request.url ?? "").split("?");
    const answer = health(gateway, path);
    void (answer ?? Promise.resolve(problem(404, "there is nothing here"))).then((one) => sendResponse(response, one));
  };
  const server = createServer({ requestTimeout: 10_000 }, limitPipelining(handle));
  limitProbeConnections(server);
  return server;
}

/**
 * Quota units per file slot. A file declared as small, like an instant payment, takes one unit; any other takes all.
 */
const UNITS_PER_FILE = 32;
const SMALL_BYTES = 64 * 1024;
const quotaUnitsOf = ({ headers }: IncomingMessage): number =>
  Number(headers["content-length"] ?? Number.POSITIVE_INFINITY) <= SMALL_BYTES ? 1 : UNITS_PER_FILE;

/** Capacity shared by institutions. Each has a quota, so that its slow senders and idle readers cannot exhaust it. */
interface Quotas {
  /** Files in flight, until their response has been read, in quota units. */
  readonly files: Quota;
  /** Bytes of files in memory, being read or awaiting their response. Small files are exempt: they all fit. */
  readonly bytes: Quota;
  /** Readers of feeds. */
  readonly waiting: Quota;
  /** Payments in other responses, from before these are built until they have been read. */
  readonly responsePayments: Quota;
}

/** Files of the largest size that may be in memory at once, in all and of one institution. */
const MAX_BUFFERED = 4;
const MAX_BUFFERED_PER_INSTITUTION = 2;
/** One institution's maximum share of files and readers: it leaves capacity, and lets autoscalers see a peak. */
const MAX_INSTITUTION_SHARE = 3 / 4;

function createQuotas({
  maxConcurrentFiles,
  maxFileBytes,
  maxTransactions,
  maxWaiting,
}: GatewayConfig["limits"]): Quotas {
  const shared = (total: number) => createQuota(total, Math.max(1, Math.floor(total * MAX_INSTITUTION_SHARE)));
  return {
    files: shared(UNITS_PER_FILE * maxConcurrentFiles),
    bytes: createQuota(MAX_BUFFERED * maxFileBytes, MAX_BUFFERED_PER_INSTITUTION * maxFileBytes),
    waiting: shared(maxWaiting),
    responsePayments: createQuota(2 * maxTransactions, maxTransactions),
  };
}

function createHandler(gateway: Gateway, log: Logger, stopping: () => AbortSignal): RequestListener {
  const budget = createQuotas(gateway.config.limits);
  return (request, response) => {
    route(gateway, budget, request, response, stopping()).catch((error: unknown) => {
      if (request.destroyed && !request.complete) return;
      log.error({ err: error, method: request.method }, "request failed");
      if (response.headersSent) response.destroy();
      else void sendResponse(response, problem(500, "the gateway failed; it is safe to send the same request again"));
    });
  };
}

const DESCRIPTION = [Buffer.from(JSON.stringify(OPENAPI))];

async function route(
  gateway: Gateway,
  budget: Quotas,
  request: IncomingMessage,
  response: ServerResponse,
  stopping: AbortSignal,
): Promise<void> {
  const url = URL.parse(request.url ?? "/", "http://gateway");
  const parts = url?.pathname.split("/").slice(1).map(decode);
  if (!url || !parts || parts.includes(undefined)) return sendResponse(response, problem(400, "the path is not valid"));
  const open = health(gateway, url.pathname);
  if (open !== undefined) return sendResponse(response, await open);
  if (url.pathname === "/openapi.json")
    return sendResponse(response, { status: 200, type: "application/json", body: DESCRIPTION });

  const isFile = url.pathname === "/iso20022";
  if (isFile !== (request.method === "POST"))
    return sendResponse(response, {
      ...problem(405, "the method is not allowed here"),
      headers: { allow: isFile ? "POST" : "GET" },
    });
  if (!isFile && request.method !== "GET")
    return sendResponse(response, { ...problem(405, "the method is not allowed here"), headers: { allow: "GET" } });
  const caller = authenticateCaller(gateway, request, parts[0] === "institutions" ? parts[1] : undefined);
  if (caller.kind === "refused") return sendResponse(response, problem(caller.status, caller.reason));
  const { bic } = caller.institution;
  let payments = 0;
  const reserveCapacity: ReserveCapacity = (more) => {
    const isTaken = budget.responsePayments.tryAcquire(bic, more);
    if (isTaken) payments += more;
    return isTaken;
  };
  try {
    await runAsInstitution(bic, () =>
      serve({ gateway, budget, caller, request, response, stopping, reserveCapacity }, url, parts),
    );
  } finally {
    onResponseClosed(response, () => budget.responsePayments.release(bic, payments));
  }
}

interface Exchange {
  readonly gateway: Gateway;
  readonly budget: Quotas;
  readonly caller: Caller & { readonly kind: "institution" };
  readonly request: IncomingMessage;
  readonly response: ServerResponse;
  readonly stopping: AbortSignal;
  readonly reserveCapacity: ReserveCapacity;
}

async function serve(
  exchange: Exchange,
  url: URL,
  [first, second, third, ...more]: readonly (string | undefined)[],
): Promise<void> {
  const { gateway, budget, caller, request, response, stopping, reserveCapacity } = exchange;
  if (url.pathname === "/iso20022") return sendResponse(response, await handleFileUpload(exchange, url.searchParams));
  if (url.pathname === "/accounts") return sendResponse(response, await getAccountsResponse(gateway, caller.index));
  if (url.pathname === "/institutions")
    return sendResponse(response, await getInstitutionsResponse(gateway.directory()));
  if (first === "messages" && second !== undefined && third === undefined) {
    return sendResponse(
      response,
      await getFileStatus(gateway, caller.index, second, wantsXml(request), reserveCapacity),
    );
  }
  if (first === "payments" && second !== undefined && third === undefined) {
    return sendResponse(
      response,
      await getPaymentStatus(gateway, caller.index, second, wantsXml(request), reserveCapacity),
    );
  }
  if (first === "institutions" && more.length === 0 && (third === "feed" || third === "reports")) {
    if (second !== caller.institution.bic)
      return sendResponse(response, problem(403, "this feed is another institution's"));
    if (!budget.waiting.tryAcquire(second, 1))
      return sendResponse(response, retryLater(429, 1000, "too many readers wait"));
    try {
      const { institution } = caller;
      const { chain, earlier } = gateway.records;
      // A swarm that was made anew uses the cursors of the old one again.
      const isAnew = earlier.length > 0 && chain?.restored === undefined;
      const isEarlier = (cursor: number) => isEarlierChainCursor(gateway, caller.index, cursor);
      return await serveFeed(
        { feed: institution[third], chain, ...(isAnew && { isEarlier }) },
        () => institution.former(third),
        url.searchParams,
        response,
        stopping,
      );
    } finally {
      budget.waiting.release(second, 1);
    }
  }
  return sendResponse(response, problem(404, "there is nothing here"));
}

function decode(part: string): string | undefined {
  try {
    return decodeURIComponent(part);
  } catch {
    return undefined;
  }
}

function health(gateway: Gateway, path: string): Promise<HttpResponse> | undefined {
  if (path === "/healthz") return Promise.resolve({ status: 200, type: "text/plain", body: "ok\n" });
  if (path === "/readyz") {
    const reason = gateway.notReady();
    // A missing key does not make the gateway unready: that institution still receives payments, and others can send.
    const without = gateway.withoutKey().map((bic) => `${bic} cannot send: its key cannot be used; the log says why`);
    const directory = gateway.directory();
    const misplaced = [...gateway.institutions.values()].flatMap(({ bic, zone }) => {
      const why = directory && missingZoneError(directory, zone);
      return why === undefined ? [] : [`${bic} cannot send: ${why}`];
    });
    return Promise.resolve({
      status: reason === undefined ? 200 : 503,
      type: "text/plain",
      body: `${[reason ?? "ready", ...without, ...misplaced].join("\n")}\n`,
    });
  }
  if (path === "/metrics") return gateway.metrics.scrape().then((scraped) => ({ status: 200, ...scraped }));
  return undefined;
}

async function handleFileUpload(
  { gateway, budget, caller, request, response, reserveCapacity }: Exchange,
  parameters: URLSearchParams,
): Promise<HttpResponse> {
  const { institution } = caller;
  const { limits } = gateway.config;
  const type = request.headers["content-type"] ?? "application/xml";
  if (!/xml|octet-stream/i.test(type)) return withConnectionClose(problem(415, "the body must be XML"));
  if (request.headers["content-encoding"] !== undefined)
    return withConnectionClose(problem(415, "the body must not be compressed"));
  const atomicity = request.headers["x-atomicity"];
  if (atomicity !== undefined && atomicity !== "message" && atomicity !== "payment") {
    return withConnectionClose(problem(400, "x-atomicity is `payment` or `message`"));
  }

  const isDryRun = readDryRun(parameters);
  // A misspelt `dry-run` must not execute the file.
  if (isDryRun === undefined)
    return withConnectionClose(
      problem(400, "nothing was executed: the only parameter here is `dry-run`, alone or `true`"),
    );

  const { bic } = institution;
  const parts = quotaUnitsOf(request);
  if (!budget.files.tryAcquire(bic, parts)) {
    const later = retryLater(429, 1000, "too many files are being received");
    // The whole of a small file is here soon, and another connection with TLS would cost more than its payment.
    return parts < UNITS_PER_FILE ? later : withConnectionClose(later);
  }
  gateway.metrics.open.set(budget.files.used / UNITS_PER_FILE);
  let held = 0;
  const takeBytes = (more: number): boolean => {
    if (parts < UNITS_PER_FILE) return true;
    const isTaken = budget.bytes.tryAcquire(bic, more);
    if (isTaken) held += more;
    return isTaken;
  };
  try {
    const read = await readFile(limits, takeBytes, request);
    if (read === "busy") {
      budget.bytes.release(bic, held);
      held = 0;
      await discardBody(request, limits.maxFileBytes);
      return withConnectionClose(retryLater(429, 1000, "too many bytes are being received"));
    }
    if (read === "aborted") return withConnectionClose(problem(400, "the body ended early"));
    const { parsed } = read;
    if (parsed.kind === "other" && parsed.name.startsWith("pacs.028."))
      return await handleStatusRequest(gateway, caller.index, parsed.references, request, reserveCapacity);
    const file = { ...read, atomic: atomicity === "message" };
    const { files } = gateway;
    const answer = isDryRun ? await files.dryRun(institution, file) : await files.receive(institution, file);
    return await toFileResponse(answer, request, isDryRun);
  } finally {
    // Only now: while a file waits for validators, all that was read of it stays in memory.
    budget.bytes.release(bic, held);
    onResponseClosed(response, () => {
      budget.files.release(bic, parts);
      gateway.metrics.open.set(budget.files.used / UNITS_PER_FILE);
    });
  }
}

/** Returns undefined when the parameters ask for anything else. */
function readDryRun(parameters: URLSearchParams): boolean | undefined {
  const [first, ...others] = parameters;
  if (first === undefined) return false;
  const [name, value] = first;
  return name === "dry-run" && others.length === 0 && (value === "" || value === "true") ? true : undefined;
}

async function toFileResponse(answer: FileResult, request: IncomingMessage, isDryRun: boolean): Promise<HttpResponse> {
  switch (answer.kind) {
    case "accepted": {
      const id = encodeURIComponent(answer.messageId);
      const headers = isDryRun ? {} : { location: `/messages/${id}`, "x-message-id": id };
      return withRepeated(await reportResponse(isDryRun ? 200 : 202, answer.report, request), answer, headers);
    }
    case "rejected":
      return withRepeated(await reportResponse(422, answer.report, request), answer);
    case "declined":
      return rejectResponse(422, answer.reject, request);
    case "busy":
      return retryLater(429, answer.retryAfterMs, "the validators' queues are full");
    case "unavailable":
      return retryLater(503, 1000, answer.reason);
  }
}

/** Marks an idempotent replay, so that the sender knows that nothing was executed again. */
function withRepeated(answer: HttpResponse, { repeated }: { readonly repeated?: true }, headers = {}): HttpResponse {
  return { ...answer, headers: { ...headers, ...(repeated ? { "x-repeated": "true" } : {}) } };
}

/** Closes the connection after an answer that was sent before the body was read: it cannot be used again. */
function withConnectionClose(answer: HttpResponse): HttpResponse {
  return { ...answer, headers: { ...answer.headers, connection: "close" } };
}

type Read = { readonly parsed: ParseResult; readonly digest: string };

/** Bytes of a file that are parsed in one turn. */
const SLICE_BYTES = 16 * 1024;

/** Parses bytes of a file; false when the file is refused already. */
function* parse(parser: CreditTransferParser, bytes: Buffer): Generator<void, boolean> {
  for (let at = 0; at < bytes.length; at += SLICE_BYTES) {
    if (!parser.push(bytes.subarray(at, at + SLICE_BYTES))) return false;
    yield;
  }
  return true;
}

/** Parses the body as it arrives. `takeBytes` returns false if there is no capacity for that many more. */
async function readFile(
  limits: GatewayConfig["limits"],
  takeBytes: (more: number) => boolean,
  request: IncomingMessage,
): Promise<Read | "busy" | "aborted"> {
  const parser = createCreditTransferParser({ maxBytes: limits.maxFileBytes, maxTransactions: limits.maxTransactions });
  const digest = createHash("sha256");
  let held = 0;
  let open = true;
  try {
    for await (const chunk of request.iterator({ destroyOnReturn: false })) {
      const bytes = chunk as Buffer;
      held += bytes.length;
      if (open) {
        if (!takeBytes(bytes.length)) return "busy";
        digest.update(bytes);
        open = await runCooperatively(parse(parser, bytes));
        // The rest after a fault is read and dropped, up to a limit, so that the sender gets to see the answer.
      } else if (held > limits.maxFileBytes * 2) break;
    }
    return { parsed: parser.end(), digest: digest.digest("hex") };
  } catch {
    // The client disconnected in the middle of its body.
    return "aborted";
  }
}

/** Reads and drops the rest of a body, up to a limit, because a client that still sends may not see the answer. */
async function discardBody(request: IncomingMessage, maxBytes: number): Promise<void> {
  let dropped = 0;
  try {
    for await (const chunk of request.iterator({ destroyOnReturn: false })) {
      dropped += (chunk as Buffer).length;
      if (dropped > maxBytes) return;
    }
  } catch {
    // The client disconnected.
  }
}
