import type { IncomingMessage } from "node:http";
import {
  answerDocument,
  createLargeDocumentReader,
  type DocumentOptions,
  type ParsedDocument,
  parseSmallDocument,
  TOO_MANY_FILES,
} from "../api/documents.ts";
import type { Exchange } from "../api/exchange.ts";
import { SMALL_BYTES } from "../api/quotas.ts";
import { runCooperatively } from "../runtime/fair-cpu-scheduler.ts";
import { type HttpResponse, problem, retryLater } from "../runtime/http-responses.ts";
import { runTask } from "../runtime/tasks.ts";

const ENDED_EARLY = withConnectionClose(problem(400, "the body ended early"));

export async function handleFileUpload(
  exchange: Exchange,
  request: IncomingMessage,
  options: DocumentOptions,
): Promise<HttpResponse> {
  const { config } = exchange.gateway;
  const type = request.headers["content-type"] ?? "application/xml";
  if (!/xml|octet-stream/i.test(type)) return withConnectionClose(problem(415, "the body must be XML"));
  if (request.headers["content-encoding"] !== undefined)
    return withConnectionClose(problem(415, "the body must not be compressed"));

  const size = Number(request.headers["content-length"] ?? Number.POSITIVE_INFINITY);
  const isSmall = size <= SMALL_BYTES;
  // The whole of a small file is here soon, and another connection with TLS would cost more than its payment.
  if (!exchange.takeFile(size)) return isSmall ? TOO_MANY_FILES : withConnectionClose(TOO_MANY_FILES);
  if (isSmall) {
    const body = await readSmallBody(request, size);
    if (body === undefined) return ENDED_EARLY;
    return await runTask(answerDocument(exchange, await runCooperatively(parseSmallDocument(exchange, body)), options));
  }
  const read = await readFile(exchange, request);
  if (read === "aborted") return ENDED_EARLY;
  if (read !== "busy") return runTask(answerDocument(exchange, read, options));
  exchange.releaseBytes();
  await discardBody(request, config.limits.maxFileBytes);
  return withConnectionClose(retryLater(429, 1000, "too many bytes are being received"));
}

/** Closes the connection after an answer that was sent before the body was read: it cannot be used again. */
export function withConnectionClose(answer: HttpResponse): HttpResponse {
  return { ...answer, headers: { ...answer.headers, connection: "close" } };
}

/** Resolves with undefined if the client disconnects first. */
function readSmallBody(request: IncomingMessage, size: number): Promise<Buffer | undefined> {
  return new Promise((resolve) => {
    if (request.destroyed) return resolve(undefined);
    if (size === 0) return resolve(Buffer.alloc(0));
    let body: Buffer | undefined;
    let filled = 0;
    request.on("close", resolve).on("data", (chunk: Buffer) => {
      if (chunk.length === size) return resolve(chunk);
      body ??= Buffer.allocUnsafe(size);
      filled += chunk.copy(body, filled);
      if (filled === size) resolve(body);
    });
  });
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
