/**
 * Serves a page on the loopback address, for the console and for a bank's desk. Every user of the machine can connect
 * there, so all but the page's static files need the token. It travels in the query, because a browser would send a
 * cookie to every other port of 127.0.0.1 too.
 */

import { hash, randomBytes, timingSafeEqual } from "node:crypto";
import { once } from "node:events";
import { createServer, type IncomingMessage, type ServerResponse } from "node:http";
import { checkHostAndOrigin } from "../../lib/net/host-origin-check.ts";
import { type Asset, buildAssets, type PageName } from "./assets.ts";

export interface PageServer {
  /** The page's address with its token. Show it to the user, and write it nowhere else. */
  readonly url: string;
  readonly close: () => Promise<void>;
}

export interface Page {
  readonly name: PageName;
  /** Returns whether a path takes POST. All others take only GET and HEAD. */
  readonly takesPost: (pathname: string) => boolean;
  /** Answers a request that has the token, and is for none of the page's files. */
  readonly serve: (request: IncomingMessage, url: URL, response: ServerResponse) => Promise<void> | void;
  /** What the page is told if `serve` rejects. */
  readonly failure: string;
}

export const pageHeaders = {
  "content-security-policy":
    "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; connect-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'",
  "x-content-type-options": "nosniff",
  "referrer-policy": "no-referrer",
  "cross-origin-opener-policy": "same-origin",
  "cross-origin-resource-policy": "same-origin",
  "cache-control": "no-store",
};

export const newPageToken = () => randomBytes(24).toString("base64url");

export const pageUrl = (port: number, token: string) => `http://127.0.0.1:${port}/?token=${token}`;

/** Digests have one length, so the comparison takes the same time for every guess. */
const hasToken = ({ searchParams }: URL, token: string) =>
  timingSafeEqual(hash("sha256", searchParams.get("token") ?? "", "buffer"), hash("sha256", token, "buffer"));

/** Listens on 127.0.0.1; rejects with the system's error when it cannot. */
export async function servePage(page: Page, port: number, token = newPageToken()): Promise<PageServer> {
  let assets: ReadonlyMap<string, Asset> | undefined;
  const server = createServer({ requestTimeout: 10_000, maxHeaderSize: 16_384 }, (request, response) => {
    handleRequest(request, response).catch(() => {
      if (response.headersSent) response.destroy();
      else sendJson(response, 502, { reason: page.failure });
    });
  });

  async function handleRequest(request: IncomingMessage, response: ServerResponse) {
    const refusal = checkHostAndOrigin(request) ?? checkFetchSite(request);
    if (refusal) return sendResponse(response, 403, "text/plain", `${refusal}\n`);
    const url = URL.parse(request.url ?? "/", "http://localhost");
    if (!url) return sendResponse(response, 400, "text/plain", "The path is not valid.\n");
    const { pathname } = url;
    const isPost = request.method === "POST" && page.takesPost(pathname);
    if (!isPost && request.method !== "GET" && request.method !== "HEAD")
      return sendResponse(response, 405, "text/plain", "Only GET and HEAD.\n");
    assets ??= buildAssets(page.name);
    const isLocked = !hasToken(url, token);
    const asset = assets.get(pathname === "/" && isLocked ? "/locked.html" : pathname);
    if (asset) return sendResponse(response, pathname === "/" && isLocked ? 401 : 200, asset.type, asset.content);
    if (isLocked)
      return sendJson(response, 401, { reason: "The token is missing or wrong. Open the address in your terminal." });
    return page.serve(request, url, response);
  }

  await once(server.listen({ port, host: "127.0.0.1", exclusive: true }), "listening");
  const address = server.address();
  const bound = address !== null && typeof address === "object" ? address.port : port;

  return {
    url: pageUrl(bound, token),
    close: async () => {
      const closed = Promise.withResolvers<void>();
      server.close(() => closed.resolve());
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

export function sendJson(response: ServerResponse, status: number, value: unknown): void {
  sendResponse(response, status, "application/json", JSON.stringify(value));
}

export function sendResponse(
  response: ServerResponse,
  status: number,
  type: string,
  content: string | Uint8Array,
): void {
  response.writeHead(status, { ...pageHeaders, "content-type": type });
  response.end(content);
}
