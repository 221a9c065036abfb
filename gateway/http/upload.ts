/** Receives an ISO 20022 file: parses it as it arrives, within the sender's quota, and submits it. */
import { createHash } from "node:crypto";
import type { IncomingMessage, ServerResponse } from "node:http";
import type { ParseResult } from "../iso20022/message-from-xml-events.ts";
import { type CreditTransferParser, createCreditTransferParser } from "../iso20022/pacs008-parser.ts";
import type { GatewayConfig } from "../runtime/config.ts";
import { runCooperatively } from "../runtime/fair-cpu-scheduler.ts";
import {
  type HttpResponse,
  onResponseClosed,
  problem,
  type ReserveCapacity,
  rejectResponse,
  reportResponse,
  retryLater,
  wantsJson,
} from "../runtime/http-responses.ts";
import type { FileResult } from "../submission/submission-results.ts";
import type { Caller } from "./authentication.ts";
import type { GatewayContext } from "./handler-context.ts";
import { handleStatusRequest } from "./pacs028-handler.ts";
import { type Quotas, quotaUnitsOf, UNITS_PER_FILE } from "./quotas.ts";
import { runStatusQuery } from "./status-query-handlers.ts";

/** An authenticated request with its response. */
export interface Exchange {
  readonly gateway: GatewayContext;
  readonly quotas: Quotas;
  readonly caller: Caller & { readonly kind: "institution" };
  readonly request: IncomingMessage;
  readonly response: ServerResponse;
  readonly reserveCapacity: ReserveCapacity;
}

export async function handleFileUpload(
  { gateway, quotas, caller, request, response, reserveCapacity }: Exchange,
  { isDryRun, atomic }: { readonly isDryRun: boolean; readonly atomic: boolean },
): Promise<HttpResponse> {
  const { institution } = caller;
  const { limits } = gateway.config;
  const type = request.headers["content-type"] ?? "application/xml";
  if (!/xml|octet-stream/i.test(type)) return withConnectionClose(problem(415, "the body must be XML"));
  if (request.headers["content-encoding"] !== undefined)
    return withConnectionClose(problem(415, "the body must not be compressed"));

  const { bic, zone } = institution;
  const parts = quotaUnitsOf(request);
  if (!quotas.files.tryAcquire(bic, parts, zone)) {
    const later = retryLater(429, 1000, "too many files are being received");
    // The whole of a small file is here soon, and another connection with TLS would cost more than its payment.
    return parts < UNITS_PER_FILE ? later : withConnectionClose(later);
  }
  gateway.metrics.open.set(quotas.files.used / UNITS_PER_FILE);
  let held = 0;
  const takeBytes = (more: number): boolean => {
    if (parts < UNITS_PER_FILE) return true;
    const isTaken = quotas.bytes.tryAcquire(bic, more, zone);
    if (isTaken) held += more;
    return isTaken;
  };
  try {
    const read = await readFile(limits, takeBytes, request);
    if (read === "busy") {
      quotas.bytes.release(bic, held, zone);
      held = 0;
      await discardBody(request, limits.maxFileBytes);
      return withConnectionClose(retryLater(429, 1000, "too many bytes are being received"));
    }
    if (read === "aborted") return withConnectionClose(problem(400, "the body ended early"));
    const { parsed } = read;
    if (parsed.kind === "other" && parsed.name.startsWith("pacs.028."))
      return await runStatusQuery({ gateway, caller, reserveCapacity }, !wantsJson(request), (query) =>
        handleStatusRequest(query, parsed, request),
      );
    const file = { ...read, atomic };
    const { files } = gateway;
    const answer = isDryRun ? await files.dryRun(institution, file) : await files.receive(institution, file);
    return await toFileResponse(answer, request, isDryRun);
  } finally {
    // Only now: while a file waits for validators, all that was read of it stays in memory.
    quotas.bytes.release(bic, held, zone);
    onResponseClosed(response, () => {
      quotas.files.release(bic, parts, zone);
      gateway.metrics.open.set(quotas.files.used / UNITS_PER_FILE);
    });
  }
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
export function withConnectionClose(answer: HttpResponse): HttpResponse {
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
