/** HTTP responses: problems in JSON, status reports as XML or JSON. */
import type { IncomingMessage, ServerResponse } from "node:http";
import { type MessageReject, writeMessageReject } from "../iso20022/admi002-reject-writer.ts";
import { type StatusReport, writeStatusReport } from "../iso20022/pacs002-status-writer.ts";
import { encodeChunks, runCooperatively, stringifyChunks } from "./fair-cpu-scheduler.ts";

export interface HttpResponse {
  readonly status: number;
  readonly type: string;
  /** A string, or pieces of UTF-8 when it is long. */
  readonly body: string | readonly Buffer[];
  readonly headers?: Readonly<Record<string, string>>;
  /** The text of a problem. */
  readonly detail?: string;
}

/**
 * Reserves capacity for that many payments in a response until it has been read; false while the institution has too
 * much unread. Call it before building the response, which takes as much memory.
 */
export type ReserveCapacity = (payments: number) => boolean;

/** Sends a complete response; resolves when a slow reader has received most of it. */
export async function sendResponse(
  response: ServerResponse,
  { status, type, body, headers }: HttpResponse,
): Promise<void> {
  const pieces = typeof body === "string" ? [Buffer.from(body)] : body;
  const length = String(pieces.reduce((sum, piece) => sum + piece.length, 0));
  response.writeHead(status, {
    "content-type": type,
    "content-length": length,
    "cache-control": "no-store",
    ...headers,
  });
  await writeChunks(response, pieces.slice(0, -1));
  response.end(pieces.at(-1));
}

/** Calls back once the response has been read, or the client has disconnected. */
export function onResponseClosed(response: ServerResponse, callback: () => void): void {
  if (response.destroyed) callback();
  else response.once("close", callback);
}

/** Maximum bytes that are written, and encrypted by TLS, at once. */
const WRITE_CHUNK_BYTES = 64 * 1024;

/** Writes chunks with backpressure: nothing more is built for a client that does not read. */
export async function writeChunks(response: ServerResponse, chunks: readonly Buffer[]): Promise<void> {
  for (const piece of chunks) {
    for (let at = 0; at < piece.length && !response.destroyed; at += WRITE_CHUNK_BYTES)
      if (!response.write(piece.subarray(at, at + WRITE_CHUNK_BYTES))) await awaitDrain(response);
  }
}

function awaitDrain(response: ServerResponse): Promise<void> {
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

/** Returns a problem in the form of RFC 9457. */
export function problem(status: number, detail: string): HttpResponse {
  return { status, type: "application/problem+json", body: `${JSON.stringify({ status, detail })}\n`, detail };
}

export const NOT_FOUND = problem(404, "there is nothing here");

/** Returns a temporary problem, with a `retry-after` header. */
export function retryLater(status: 429 | 503, delayMs: number, detail: string): HttpResponse {
  return { ...problem(status, detail), headers: { "retry-after": String(Math.max(1, Math.ceil(delayMs / 1000))) } };
}

/** True when the client asks for XML by name. */
export function wantsXml({ headers }: IncomingMessage): boolean {
  return /\b(?:application|text)\/xml\b/.test(headers.accept ?? "");
}

/** True when the client asks for JSON and nothing else. */
export function wantsJson(request: IncomingMessage): boolean {
  return /\bapplication\/json\b/.test(request.headers.accept ?? "") && !wantsXml(request);
}

/** Responds to a file that is not a payment order: with admi.002, or with a problem if the client wants only JSON. */
export function rejectResponse(status: number, reject: MessageReject, request: IncomingMessage): HttpResponse {
  if (wantsJson(request)) return problem(status, reject.description);
  return { status, type: "application/xml; charset=utf-8", body: writeMessageReject(reject) };
}

/** Answers a file with a report: XML, unless the client wants only JSON. */
export function reportResponse(status: number, report: StatusReport, request: IncomingMessage): Promise<HttpResponse> {
  return wantsJson(request) ? jsonReport(status, report) : xmlReport(status, report);
}

export async function xmlReport(status: number, report: StatusReport): Promise<HttpResponse> {
  const body = await runCooperatively(encodeChunks(writeStatusReport(report)));
  return { status, type: "application/xml; charset=utf-8", body };
}

export async function jsonReport(
  status: number,
  report: StatusReport,
  more: Readonly<Record<string, unknown>> = {},
): Promise<HttpResponse> {
  const { original, reasons, transactions, time } = report;
  const body = {
    messageId: original.messageId,
    status: report.status,
    time: new Date(time).toISOString(),
    reasons,
    note: report.note,
    payments: transactions,
    ...more,
  };
  const json = await runCooperatively(encodeChunks(stringifyChunks(body)));
  return { status, type: "application/json", body: [...json, Buffer.from("\n")] };
}
