/** HTTP answers: problems in JSON, status reports as XML or JSON. */
import type { IncomingMessage, ServerResponse } from "node:http";
import { type MessageReject, writeMessageReject } from "../iso20022/admi002.ts";
import { type StatusReport, writeStatusReport } from "../iso20022/pacs002.ts";
import { encode, inTurns, jsonOf } from "./scheduler.ts";

export interface Answer {
  readonly status: number;
  readonly type: string;
  /** A string, or pieces of UTF-8 when it is long. */
  readonly body: string | readonly Buffer[];
  readonly headers?: Readonly<Record<string, string>>;
}

/**
 * Takes room for that many payments in an answer, until it has been read; false while the institution has too much
 * unread. It is asked before the answer is made, since making one takes as much memory.
 */
export type TakeRoom = (payments: number) => boolean;

/** Sends a whole answer; resolves when a slow reader has most of it. */
export async function send(response: ServerResponse, { status, type, body, headers }: Answer): Promise<void> {
  const pieces = typeof body === "string" ? [Buffer.from(body)] : body;
  const length = String(pieces.reduce((sum, piece) => sum + piece.length, 0));
  response.writeHead(status, {
    "content-type": type,
    "content-length": length,
    "cache-control": "no-store",
    ...headers,
  });
  await write(response, pieces.slice(0, -1));
  response.end(pieces.at(-1));
}

/** Calls back once the answer has been read, or its reader is gone. */
export function whenRead(response: ServerResponse, call: () => void): void {
  if (response.destroyed) call();
  else response.once("close", call);
}

/** Most bytes that are written, and encrypted by TLS, at once. */
const WRITTEN_AT_ONCE = 64 * 1024;

/** Writes pieces, waiting for slow readers: unread entries stay on disk, not in memory. */
export async function write(response: ServerResponse, pieces: readonly Buffer[]): Promise<void> {
  for (const piece of pieces) {
    for (let at = 0; at < piece.length && !response.destroyed; at += WRITTEN_AT_ONCE)
      if (!response.write(piece.subarray(at, at + WRITTEN_AT_ONCE))) await drained(response);
  }
}

function drained(response: ServerResponse): Promise<void> {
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
export function problem(status: number, detail: string): Answer {
  return { status, type: "application/problem+json", body: `${JSON.stringify({ status, detail })}\n` };
}

/** Returns a temporary problem, with a `retry-after` header. */
export function retryLater(status: 429 | 503, milliseconds: number, detail: string): Answer {
  return {
    ...problem(status, detail),
    headers: { "retry-after": String(Math.max(1, Math.ceil(milliseconds / 1000))) },
  };
}

/** True when the client asks for XML by name. */
export function wantsXml({ headers }: IncomingMessage): boolean {
  return /\b(?:application|text)\/xml\b/.test(headers.accept ?? "");
}

/** True when the client asks for JSON and nothing else. */
export function wantsJson(request: IncomingMessage): boolean {
  return /\bapplication\/json\b/.test(request.headers.accept ?? "") && !wantsXml(request);
}

/** Answers a file that is no payment order: with admi.002, or with a problem when the client wants only JSON. */
export function rejectAnswer(status: number, reject: MessageReject, request: IncomingMessage): Answer {
  if (wantsJson(request)) return problem(status, reject.description);
  return { status, type: "application/xml; charset=utf-8", body: writeMessageReject(reject) };
}

/** Answers a file with a report: XML, unless the client wants only JSON. */
export function reportAnswer(status: number, report: StatusReport, request: IncomingMessage): Promise<Answer> {
  return wantsJson(request) ? jsonReport(status, report) : xmlReport(status, report);
}

export async function xmlReport(status: number, report: StatusReport): Promise<Answer> {
  const body = await inTurns(encode(writeStatusReport(report)));
  return { status, type: "application/xml; charset=utf-8", body };
}

export async function jsonReport(
  status: number,
  report: StatusReport,
  more: Readonly<Record<string, unknown>> = {},
): Promise<Answer> {
  const { original, reasons, transactions, time } = report;
  const body = {
    messageId: original.messageId,
    status: report.status,
    time: new Date(time).toISOString(),
    reasons,
    payments: transactions,
    ...more,
  };
  const json = await inTurns(encode(jsonOf(body)));
  return { status, type: "application/json", body: [...json, Buffer.from("\n")] };
}
