/** The HTTP server: files in, status and feeds out (docs/integration/gateway.md). */
import { createHash } from "node:crypto";
import { createServer, type IncomingMessage, type RequestListener, type Server, type ServerResponse } from "node:http";
import { createServer as createTlsServer } from "node:https";
import { dirname, join } from "node:path";
import type { TLSSocket } from "node:tls";
import type { Logger } from "pino";
import { createShares, type Shares } from "../../lib/async/quota.ts";
import { inOrder } from "../../lib/net/pipelining.ts";
import { revokedBy, trustedBy } from "../../lib/net/revocation.ts";
import { boundConnections, boundProbes } from "../../lib/net/server-connections.ts";
import { missingZone } from "../chain/directory.ts";
import type { Gateway } from "../gateway.ts";
import { type CreditTransferParser, creditTransferParser, type Parsed } from "../iso20022/parse.ts";
import {
  authoritiesIn,
  contextOf,
  followTls,
  overdueOf,
  readTls,
  type TlsFiles,
  type TlsTexts,
} from "../runtime/certificates.ts";
import type { GatewayConfig } from "../runtime/config.ts";
import {
  type Answer,
  problem,
  rejectAnswer,
  reportAnswer,
  retryLater,
  send,
  type TakeRoom,
  wantsXml,
  whenRead,
} from "../runtime/responses.ts";
import { inTurns, workFor } from "../runtime/scheduler.ts";
import type { FileAnswer } from "../submission/responses.ts";
import { accountsAnswer } from "./accounts.ts";
import { type Caller, callerOf } from "./authentication.ts";
import { createDrain, type Drain } from "./drain.ts";
import { serveFeed } from "./feeds.ts";
import { institutionsAnswer } from "./institutions.ts";
import { OPENAPI } from "./openapi.ts";
import { isOfEarlierChain, messageStatus, paymentStatus } from "./status.ts";
import { answerStatusRequest } from "./status-request.ts";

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
  // Whoever provides the banks' keys can also say who issues certificates to their clients.
  const keys = institutions[0] && dirname(institutions[0].keyFile);
  const tls = listen.tls && { ...listen.tls, ownCa: keys && join(keys, "clients-ca.crt") };
  const handle = inOrder(createHandler(gateway, log, () => drain.stopping));
  const server: Server =
    tls === undefined ? createServer(limits, handle) : createSecureServer(tls, handle, gateway.metrics, log, renewMs);
  const drain = createDrain(server);
  server.setTimeout(unreadMs);
  boundConnections(server, { most: 2_048, firstRequestMs: 10_000 });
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
  const needed = tls.requireClientCertificate || authoritiesIn(tls) === tls.ownCa;
  const fixed = { requestCert: true, rejectUnauthorized: needed, minVersion: "TLSv1.3" } as const;
  const server = createTlsServer({ ...limits, ...fixed, ...contextOf(readTls(tls)) }, handle);
  const show = (texts: TlsTexts) => {
    for (const [file, time] of Object.entries(overdueOf(texts))) overdue.set({ file }, time);
  };
  show(readTls(tls));
  const connections = new Set<TLSSocket>();
  server.on("secureConnection", (socket) => {
    connections.add(socket);
    socket.once("close", () => connections.delete(socket));
  });
  const renew = (texts: TlsTexts) => {
    server.setSecureContext({ ...fixed, ...contextOf(texts) });
    show(texts);
    // Open connections were admitted by the old revocation list.
    const isRevoked = revokedBy(trustedBy(texts.ca));
    for (const socket of connections) if (isRevoked(socket.getPeerX509Certificate())) socket.destroy();
  };
  const stop = followTls(tls, renew, log, renewMs);
  server.once("close", stop);
  return server;
}

/** Serves only health and metrics, for a port that needs no certificate. */
export function createMetricsServer(gateway: Gateway): Server {
  const handle: RequestListener = (request, response) => {
    const [path = ""] = (request.url ?? "").split("?");
    const answer = health(gateway, path);
    void (answer ?? Promise.resolve(problem(404, "there is nothing here"))).then((one) => send(response, one));
  };
  const server = createServer({ requestTimeout: 10_000 }, inOrder(handle));
  boundProbes(server);
  return server;
}

