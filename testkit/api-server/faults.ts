/** Faults between a client and an API server, for tests. */
import type { ServerResponse } from "node:http";
import { type Reply, statusError } from "../../devnet/api-server/responses.ts";

export type Verb = "list" | "watch" | "get" | "create" | "update" | "patch" | "delete";

/** Fault to inject. `afterLines` counts the lines of a watch; for other answers it counts as 0. */
export type Fault =
  /** The connection is reset before the request is handled. */
  | { readonly kind: "reset" }
  /** The request is carried out, then the connection is reset before the answer. */
  | { readonly kind: "lost-answer" }
  | { readonly kind: "status"; readonly status: number; readonly reason?: string; readonly retryAfterSeconds?: number }
  /** Half a line or half a body arrives, then the connection is reset. */
  | { readonly kind: "cut"; readonly afterLines: number }
  /** A line or body arrives that is not valid JSON. */
  | { readonly kind: "garbled"; readonly afterLines: number }
  /** Nothing more arrives, but the connection stays open. */
  | { readonly kind: "stall"; readonly afterLines: number }
  /** The watch ends properly. */
  | { readonly kind: "end"; readonly afterLines: number }
  /** An ERROR event with this status arrives, and the watch ends. */
  | { readonly kind: "error-event"; readonly afterLines: number; readonly status: number; readonly reason: string }
  /** The watch starts with the whole history again, and every event comes twice. */
  | { readonly kind: "repeat" }
  /** A line arrives that never ends. */
  | { readonly kind: "long-line"; readonly afterLines: number; readonly bytes: number }
  /** The answer waits until `release` is called. */
  | { readonly kind: "hold" };

const json = { "content-type": "application/json" };
const firstHalf = (text: string) => text.slice(0, text.length / 2);

export function refuse(response: ServerResponse, fault: Extract<Fault, { readonly kind: "status" }>): void {
  if (fault.retryAfterSeconds !== undefined) response.setHeader("retry-after", fault.retryAfterSeconds);
  sendReply(response, statusError(fault.status, fault.reason ?? "", `the server says ${fault.status}`));
}

export function sendReply(response: ServerResponse, { status, body }: Reply, fault?: Fault): void {
  const text = JSON.stringify(body);
  response.writeHead(status, json);
  if (fault?.kind === "lost-answer") response.destroy();
  else if (fault?.kind === "cut") response.write(firstHalf(text), () => response.destroy());
  else response.end(fault?.kind === "garbled" ? firstHalf(text) : text);
}

/** Sends a watch's events; resolves when they end. */
export async function sendLines(response: ServerResponse, lines: AsyncIterable<string>, fault?: Fault): Promise<void> {
  response.writeHead(200, json).flushHeaders();
  let linesToFault = fault && "afterLines" in fault ? fault.afterLines : Infinity;
  if (linesToFault === 0) interrupt(response, fault);
  for await (const line of lines) {
    if (linesToFault > 0) response.write(`${line}\n`);
    // The line itself is broken, so a client that skips it loses an event.
    else if (fault?.kind === "cut") response.write(firstHalf(line), () => response.destroy());
    else if (fault?.kind === "garbled") response.write(`${linesToFault === 0 ? firstHalf(line) : line}\n`);
    linesToFault--;
    if (linesToFault === 0) interrupt(response, fault);
  }
  response.end();
}

/** Applies the faults that come between two lines. */
function interrupt(response: ServerResponse, fault: Fault | undefined): void {
  if (fault?.kind === "end") response.end();
  if (fault?.kind === "long-line") response.write(" ".repeat(fault.bytes));
  if (fault?.kind === "error-event") {
    const { body } = statusError(fault.status, fault.reason, "an error in the stream");
    response.end(`${JSON.stringify({ type: "ERROR", object: body })}\n`);
  }
}
