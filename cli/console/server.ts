/**
 * Serves the page on the loopback address: its files, events, proofs and desks. Every user of the machine can connect
 * there, so all but the page's static files need the token. It travels in the query, because a browser would send a
 * cookie to every other port of 127.0.0.1 too.
 */

import { hash, randomBytes, timingSafeEqual } from "node:crypto";
import { once } from "node:events";
import { createServer, type IncomingMessage, type ServerResponse } from "node:http";
import { checkHostAndOrigin } from "../../lib/net/host-origin-check.ts";
import { type Asset, buildAssets } from "./assets.ts";
import type { ConsoleDesks, ConsoleEvent, ConsoleSource } from "./data-source.ts";

export interface ConsoleServer {
  /** The page's address with its token. Show it to the user, and write it nowhere else. */
  readonly url: string;
  readonly close: () => Promise<void>;
}

/** Maximum concurrent event streams; further requests get 503. */
const maxEventStreams = 32;
/** A client with more unsent bytes is disconnected; it reconnects and gets a new snapshot. */
const maxBacklogBytes = 4 * 1024 * 1024;
const uetrPattern = /^(?:[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}|[0-9a-f]{32})$/;

const decisionPath = /^\/desks\/(\w{11})\/([0-9a-f]{32})\/(release|reject)$/;

const headers = {
  "content-security-policy":
    "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; connect-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'",
  "x-content-type-options": "nosniff",
  "referrer-policy": "no-referrer",
  "cross-origin-opener-policy": "same-origin",
  "cross-origin-resource-policy": "same-origin",
  "cache-control": "no-store",
};

export const newConsoleToken = () => randomBytes(24).toString("base64url");

export const consoleUrl = (port: number, token: string) => `http://127.0.0.1:${port}/?token=${token}`;

/** Digests have one length, so the comparison takes the same time for every guess. */
const hasToken = ({ searchParams }: URL, token: string) =>
  timingSafeEqual(hash("sha256", searchParams.get("token") ?? "", "buffer"), hash("sha256", token, "buffer"));

/** Listens on 127.0.0.1; rejects with the system's error when it cannot. Without `desks` no route changes anything. */
export async function startConsole(
  source: ConsoleSource,
  port: number,
  desks?: ConsoleDesks,
  token = newConsoleToken(),
): Promise<ConsoleServer> {
  let assets: ReadonlyMap<string, Asset> | undefined;
  const streams = new Set<ServerResponse>();
  const server = createServer({ requestTimeout: 10_000, maxHeaderSize: 16_384 }, (request, response) => {
    handleRequest(request, response).catch(() => {
      if (response.headersSent) response.destroy();
      else sendJson(response, 502, { reason: "No validator answered. Try again." });
    });
  });

  const handleRequest = async (request: IncomingMessage, response: ServerResponse) => {
    const refusal = checkHostAndOrigin(request) ?? checkFetchSite(request);
    if (refusal) return sendResponse(response, 403, "text/plain", `${refusal}\n`);
    const url = URL.parse(request.url ?? "/", "http://localhost");
    if (!url) return sendResponse(response, 400, "text/plain", "The path is not valid.\n");
    const { pathname } = url;
    const [, bic, id = "", action = ""] = decisionPath.exec(pathname) ?? [];
    const isDecision = desks && bic && request.method === "POST";
    if (!isDecision && request.method !== "GET" && request.method !== "HEAD")
      return sendResponse(response, 405, "text/plain", "Only GET and HEAD.\n");
    assets ??= buildAssets();
    const isLocked = !hasToken(url, token);
    const asset = assets.get(pathname === "/" && isLocked ? "/locked.html" : pathname);
    if (asset) return sendResponse(response, pathname === "/" && isLocked ? 401 : 200, asset.type, asset.content);
    if (isLocked)
      return sendJson(response, 401, { reason: "The token is missing or wrong. Open the address in your terminal." });
    if (isDecision) return sendJson(response, 200, await desks.decide(bic, id, action));
    if (pathname === "/events") return subscribe(request, response);
    if (pathname === "/desks") return sendJson(response, 200, (await desks?.list()) ?? []);
    return serveProof(source, url, response);
  };

  const subscribe = (request: IncomingMessage, response: ServerResponse) => {
    if (streams.size >= maxEventStreams) return sendResponse(response, 503, "text/plain", "Too many pages are open.\n");
    response.writeHead(200, { ...headers, "content-type": "text/event-stream; charset=utf-8" });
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

  await once(server.listen({ port, host: "127.0.0.1", exclusive: true }), "listening");
  const address = server.address();
  const bound = address !== null && typeof address === "object" ? address.port : port;

  return {
    url: consoleUrl(bound, token),
    close: async () => {
      const closed = Promise.withResolvers<void>();
      server.close(() => closed.resolve());
      for (const response of streams) response.destroy();
      server.closeAllConnections();
      await closed.promise;
    },
  };
}

/** A GET of another site's image or frame has no `Origin`. Such a site may only link to the page. */
function checkFetchSite({ headers, url }: IncomingMessage): string | undefined {
  const site = headers["sec-fetch-site"] ?? "none";
  const isLink = url?.split("?")[0] === "/" && headers["sec-fetch-dest"] === "document";
  return site === "none" || site === "same-origin" || isLink ? undefined : "cross-site requests are not allowed";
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

function sendJson(response: ServerResponse, status: number, value: unknown): void {
  sendResponse(response, status, "application/json", JSON.stringify(value));
}

function sendResponse(response: ServerResponse, status: number, type: string, content: string | Uint8Array): void {
  response.writeHead(status, { ...headers, "content-type": type });
  response.end(content);
}
