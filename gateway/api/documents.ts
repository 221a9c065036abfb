/** Parses an ISO 20022 document and answers it, for both transports. */

import { createHash, hash } from "node:crypto";
import { setTimeout as delay } from "node:timers/promises";
import type { SpanContext } from "@opentelemetry/api";
import type { Logger } from "pino";
import { toHex } from "../../protocol/codec/binary-reader-writer.ts";
import { pendingId } from "../../protocol/codec/pending-payment.ts";
import { isUnavailable } from "../chain/chains.ts";
import { HELD } from "../chain/message-outcome.ts";
import { recipientOf } from "../chain/participant-directory.ts";
import { pendingIdIn } from "../chain/pending-lookup.ts";
import { withRecalled } from "../iso20022/messages/camt056.ts";
import type { ParseResult } from "../iso20022/reader/message-from-xml-events.ts";
import { hasCancellation, hasResolution } from "../iso20022/writers/recall-resolution.ts";
import { runCooperatively } from "../runtime/fair-cpu-scheduler.ts";
import {
  type HttpResponse,
  jsonReport,
  problem,
  rejectResponse,
  retryLater,
  xmlReport,
} from "../runtime/http-responses.ts";
import { type Task, wait } from "../runtime/tasks.ts";
import { StorageError } from "../store/database.ts";
import { isDone } from "../store/message-state.ts";
import { createParserFor, parseSlices } from "../submission/parse-from.ts";
import type { FileResult } from "../submission/submission-results.ts";
import type { Caller } from "./authentication.ts";
import { answerDecisions } from "./decision-handler.ts";
import type { Exchange } from "./exchange.ts";
import type { GatewayContext } from "./handler-context.ts";
import { handleStatusRequest } from "./pacs028-handler.ts";
import { SMALL_BYTES } from "./quotas.ts";
import { runFileQuery, runStatusQuery, TOO_MANY_UNREAD } from "./status-query-handlers.ts";

export interface DocumentOptions {
  readonly isDryRun: boolean;
  readonly atomic: boolean;
  /** Answer in XML rather than JSON. */
  readonly xml: boolean;
  /** How long to wait for the outcome of an accepted file, ms. */
  readonly waitMs?: number;
  /** From the bank's `traceparent`, if this gateway traces. */
  readonly traceContext?: SpanContext | undefined;
}

export interface ParsedDocument {
  readonly parsed: ParseResult;
  /** SHA-256 of its bytes, in hex. */
  readonly digest: string;
  /** Bytes that were parsed. */
  readonly size: number;
}

export const TOO_MANY_FILES = retryLater(429, 1000, "too many files are being received");

/** Bytes of a large document that are parsed between two pauses of a throttled institution. */
const CHUNK_BYTES = 16 * 1024;

/** About what a refused record takes with its private item. */
const MIN_RECORD_BYTES = 300;

/** Parses a large document as it arrives, at the rate that its institution is allowed. */
export function createLargeDocumentReader({ gateway, quotas, caller }: Exchange) {
  const { bic } = caller.institution;
  const parser = createParserFor(caller.institution, gateway.config);
  const digest = createHash("sha256");
  let size = 0;
  let isOpen = true;
  return {
    /** Resolves with false once the document is refused. Later bytes are dropped. */
    async push(bytes: Uint8Array): Promise<boolean> {
      for (let at = 0; at < bytes.length; at += CHUNK_BYTES) {
        const chunk = bytes.subarray(at, at + CHUNK_BYTES);
        if (isOpen) size += chunk.length;
        else quotas.bulk.charge(bic, chunk.length);
        const waitMs = quotas.bulk.reserve(bic, chunk.length);
        if (waitMs > 0) await delay(waitMs);
        if (!isOpen) continue;
        digest.update(chunk);
        isOpen = await runCooperatively(parseSlices(parser, chunk));
      }
      return isOpen;
    },
    end: (): ParsedDocument => ({ parsed: parser.end(), digest: digest.digest("hex"), size }),
    abandon: () => quotas.bulk.charge(bic, size),
  };
}

/** Parses a document of at most `SMALL_BYTES`. */
export function* parseSmallDocument({ gateway, caller }: Exchange, bytes: Uint8Array): Generator<void, ParsedDocument> {
  const parser = createParserFor(caller.institution, gateway.config);
  yield* parseSlices(parser, bytes);
  return { parsed: parser.end(), digest: hash("sha256", bytes), size: bytes.length };
}

