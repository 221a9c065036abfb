/** HTTP responses: problems in JSON, status reports as XML or JSON. gRPC results are made from them too. */

import type { IncomingMessage, ServerResponse } from "node:http";
import type { Writable } from "node:stream";
import { andThen, type Work } from "../../lib/async/slices.ts";
import type { Recipient } from "../iso20022/bank-profiles.ts";
import type { Output } from "../iso20022/output.ts";
import { type MessageReject, writeMessageReject } from "../iso20022/writers/admi002-reject.ts";
import type { StatusReport } from "../iso20022/writers/pacs002-status.ts";
import { describeRecall, isRecall } from "../iso20022/writers/recall-resolution.ts";
import { encodeChunks, encodeText, stringifyChunks } from "./fair-cpu-scheduler.ts";

export interface HttpResponse {
  /** The body is an admi.002. */
  readonly isDeclined?: true;
  readonly status: number;
  /** Empty if there is no body. */
  readonly type: string;
  /** A string, or pieces of UTF-8 when it is long. */
  readonly body: string | readonly Buffer[];
  readonly headers?: Readonly<Record<string, string>>;
  /** The text of a problem. */
  readonly detail?: string;
  readonly retryAfterMs?: number;
  /** MsgId of a file that has been submitted. */
  readonly messageId?: string | undefined;
  /** Marks an idempotent replay, so that the sender knows that nothing was executed again. */
  readonly repeated?: true | undefined;
}

/**
 * Reserves capacity for that many payments in a response until it has been read; false while the institution has too
 * much unread. Call it before building the response, which takes as much memory.
 */
export type ReserveCapacity = (payments: number) => boolean;

/** The text of each problem that was sent, for the security log. */
export const problemsSent = new WeakMap<ServerResponse, string>();

/** Sends a complete response. A long one is written as the client reads it. */
export function sendResponse(response: ServerResponse, answer: HttpResponse): void {
  const { status, type, body, retryAfterMs, messageId } = answer;
  const length =
    typeof body === "string" ? Buffer.byteLength(body) : body.reduce((sum, piece) => sum + piece.length, 0);
  const headers = ["content-length", String(length), "cache-control", "no-store"];
  if (type !== "") headers.push("content-type", type);
  if (messageId !== undefined) {
    const id = encodeURIComponent(messageId);
    headers.push("location", `/messages/${id}`, "x-message-id", id);
  }
  if (answer.repeated) headers.push("x-repeated", "true");
  if (retryAfterMs !== undefined) headers.push("retry-after", String(Math.max(1, Math.ceil(retryAfterMs / 1000))));
  for (const name in answer.headers) response.setHeader(name, answer.headers[name]!);
  if (answer.detail !== undefined) problemsSent.set(response, answer.detail);
  response.writeHead(status, headers);
  if (typeof body === "string") response.end(body);
  else void writeChunks(response, body.slice(0, -1)).then(() => response.end(body.at(-1)));
}

/** Calls back once the response has been read, or the client has disconnected. */
export function onResponseClosed(response: ServerResponse, callback: () => void): void {
  if (response.destroyed) callback();
  else response.on("close", callback);
}

/** Maximum bytes that are written, and encrypted by TLS, at once. */
const WRITE_CHUNK_BYTES = 256 * 1024;

/** Writes chunks with backpressure: nothing more is built for a client that does not read. */
export async function writeChunks(response: ServerResponse, chunks: readonly Buffer[]): Promise<void> {
  let queued = 0;
  for (const piece of chunks) {
    for (let at = 0; at < piece.length && !response.destroyed; at += WRITE_CHUNK_BYTES) {
      // Node joins the writes of one tick.
      const part = piece.subarray(at, at + WRITE_CHUNK_BYTES);
      queued += part.length;
      if (response.write(part) || queued < WRITE_CHUNK_BYTES) continue;
      await awaitDrain(response);
      queued = 0;
    }
  }
  if (response.writableNeedDrain) await awaitDrain(response);
}

/** Resolves when a full stream takes writes again, or has closed. */
export function awaitDrain(response: Writable): Promise<void> {
  return new Promise((resolve) => {
    const done = (): void => {
      response.off("drain", done);
      response.off("close", done);
      resolve();
    };
    response.on("drain", done);
    response.on("close", done);
  });
}

/** Returns a problem in the form of RFC 9457. `code`: the reason that its admi.002 would have. */
export function problem(status: number, detail: string, code?: string): HttpResponse {
  return { status, type: "application/problem+json", body: `${JSON.stringify({ status, code, detail })}\n`, detail };
}

export const NOT_FOUND = problem(404, "there is nothing here");

/** Returns a temporary problem, with a `retry-after` header. */
export function retryLater(status: 429 | 503, delayMs: number, detail: string): HttpResponse {
  return { ...problem(status, detail), retryAfterMs: delayMs };
}

/** Returns the problem for a request that was turned away, with `retry-after` if that is temporary. */
export function refusalResponse({
  status,
  reason,
}: {
  readonly status: number;
  readonly reason: string;
}): HttpResponse {
  return status === 429 || status === 503 ? retryLater(status, 1000, reason) : problem(status, reason);
}

/** True if `Accept` names XML with a higher quality than JSON. Generated clients send none, or list both. */
export function wantsXml({ headers: { accept = "" } }: Pick<IncomingMessage, "headers">): boolean {
  const ranges = accept.split(",");
  const qualityOf = (type: RegExp): number => {
    const range = ranges.find((each) => type.test(each));
    return range === undefined ? 0 : Number(/;\s*q=([\d.]+)/i.exec(range)?.[1] ?? 1);
  };
  return qualityOf(/\b(?:application|text)\/xml\b/i) > qualityOf(/\bapplication\/json\b/i);
}

/** Responds to a document that was not executed: with admi.002 or, in JSON, with a problem. */
export function rejectResponse(status: number, reject: MessageReject, xml: boolean, to?: Recipient): HttpResponse {
  if (!xml) return problem(status, reject.description, reject.reason);
  return { status, type: XML_TYPE, body: writeMessageReject(reject, to), isDeclined: true };
}

export const XML_TYPE = "application/xml; charset=utf-8";

export const xmlResponse = (status: number, { xml }: Output): Work<HttpResponse> =>
  andThen(encodeText(xml), (body) => ({ status, type: XML_TYPE, body }));

export const jsonResponse = (body: object, status = 200): HttpResponse => ({
  status,
  type: "application/json",
  body: `${JSON.stringify(body)}\n`,
});

export function* jsonReport(
  status: number,
  report: StatusReport,
  more: Readonly<Record<string, unknown>> = {},
): Generator<void, HttpResponse> {
  const { original, reasons, transactions, time } = report;
  const body = {
    messageId: original.messageId,
    type: report.version?.startsWith("pacs.008") ? undefined : report.version?.slice(0, 8),
    status: report.status,
    time: new Date(time).toISOString(),
    reasons,
    note: report.note,
    payments: transactions,
    ...(isRecall(report) && describeRecall(report)),
    ...more,
  };
  // The report on one payment is short.
  if (transactions.length <= 1) return jsonResponse(body, status);
  return {
    status,
    type: "application/json",
    body: [...(yield* encodeChunks(stringifyChunks(body))), Buffer.from("\n")],
  };
}