/** Parts of a place for a file. A file declared as small, as instant payments are, takes one part, any other all. */
const PARTS_OF_PLACE = 32;
const SMALL_BYTES = 64 * 1024;
const partsOf = ({ headers }: IncomingMessage): number =>
  Number(headers["content-length"] ?? Number.POSITIVE_INFINITY) <= SMALL_BYTES ? 1 : PARTS_OF_PLACE;

/** Capacity shared by institutions. Each has a limit, so that one's slow senders and idle readers leave room. */
interface Budget {
  /** Files being received, until their answer has been read, in parts of a place. */
  readonly files: Shares;
  /** Bytes of files in memory, which are read or wait for their answer. Small files take none: all have room. */
  readonly bytes: Shares;
  /** Readers of feeds. */
  readonly waiting: Shares;
  /** Payments in other answers, from before they are made until they have been read. */
  readonly told: Shares;
}

/** Files of the largest size that may be in memory at once, in all and of one institution. */
const MAX_BUFFERED = 4;
const MAX_BUFFERED_OF_ONE = 2;
/** One institution's share of all files and readers at most: it leaves room, and lets autoscalers see a peak. */
const PART_OF_ONE = 3 / 4;

function budgetOf({ maxConcurrentFiles, maxFileBytes, maxTransactions, maxWaiting }: GatewayConfig["limits"]): Budget {
  const shared = (most: number) => createShares(most, Math.max(1, Math.floor(most * PART_OF_ONE)));
  return {
    files: shared(PARTS_OF_PLACE * maxConcurrentFiles),
    bytes: createShares(MAX_BUFFERED * maxFileBytes, MAX_BUFFERED_OF_ONE * maxFileBytes),
    waiting: shared(maxWaiting),
    told: createShares(2 * maxTransactions, maxTransactions),
  };
}

function createHandler(gateway: Gateway, log: Logger, stopping: () => AbortSignal): RequestListener {
  const budget = budgetOf(gateway.config.limits);
  return (request, response) => {
    route(gateway, budget, request, response, stopping()).catch((error: unknown) => {
      if (request.destroyed && !request.complete) return;
      log.error({ err: error, method: request.method }, "request failed");
      if (response.headersSent) response.destroy();
      else void send(response, problem(500, "the gateway failed; it is safe to send the same request again"));
    });
  };
}

const DESCRIPTION = [Buffer.from(JSON.stringify(OPENAPI))];

async function route(
  gateway: Gateway,
  budget: Budget,
  request: IncomingMessage,
  response: ServerResponse,
  stopping: AbortSignal,
): Promise<void> {
  const url = URL.parse(request.url ?? "/", "http://gateway");
  const parts = url?.pathname.split("/").slice(1).map(decode);
  if (!url || !parts || parts.includes(undefined)) return send(response, problem(400, "the path is not valid"));
  const open = health(gateway, url.pathname);
  if (open !== undefined) return send(response, await open);
  if (url.pathname === "/openapi.json")
    return send(response, { status: 200, type: "application/json", body: DESCRIPTION });

  const isFile = url.pathname === "/iso20022";
  if (isFile !== (request.method === "POST"))
    return send(response, {
      ...problem(405, "the method is not allowed here"),
      headers: { allow: isFile ? "POST" : "GET" },
    });
  if (!isFile && request.method !== "GET")
    return send(response, { ...problem(405, "the method is not allowed here"), headers: { allow: "GET" } });
  const caller = callerOf(gateway, request, parts[0] === "institutions" ? parts[1] : undefined);
  if (caller.kind === "refused") return send(response, problem(caller.status, caller.reason));
  const { bic } = caller.institution;
  let payments = 0;
  const takeRoom: TakeRoom = (more) => {
    const isTaken = budget.told.take(bic, more);
    if (isTaken) payments += more;
    return isTaken;
  };
  try {
    await workFor(bic, () => serve({ gateway, budget, caller, request, response, stopping, takeRoom }, url, parts));
  } finally {
    whenRead(response, () => budget.told.give(bic, payments));
  }
}

