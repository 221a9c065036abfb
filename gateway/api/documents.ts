/** Parses an ISO 20022 document and answers it, for both transports. */

import { createHash, hash } from "node:crypto";
import { setTimeout as delay } from "node:timers/promises";
import type { SpanContext } from "@opentelemetry/api";
import type { Logger } from "pino";
import type { Work } from "../../lib/async/slices.ts";
import { andThen, finished } from "../../lib/async/slices.ts";
import { hubName } from "../../protocol/ledger/state/links/peer.ts";
import { isUnavailable, MOVING } from "../chain/chains.ts";
import { recipientOf } from "../chain/participant-directory.ts";
import { pendingIdIn } from "../chain/pending-lookup.ts";
import type { Reported } from "../history/answers.ts";
import { asksForFunding } from "../iso20022/funding-request.ts";
import type { ParseResult } from "../iso20022/reader/message-from-xml-events.ts";
import { runCooperatively } from "../runtime/fair-cpu-scheduler.ts";
import { type HttpResponse, problem, refusalResponse, rejectResponse, retryLater } from "../runtime/http-responses.ts";
import { StorageError } from "../runtime/storage-error.ts";
import { type Task, wait } from "../runtime/tasks.ts";
import type { ReceivedFile, Slot } from "../submission/attempt.ts";
import { createParserFor, parseSlices } from "../submission/parse-from.ts";
import type { FileResult } from "../submission/submission-results.ts";
import { checkRole, reauthenticate } from "./authentication.ts";
import { answerConfirmations, isConfirmation } from "./confirmation-handler.ts";
import { answerDecisions } from "./decision-handler.ts";
import type { Exchange } from "./exchange.ts";
import type { GatewayContext } from "./handler-context.ts";
import { directoryAtHome, historyOf } from "./handler-context.ts";
import { SMALL_BYTES } from "./quotas.ts";
import { answerStatusRequest, rejectUnknown, reportResponse, TOO_MANY_UNREAD } from "./status-handlers.ts";

