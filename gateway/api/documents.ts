/** Parses an ISO 20022 document and answers it, for both transports. */
import { createHash, hash } from "node:crypto";
import { setTimeout as delay } from "node:timers/promises";
import type { Logger } from "pino";
import type { ParseResult } from "../iso20022/message-from-xml-events.ts";
import { type CreditTransferParser, createCreditTransferParser } from "../iso20022/pacs008-parser.ts";
import type { GatewayConfig } from "../runtime/config.ts";
import { runCooperatively } from "../runtime/fair-cpu-scheduler.ts";
import {
  type HttpResponse,
  jsonReport,
  problem,
  rejectResponse,
  retryLater,
  xmlReport,
} from "../runtime/http-responses.ts";
import { StorageError } from "../store/database.ts";
import type { Exchange } from "./exchange.ts";
import { handleStatusRequest } from "./pacs028-handler.ts";
import { SMALL_BYTES } from "./quotas.ts";
import { runStatusQuery } from "./status-query-handlers.ts";

export interface DocumentOptions {
  readonly isDryRun: boolean;
  readonly atomic: boolean;
  /** Answer in XML rather than JSON. */
  readonly xml: boolean;
}

export interface ParsedDocument {
  readonly parsed: ParseResult;
  /** SHA-256 of its bytes, in hex. */
  readonly digest: string;
  /** Bytes that were parsed. */
  readonly size: number;
}

export const TOO_MANY_FILES = retryLater(429, 1000, "too many files are being received");

/** Bytes of a file that are parsed in one step: about a millisecond for the densest markup. */
const SLICE_BYTES = 4 * 1024;
/** Bytes of a large document that are parsed between two pauses of a throttled institution. */
const CHUNK_BYTES = 16 * 1024;

const createParser = ({ limits }: GatewayConfig): CreditTransferParser =>
  createCreditTransferParser({ maxBytes: limits.maxFileBytes, maxTransactions: limits.maxTransactions });

/** Parses bytes of a file; false when the file is refused already. */
function* parseSlices(parser: CreditTransferParser, bytes: Uint8Array): Generator<void, boolean> {
  for (let at = 0; at < bytes.length; at += SLICE_BYTES) {
    if (at > 0) yield;
    if (!parser.push(bytes.subarray(at, at + SLICE_BYTES))) return false;
  }
  return true;
}

/** Parses a large document as it arrives, at the rate that its institution is allowed. */
export function createLargeDocumentReader({ gateway, quotas, caller }: Exchange) {
  const { bic } = caller.institution;
  const parser = createParser(gateway.config);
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

function* parseSmallDocument(config: GatewayConfig, bytes: Uint8Array): Generator<void, ParsedDocument> {
  const parser = createParser(config);
  yield* parseSlices(parser, bytes);
  return { parsed: parser.end(), digest: hash("sha256", bytes), size: bytes.length };
}

/** Parses a document that is in memory as a whole. */
export function parseDocument(exchange: Exchange, bytes: Uint8Array): Promise<ParsedDocument> {
  if (bytes.length <= SMALL_BYTES) return runCooperatively(parseSmallDocument(exchange.gateway.config, bytes));
  const reader = createLargeDocumentReader(exchange);
  return reader.push(bytes).then(reader.end);
}

/** Submits a payment order, or answers a status request. The exchange must hold the document's slot. */
export async function answerDocument(
  exchange: Exchange,
  { parsed, digest, size }: ParsedDocument,
  { isDryRun, atomic, xml }: DocumentOptions,
): Promise<HttpResponse> {
  if (parsed.kind === "other" && parsed.name.startsWith("pacs.028."))
    return runStatusQuery(exchange, xml, (query) => handleStatusRequest(query, parsed));
  const { files } = exchange.gateway;
  const { institution } = exchange.caller;
  const file = { parsed, digest, atomic };
  exchange.quotas.bulk.noteActivity(institution.bic);
  const result = await (isDryRun ? files.dryRun(institution, file) : files.receive(institution, file));
  // Only now: while a file waits for validators, all that was read of it stays in memory.
  exchange.releaseBytes();
  if (size > SMALL_BYTES && (result.kind === "rejected" || result.kind === "declined"))
    exchange.quotas.bulk.charge(institution.bic, size);
  switch (result.kind) {
    case "accepted":
    case "rejected": {
      const status = result.kind === "rejected" ? 422 : isDryRun ? 200 : 202;
      const { type, body } = await (xml ? xmlReport : jsonReport)(status, result.report);
      const messageId = result.kind === "accepted" && !isDryRun ? result.messageId : undefined;
      return { status, type, body, messageId, repeated: result.repeated };
    }
    case "declined":
      return rejectResponse(422, result.reject, xml);
    case "busy":
      return retryLater(429, result.retryAfterMs, "the validators' queues are full");
    case "unavailable":
      return retryLater(503, 1000, result.reason);
  }
}

/** Returns the answer to a request whose handler threw, and logs an unexpected error. */
export function answerFailure(log: Logger, error: unknown): HttpResponse {
  if (error instanceof StorageError)
    return retryLater(503, 5_000, `${error.message}; send the same request to another gateway, or later`);
  log.error({ err: error }, "request failed");
  return problem(500, "the gateway failed; it is safe to send the same request again");
}