interface Exchange {
  readonly gateway: Gateway;
  readonly budget: Budget;
  readonly caller: Caller & { readonly kind: "institution" };
  readonly request: IncomingMessage;
  readonly response: ServerResponse;
  readonly stopping: AbortSignal;
  readonly takeRoom: TakeRoom;
}

async function serve(
  exchange: Exchange,
  url: URL,
  [first, second, third, ...more]: readonly (string | undefined)[],
): Promise<void> {
  const { gateway, budget, caller, request, response, stopping, takeRoom } = exchange;
  if (url.pathname === "/iso20022") return send(response, await takeFile(exchange, url.searchParams));
  if (url.pathname === "/accounts") return send(response, await accountsAnswer(gateway, caller.index));
  if (url.pathname === "/institutions") return send(response, await institutionsAnswer(gateway.directory()));
  if (first === "messages" && second !== undefined && third === undefined) {
    return send(response, await messageStatus(gateway, caller.index, second, wantsXml(request), takeRoom));
  }
  if (first === "payments" && second !== undefined && third === undefined) {
    return send(response, await paymentStatus(gateway, caller.index, second, wantsXml(request), takeRoom));
  }
  if (first === "institutions" && more.length === 0 && (third === "feed" || third === "reports")) {
    if (second !== caller.institution.bic) return send(response, problem(403, "this feed is another institution's"));
    if (!budget.waiting.take(second, 1)) return send(response, retryLater(429, 1000, "too many readers wait"));
    try {
      const { institution } = caller;
      const { chain, earlier } = gateway.records;
      // A swarm that was made anew uses the cursors of the old one again.
      const isAnew = earlier.length > 0 && chain?.restored === undefined;
      const isEarlier = (cursor: number) => isOfEarlierChain(gateway, caller.index, cursor);
      return await serveFeed(
        { feed: institution[third], chain, ...(isAnew && { isEarlier }) },
        () => institution.former(third),
        url.searchParams,
        response,
        stopping,
      );
    } finally {
      budget.waiting.give(second, 1);
    }
  }
  return send(response, problem(404, "there is nothing here"));
}

function decode(part: string): string | undefined {
  try {
    return decodeURIComponent(part);
  } catch {
    return undefined;
  }
}

