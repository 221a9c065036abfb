/** The console's routes: its events, proofs and desks. */

import type { IncomingMessage, ServerResponse } from "node:http";
import type { ConsoleDesks, ConsoleEvent, ConsoleSource } from "./data-source.ts";
import { type PageServer, pageHeaders, sendJson, sendResponse, servePage } from "./page-server.ts";

/** Maximum concurrent event streams; further requests get 503. */
const maxEventStreams = 32;
/** A client with more unsent bytes is disconnected; it reconnects and gets a new snapshot. */
const maxBacklogBytes = 4 * 1024 * 1024;
const uetrPattern = /^(?:[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}|[0-9a-f]{32})$/;

const decisionPath = /^\/desks\/(\w{11})\/([0-9a-f]{32})\/(release|reject)$/;

/** Listens on 127.0.0.1; rejects with the system's error when it cannot. Without `desks` no route changes anything. */
export function startConsole(
  source: ConsoleSource,
  port: number,
  desks?: ConsoleDesks,
  token?: string,
): Promise<PageServer> {
  const streams = new Set<ServerResponse>();

  async function serve(request: IncomingMessage, url: URL, response: ServerResponse) {
    const { pathname } = url;
    const [, bic = "", id = "", action = ""] = decisionPath.exec(pathname) ?? [];
    if (desks && request.method === "POST") return sendJson(response, 200, await desks.decide(bic, id, action));
    if (pathname === "/events") return subscribe(request, response);
    if (pathname === "/desks") return sendJson(response, 200, (await desks?.list()) ?? []);
    return serveProof(source, url, response);
  }

  const subscribe = (request: IncomingMessage, response: ServerResponse) => {
    if (streams.size >= maxEventStreams) return sendResponse(response, 503, "text/plain", "Too many pages are open.\n");
    response.writeHead(200, { ...pageHeaders, "content-type": "text/event-stream; charset=utf-8" });
    streams.add(response);
    const send = (event: ConsoleEvent) => {
      if (response.writableLength > maxBacklogBytes) response.destroy();
      else response.write(`data: ${JSON.stringify(event)}\n\n`);
    };
    response.write("retry: 1000\n\n");
    send({ kind: "snapshot", snapshot: source.snapshot() });
    const stop = source.watch(send);
    request.once("close", () => {
      stop();
      streams.delete(response);
    });
  };

  const takesPost = (pathname: string) => desks !== undefined && decisionPath.test(pathname);
  return servePage({ name: "console", takesPost, serve, failure: "No validator answered. Try again." }, port, token);
}

async function serveProof(source: ConsoleSource, { pathname, searchParams }: URL, response: ServerResponse) {
  const uetr = (searchParams.get("uetr") ?? "").trim().toLowerCase();
  const type = searchParams.get("type") || undefined;
  if (pathname !== "/proof" && pathname !== "/proof.bin")
    return sendResponse(response, 404, "text/plain", "Not found.\n");
  if (!uetrPattern.test(uetr))
    return sendJson(response, 400, {
      reason: "A UETR has 36 characters, such as 8a562c67-ca16-48ba-b074-65581be6f001.",
    });
  // A missing proof is answered with 200 too, since the request was valid.
  if (pathname === "/proof") return sendJson(response, 200, await source.proof(uetr, type));
  const bytes = await source.proofBytes(uetr, type);
  if (bytes === undefined) return sendResponse(response, 404, "text/plain", "No proof.\n");
  response.setHeader("content-disposition", `attachment; filename="${uetr}.proof"`);
  return sendResponse(response, 200, "application/octet-stream", bytes);
}
