import type { IncomingMessage, ServerResponse } from "node:http";
import type { Logger } from "pino";
import {
  answerDocument,
  answerFailure,
  createLargeDocumentReader,
  type DocumentOptions,
  mayBeDecision,
  type ParsedDocument,
  parseSmallDocument,
  refuseForSlot,
  TOO_MANY_FILES,
} from "../api/documents.ts";
import type { Exchange } from "../api/exchange.ts";
import { SMALL_BYTES } from "../api/quotas.ts";
import { runAsInstitution } from "../runtime/fair-cpu-scheduler.ts";
import { type HttpResponse, onResponseClosed, problem, retryLater, sendResponse } from "../runtime/http-responses.ts";
import type { Task } from "../runtime/tasks.ts";
import { createTaskQueue, runTasks, wait } from "../runtime/tasks.ts";

const ENDED_EARLY = withConnectionClose(problem(400, "the body ended early"));

/** One posted document, until it has its answer and its work has ended. */
class Upload {
  readonly exchange: Exchange;
  readonly options: DocumentOptions;
  private readonly response: ServerResponse;
  private isAnswered = false;

  constructor(exchange: Exchange, response: ServerResponse, options: DocumentOptions, isAsync: boolean) {
    this.exchange = exchange;
    this.response = response;
    exchange.guard(response);
    this.options = isAsync ? { ...options, respondEarly: (answer) => this.respond(answer) } : options;
  }

  private respond(answer: HttpResponse): void {
    if (!this.isAnswered) sendResponse(this.response, answer);
    this.isAnswered = true;
  }

  end(answer: HttpResponse): void {
    // A gateway that is behind gets no new connections, so a new one takes the resend to another gateway.
    const isBehind = answer.status === 503 && this.exchange.gateway.chains.followed().some(({ lagging }) => lagging());
    this.respond(isBehind ? withConnectionClose(answer) : answer);
    onResponseClosed(this.response, () => this.exchange.release());
  }
}

/** RFC 7240, section 4.1. */
const PREFERS_ASYNC = /(?:^|,)\s*respond-async\s*(?:$|[,;])/i;

/** Returns the handler of posted documents. It makes no promise for a small one: these pass the pipeline in batches. */
export function createUploadHandler(log: Logger) {
  const queues = new Map<string, ReturnType<typeof createTaskQueue>>();

  return (exchange: Exchange, request: IncomingMessage, response: ServerResponse, options: DocumentOptions): void => {
    const { headers } = request;
    const { bic } = exchange.caller.institution;
    // A withdrawal is sent for its answer.
    const isAsync = !options.isWithdrawal && PREFERS_ASYNC.test(String(headers["prefer"]));
    const upload = new Upload(exchange, response, options, isAsync);
    if (!/xml|octet-stream/i.test(headers["content-type"] ?? "application/xml"))
      return upload.end(withConnectionClose(problem(415, "the body must be XML")));
    if (headers["content-encoding"] !== undefined)
      return upload.end(withConnectionClose(problem(415, "the body must not be compressed")));
    if (Number(headers["content-length"]) > SMALL_BYTES) return startLarge(upload, request, log);
    // The whole of a small file is here soon, and another connection with TLS would cost more than its payment.
    if (!exchange.takeFile(0) && !exchange.takeSpareSlot()) return upload.end(TOO_MANY_FILES);
    if (!queues.has(bic)) queues.set(bic, createTaskQueue(bic));
    readSmallBody(request, (body) => {
      if (body === "aborted") upload.end(ENDED_EARLY);
      else if (body === "large") startLarge(upload, request, log);
      else if (!exchange.takeFile(0) && !mayBeDecision(body)) upload.end(refuseForSlot(exchange));
      else queues.get(bic)!(settle(upload, answerSmall(upload, body), log));
    });
  };
}

function startLarge(upload: Upload, request: IncomingMessage, log: Logger): void {
  const { exchange } = upload;
  // A body without a declared length has counted as small so far.
  exchange.releaseSlot();
  if (!exchange.takeFile(Number.POSITIVE_INFINITY)) return upload.end(withConnectionClose(TOO_MANY_FILES));
  runAsInstitution(exchange.caller.institution.bic, () =>
    runTasks([settle(upload, answerLarge(upload, request), log)]),
  );
}

function* settle(upload: Upload, answering: Task<HttpResponse>, log: Logger): Task<void> {
  try {
    upload.end(yield* answering);
  } catch (error) {
    upload.end(answerFailure(log, error));
  }
}

function* answerSmall({ exchange, options }: Upload, body: Buffer): Task<HttpResponse> {
  return yield* answerDocument(exchange, yield* parseSmallDocument(exchange, body), options, exchange);
}

function* answerLarge({ exchange, options }: Upload, request: IncomingMessage): Task<HttpResponse> {
  const read = yield* wait(readFile(exchange, request));
  if (read === "aborted") return ENDED_EARLY;
  if (read !== "busy") return yield* answerDocument(exchange, read, options);
  exchange.releaseBytes();
  yield* wait(discardBody(request, exchange.gateway.config.limits.maxFileBytes));
  return withConnectionClose(retryLater(429, 1000, "too many bytes are being received"));
}

/** Closes the connection after an answer that was sent before the body was read: it cannot be used again. */
export function withConnectionClose(answer: HttpResponse): HttpResponse {
  return { ...answer, headers: { ...answer.headers, connection: "close" } };
}

/** Calls back once. `large`: the body exceeds `SMALL_BYTES`, and all of it is still to be read. */
function readSmallBody(request: IncomingMessage, onBody: (body: Buffer | "large" | "aborted") => void): void {
  if (request.destroyed) return onBody("aborted");
  const declared = Number(request.headers["content-length"]);
  // One buffer, because a body in tiny pieces would take far more memory than its length.
  let body: Buffer | undefined;
  let filled = 0;
  function finish(result: Buffer | "large" | "aborted"): void {
    request.off("data", onData).off("end", onEnd).off("close", onClose);
    onBody(result);
  }
  const soFar = () => body?.subarray(0, filled) ?? Buffer.alloc(0);
  const onEnd = () => finish(request.complete && !request.aborted && !(filled < declared) ? soFar() : "aborted");
  const onClose = () => finish("aborted");
  function onData(chunk: Buffer): void {
    if (chunk.length === declared) return finish(chunk);
    if (filled + chunk.length > SMALL_BYTES) {
      request.pause().unshift(Buffer.concat([soFar(), chunk]));
      return finish("large");
    }
    body ??= Buffer.allocUnsafe(declared || SMALL_BYTES);
    filled += chunk.copy(body, filled);
    if (filled === declared) finish(body);
  }
  request.on("data", onData).on("end", onEnd).on("close", onClose);
}

/** Parses the body as it arrives. */
async function readFile(exchange: Exchange, request: IncomingMessage): Promise<ParsedDocument | "busy" | "aborted"> {
  const { config } = exchange.gateway;
  const reader = createLargeDocumentReader(exchange);
  let held = 0;
  let open = true;
  try {
    for await (const chunk of request.iterator({ destroyOnReturn: false })) {
      const bytes = chunk as Buffer;
      held += bytes.length;
      if (open && !exchange.takeBytes(bytes.length)) return "busy";
      // The rest after a fault is read and dropped, up to a limit, so that the sender gets to see the answer.
      if (!open && held > config.limits.maxFileBytes * 2) break;
      open = await reader.push(bytes);
    }
    return reader.end();
  } catch {
    // The client disconnected in the middle of its body.
    reader.abandon();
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