/** Submits an order or a decision, or answers a status request. The exchange must hold the document's slot. */
export function* answerDocument(
  exchange: Exchange,
  { parsed, digest, size }: ParsedDocument,
  options: DocumentOptions,
): Task<HttpResponse> {
  const { isDryRun, atomic, xml, waitMs, traceContext } = options;
  if (parsed.kind === "decisions" || parsed.kind === "status-request")
    return yield* wait(answerInquiry(exchange, parsed, options));
  const { institution } = exchange.caller;
  exchange.quotas.bulk.noteActivity(institution.bic);
  const home = exchange.gateway.chains.homeOf(exchange.caller.index);
  if (isUnavailable(home)) return retryLater(503, 1000, home.reason);
  const result = yield* home.files.receive(institution, { parsed, digest, atomic, isDryRun, traceContext });
  // Only now: while a file waits for validators, all that was read of it stays in memory.
  exchange.releaseBytes();
  if (size > SMALL_BYTES && (result.kind === "rejected" || result.kind === "declined"))
    exchange.quotas.bulk.charge(institution.bic, size);
  // An empty element is a refused payment, and far larger in its message than in its document.
  const signedBytes = result.kind === "accepted" ? MIN_RECORD_BYTES * result.report.transactions.length : 0;
  if (signedBytes > size) exchange.quotas.bulk.charge(institution.bic, signedBytes - size);
  const outcome =
    waitMs && result.kind === "accepted" && !isDryRun && answerWithOutcome(exchange, home, result, size, options);
  const current = outcome && (yield* wait(outcome));
  if (current) return current;
  const to = recipientOf(institution, home.directory());
  switch (result.kind) {
    case "accepted":
    case "rejected": {
      const isResolved = parsed.kind === "parsed" && hasResolution(result.report);
      const report = isResolved ? withRecalled(result.report, parsed.transfer) : result.report;
      const status = result.kind === "accepted" ? (isDryRun ? 200 : 202) : hasCancellation(report) ? 200 : 422;
      const { type, body } = yield* xml ? xmlReport(status, report, to) : jsonReport(status, report);
      const messageId = result.kind === "accepted" && !isDryRun ? result.messageId : undefined;
      return { status, type, body, messageId, repeated: result.repeated };
    }
    case "declined":
      return rejectResponse(400, result.reject, xml, to);
    case "busy":
      return retryLater(429, result.retryAfterMs, "the validators' queues are full");
    case "unavailable":
      return retryLater(503, 1000, result.reason);
  }
}

/** Returns the status of an accepted file after the wait that its sender has asked for; undefined if there is none. */
async function answerWithOutcome(
  exchange: Exchange,
  home: GatewayContext,
  { messageId, repeated }: FileResult & { readonly kind: "accepted" },
  size: number,
  { xml, waitMs = 0 }: DocumentOptions,
): Promise<HttpResponse | undefined> {
  // There are fewer streams than slots, so waiting payments leave the institution room for its decisions.
  if (size <= SMALL_BYTES && exchange.takeStream()) await awaitOutcome(home, exchange.caller, messageId, waitMs);
  const current = await runFileQuery(exchange, xml, messageId);
  return current.status === 200 ? { ...current, messageId, repeated } : undefined;
}

/** Answers a document about earlier payments. */
async function answerInquiry(
  exchange: Exchange,
  parsed: ParseResult & { readonly kind: "decisions" | "status-request" },
  { isDryRun, xml, traceContext }: DocumentOptions,
): Promise<HttpResponse> {
  if (parsed.kind === "decisions") {
    if (!exchange.reserveCapacity(parsed.decisions.length)) return TOO_MANY_UNREAD;
    const decisions = isDryRun ? parsed.decisions.map(({ original }) => ({ original })) : parsed.decisions;
    return answerDecisions(exchange, { ...parsed, decisions, traceContext }, xml);
  }
  if (pendingIdIn(parsed.original.messageId)) {
    const answer = await answerDecisions(exchange, { ...parsed, decisions: [{ original: parsed.original }] }, xml);
    // The payment of a request that the ledger has forgotten may have settled.
    if (answer.status !== 404) return answer;
  }
  return runStatusQuery(exchange, xml, (query) => handleStatusRequest(query, parsed));
}

/** Returns the answer to a request whose handler threw, and logs an unexpected error. */
export function answerFailure(log: Logger, error: unknown): HttpResponse {
  if (error instanceof StorageError)
    return retryLater(503, 5_000, `${error.message}; send the same request to another gateway, or later`);
  log.error({ err: error }, "request failed");
  return problem(500, "the gateway failed; it is safe to send the same request again");
}

/** Resolves when each payment of the file has a receipt and none is held, or after the time. Queues are not awaited. */
async function awaitOutcome({ store, recent }: GatewayContext, caller: Caller, messageId: string, timeoutMs: number) {
  const signal = AbortSignal.timeout(timeoutMs);
  const end = performance.now() + timeoutMs;
  const file = await store.find(caller.index, messageId);
  if (file === undefined) return;
  while (!isDone(file.parts) && !signal.aborted) await recent.waitFor(recent.height + 1, signal);
  for (const [part, state] of file.parts.entries()) {
    // The holds of an older block may have ended before the recent ones.
    if (state.kind !== "settled" || state.height < recent.first) continue;
    const message = Buffer.from(state.adopted ?? file.messages[part]!.hash, "hex");
    for (const [at, code] of state.reasons.entries())
      if (code === HELD && !signal.aborted)
        await recent.awaitResolution(toHex(pendingId(message, at)), Math.max(0, end - performance.now()));
  }
}