function health(gateway: Gateway, path: string): Promise<Answer> | undefined {
  if (path === "/healthz") return Promise.resolve({ status: 200, type: "text/plain", body: "ok\n" });
  if (path === "/readyz") {
    const reason = gateway.notReady();
    // A missing key does not make the gateway unready: that institution still receives payments, and others can send.
    const without = gateway.withoutKey().map((bic) => `${bic} cannot send: its key cannot be used; the log says why`);
    const directory = gateway.directory();
    const misplaced = [...gateway.institutions.values()].flatMap(({ bic, zone }) => {
      const why = directory && missingZone(directory, zone);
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

async function takeFile(
  { gateway, budget, caller, request, response, takeRoom }: Exchange,
  parameters: URLSearchParams,
): Promise<Answer> {
  const { institution } = caller;
  const { limits } = gateway.config;
  const type = request.headers["content-type"] ?? "application/xml";
  if (!/xml|octet-stream/i.test(type)) return closing(problem(415, "the body must be XML"));
  if (request.headers["content-encoding"] !== undefined)
    return closing(problem(415, "the body must not be compressed"));
  const atomicity = request.headers["x-atomicity"];
  if (atomicity !== undefined && atomicity !== "message" && atomicity !== "payment") {
    return closing(problem(400, "x-atomicity is `payment` or `message`"));
  }

  const isDryRun = readDryRun(parameters);
  // A misspelt `dry-run` must not execute the file.
  if (isDryRun === undefined)
    return closing(problem(400, "nothing was executed: the only parameter here is `dry-run`, alone or `true`"));

  const { bic } = institution;
  const parts = partsOf(request);
  if (!budget.files.take(bic, parts)) {
    const later = retryLater(429, 1000, "too many files are being received");
    // The whole of a small file is here soon, and another connection with TLS would cost more than its payment.
    return parts < PARTS_OF_PLACE ? later : closing(later);
  }
  gateway.metrics.open.set(budget.files.taken / PARTS_OF_PLACE);
  let held = 0;
  const takeBytes = (more: number): boolean => {
    if (parts < PARTS_OF_PLACE) return true;
    const isTaken = budget.bytes.take(bic, more);
    if (isTaken) held += more;
    return isTaken;
  };
  try {
    const read = await readFile(limits, takeBytes, request);
    if (read === "busy") {
      budget.bytes.give(bic, held);
      held = 0;
      await drop(request, limits.maxFileBytes);
      return closing(retryLater(429, 1000, "too many bytes are being received"));
    }
    if (read === "aborted") return closing(problem(400, "the body ended early"));
    const { parsed } = read;
    if (parsed.kind === "other" && parsed.name.startsWith("pacs.028."))
      return await answerStatusRequest(gateway, caller.index, parsed.references, request, takeRoom);
    const file = { ...read, atomic: atomicity === "message" };
    const { files } = gateway;
    const answer = isDryRun ? await files.dryRun(institution, file) : await files.receive(institution, file);
    return await answerFile(answer, request, isDryRun);
  } finally {
    // Only now: while a file waits for validators, all that was read of it stays in memory.
    budget.bytes.give(bic, held);
    whenRead(response, () => {
      budget.files.give(bic, parts);
      gateway.metrics.open.set(budget.files.taken / PARTS_OF_PLACE);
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

async function answerFile(answer: FileAnswer, request: IncomingMessage, isDryRun: boolean): Promise<Answer> {
  switch (answer.kind) {
    case "accepted": {
      const id = encodeURIComponent(answer.messageId);
      const headers = isDryRun ? {} : { location: `/messages/${id}`, "x-message-id": id };
      return withRepeated(await reportAnswer(isDryRun ? 200 : 202, answer.report, request), answer, headers);
    }
    case "rejected":
      return withRepeated(await reportAnswer(422, answer.report, request), answer);
    case "declined":
      return rejectAnswer(422, answer.reject, request);
    case "busy":
      return retryLater(429, answer.retryAfterMs, "the validators' queues are full");
    case "unavailable":
      return retryLater(503, 1000, answer.reason);
  }
}

/** Marks the answer to a resent file, so that the sender knows that nothing was executed again. */
function withRepeated(answer: Answer, { repeated }: { readonly repeated?: true }, headers = {}): Answer {
  return { ...answer, headers: { ...headers, ...(repeated ? { "x-repeated": "true" } : {}) } };
}

/** Closes the connection after an answer that was sent before the body was read: it cannot be used again. */
function closing(answer: Answer): Answer {
  return { ...answer, headers: { ...answer.headers, connection: "close" } };
}

type Read = { readonly parsed: Parsed; readonly digest: string };

/** Bytes of a file that are parsed in one turn. */
const SLICE = 16 * 1024;

/** Parses bytes of a file; false when the file is refused already. */
function* parse(parser: CreditTransferParser, bytes: Buffer): Generator<void, boolean> {
  for (let at = 0; at < bytes.length; at += SLICE) {
    if (!parser.push(bytes.subarray(at, at + SLICE))) return false;
    yield;
  }
  return true;
}

/** Parses the body as it arrives. `takeBytes` returns false when there is no room for that many more. */
async function readFile(
  limits: GatewayConfig["limits"],
  takeBytes: (more: number) => boolean,
  request: IncomingMessage,
): Promise<Read | "busy" | "aborted"> {
  const parser = creditTransferParser({ maxBytes: limits.maxFileBytes, maxTransactions: limits.maxTransactions });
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
        open = await inTurns(parse(parser, bytes));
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
async function drop(request: IncomingMessage, most: number): Promise<void> {
  let dropped = 0;
  try {
    for await (const chunk of request.iterator({ destroyOnReturn: false })) {
      dropped += (chunk as Buffer).length;
      if (dropped > most) return;
    }
  } catch {
    // The client disconnected.
  }
}