export interface DocumentOptions {
  readonly isDryRun: boolean;
  readonly atomic: boolean;
  readonly isWithdrawal?: boolean;
  /** Answer in XML rather than JSON. */
  readonly xml: boolean;
  /** How long to wait for the decisions on the file's held payments, ms. */
  readonly waitMs?: number;
  /** Is called with an answer as soon as validators have the file. Its outcome then comes only in the feed. */
  readonly respondEarly?: ((answer: HttpResponse) => void) | undefined;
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

const TOO_MANY_WAITING = retryLater(429, 1000, "too many of your files wait for their outcome");
const NO_ORDER = problem(400, "nothing was executed: only a document that orders something can be withdrawn");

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

const DECISION_ROOT = Buffer.from("FIToFIPmtStsRpt");

/** A guess before parsing, which is false for no small pacs.002 in UTF-8. */
export const mayBeDecision = (bytes: Uint8Array): boolean =>
  bytes.length <= SMALL_BYTES && Buffer.prototype.includes.call(bytes, DECISION_ROOT);

/** Frees the spare slot at once, since the client may be slow to read this answer. */
export function refuseForSlot(exchange: Exchange): HttpResponse {
  exchange.releaseSlot();
  return TOO_MANY_FILES;
}

/** Parses a document of at most `SMALL_BYTES`. */
export function* parseSmallDocument({ gateway, caller }: Exchange, bytes: Uint8Array): Generator<void, ParsedDocument> {
  const parser = createParserFor(caller.institution, gateway.config);
  yield* parseSlices(parser, bytes);
  return { parsed: parser.end(), digest: hash("sha256", bytes), size: bytes.length };
}

/**
 * Submits an order or a decision, or answers a status request. The exchange must hold a slot, or a spare one. `slot`: to
 * be left before the document waits for a bundle, because its sender cannot be slowed down as a stream can.
 */
export function* answerDocument(
  exchange: Exchange,
  { parsed, digest, size }: ParsedDocument,
  options: DocumentOptions,
  slot?: Slot,
): Task<HttpResponse> {
  const { isDryRun, isWithdrawal, atomic, waitMs, traceContext, respondEarly } = options;
  // A sender can begin a document, and end it minutes after its revocation.
  const revoked = reauthenticate(exchange.gateway, exchange.caller);
  if (revoked) return refusalResponse(revoked);
  // Only a decision is urgent enough for a spare slot.
  const isUrgent = parsed.kind === "decisions" && !isConfirmation(parsed);
  if (!isUrgent && !exchange.takeFile(size)) return refuseForSlot(exchange);
  if (parsed.kind === "decisions" || parsed.kind === "status-request")
    return isWithdrawal ? NO_ORDER : yield* wait(answerInquiry(exchange, parsed, options));
  const { gateway, quotas, caller } = exchange;
  const { institution } = caller;
  quotas.bulk.noteActivity(institution.bic);
  const isFunding = asksForFunding(gateway.chains.directory()!, caller.index, parsed);
  const own = gateway.chains.homeOf(caller.index);
  const home = isFunding && own !== MOVING ? gateway.chains.named(hubName) : own;
  if (isUnavailable(home)) return retryLater(503, 1000, home.reason);
  const transactions = parsed.kind === "parsed" ? parsed.transfer.transactions.length : 0;
  if (!exchange.takePlaces(size, transactions)) return TOO_MANY_WAITING;
  // An empty element is a refused payment, and far larger in its message than in its document.
  const extraBytes = Math.max(0, MIN_RECORD_BYTES * transactions - size);
  if (extraBytes > SMALL_BYTES) yield* wait(delay(quotas.bulk.reserve(institution.bic, extraBytes)));

  const messageId =
    parsed.kind === "declined" ? undefined : (parsed.kind === "parsed" ? parsed.transfer : parsed).group.messageId;
  if (messageId !== undefined && !isDryRun) exchange.visit.submitted(messageId);
  const startedAt = performance.now();
  let early: HttpResponse | undefined;
  function onSubmitted(): void {
    exchange.releaseSlot();
    if (early) return;
    early = { status: 202, type: "", body: "", messageId, headers: PREFERENCE_APPLIED };
    gateway.metrics.gateway_acceptance_seconds.observe((performance.now() - startedAt) / 1000);
    respondEarly?.(early);
  }
  const first = yield* home.files.receive(institution, {
    parsed,
    digest,
    atomic,
    isDryRun,
    isWithdrawal,
    entry: entryOf(exchange),
    isAsync: respondEarly !== undefined,
    traceContext,
    reserve: exchange.reserveCapacity,
    slot,
    onSubmitted,
    onWaiting: () => exchange.releaseSlot(),
  });
  const isRejected = first.kind === "reported" ? first.report.status === "RJCT" : first.kind === "declined";
  quotas.bulk.charge(institution.bic, extraBytes + (isRejected && size > SMALL_BYTES ? size : 0));
  if (early && respondEarly) return early;
  const result =
    waitMs && first.kind === "reported" ? yield* wait(awaitDecisions(exchange, home, first, waitMs)) : first;
  return yield* respond(exchange, result, messageId, options);
}

/** Whoever lacks the role `pay` is a person. A policy that cannot be read may demand approval. */
function entryOf({ gateway, caller: { principal, index, institution } }: Exchange): ReceivedFile["entry"] {
  if (principal.roles.includes("pay")) return undefined;
  // A gateway that is cut off from the hub hears of a new control from the bank's home alone.
  const directories = [gateway.directory(), directoryAtHome(gateway, institution.bic)];
  const demands = directories.map((one) => one?.institutions.get(index)?.policy?.controls.approveEntries ?? true);
  return { by: principal.name, since: principal.since, needsApproval: demands.includes(true) };
}

const PREFERENCE_APPLIED = { "preference-applied": "respond-async" };

function respond(
  exchange: Exchange,
  result: FileResult,
  messageId: string | undefined,
  { isDryRun, xml }: DocumentOptions,
): Work<HttpResponse> {
  const { gateway, caller } = exchange;
  switch (result.kind) {
    case "reported": {
      const { report, repeated } = result;
      const status = report.status === "RJCT" ? 422 : 200;
      const submitted = isDryRun || report.status === "RJCT" ? undefined : messageId;
      const complete = ({ type, body }: HttpResponse) => ({ status, type, body, messageId: submitted, repeated });
      return andThen(reportResponse(exchange, status, result, xml), complete);
    }
    case "no-original": {
      const { code, message } = result.report.transactions.find(({ reason }) => reason?.code === "NOOR")!.reason!;
      return xml ? reportResponse(exchange, 404, result, xml) : finished(problem(404, `${code} ${message}`));
    }
    case "declined":
      return finished(
        rejectResponse(400, result.reject, xml, recipientOf(caller.institution, gateway.chains.directory())),
      );
    case "busy":
      return finished(retryLater(429, result.retryAfterMs, "the validators' queues are full"));
    case "unavailable":
      return finished(retryLater(503, 1000, result.reason));
    default:
      return finished(rejectUnknown(exchange, result, messageId, xml));
  }
}

/** Returns the file's report once none of its payments is held, or after the time. Queues are not awaited. */
async function awaitDecisions(
  exchange: Exchange,
  home: GatewayContext,
  first: FileResult & Reported,
  timeoutMs: number,
): Promise<FileResult> {
  const held = first.report.transactions.filter(({ pending }) => pending?.waitsFor === "decision");
  if (held.length === 0 || first.messages === undefined) return first;
  // The other bank decides how long this takes.
  exchange.releaseSlot();
  const end = performance.now() + timeoutMs;
  for (const { pendingId } of held)
    if (performance.now() < end) await home.recent.awaitResolution(pendingId!, end - performance.now());
  const current = await historyOf({ gateway: home, caller: exchange.caller }).reportAgain(first.messages);
  return current.kind === "reported" ? { ...current, repeated: first.repeated } : first;
}

/** Answers a document about earlier payments. */
async function answerInquiry(
  exchange: Exchange,
  parsed: ParseResult & { readonly kind: "decisions" | "status-request" },
  { isDryRun, xml, traceContext }: DocumentOptions,
): Promise<HttpResponse> {
  if (parsed.kind === "decisions" && isConfirmation(parsed)) {
    const refusal = checkRole(exchange.caller, "a confirmation (pacs.002)");
    if (refusal) return refusalResponse(refusal);
    if (!exchange.reserveCapacity(parsed.decisions.length)) return TOO_MANY_UNREAD;
    if (!isDryRun) exchange.visit.submitted(parsed.messageId);
    return answerConfirmations(exchange, parsed, { isDryRun, xml, entry: entryOf(exchange) });
  }
  // The dry run of a decision decides nothing, and only shows how its payment stands.
  const decides = parsed.kind === "decisions" && !isDryRun;
  const refusal = checkRole(exchange.caller, decides ? "a decision (pacs.002)" : "a status request (pacs.028)");
  if (refusal) return refusalResponse(refusal);
  if (parsed.kind === "decisions") {
    if (!exchange.reserveCapacity(parsed.decisions.length)) return TOO_MANY_UNREAD;
    const decisions = isDryRun ? parsed.decisions.map(({ original }) => ({ original })) : parsed.decisions;
    const answer = await answerDecisions(exchange, { ...parsed, decisions, traceContext }, xml);
    for (const { original } of decides ? decisions : [])
      exchange.visit.decided(pendingIdIn(original.messageId), answer.status);
    return answer;
  }
  if (pendingIdIn(parsed.original.messageId)) {
    const answer = await answerDecisions(exchange, { ...parsed, decisions: [{ original: parsed.original }] }, xml);
    // The payment of a request that the ledger has forgotten may have settled.
    if (answer.status !== 404) return answer;
  }
  return answerStatusRequest(exchange, parsed, xml);
}

/** Returns the answer to a request whose handler threw, and logs an unexpected error. */
export function answerFailure(log: Logger, error: unknown): HttpResponse {
  if (error instanceof StorageError)
    return retryLater(503, 5_000, `${error.message}; send the same request again later`);
  log.error({ err: error }, "request failed");
  return problem(500, "the gateway failed; it is safe to send the same request again");
}
