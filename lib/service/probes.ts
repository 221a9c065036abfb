/** Serves `/healthz`, `/readyz` and `/metrics` over plain HTTP/1.1. Anyone may call them, so their cost is bounded. */
import { createServer, type IncomingMessage, type ServerResponse } from "node:http";
import { limitProbeConnections } from "../net/connection-limits.ts";
import { cacheScrape } from "../net/endpoint-cpu-throttle.ts";
import { limitPipelining } from "../net/http-pipelining-limit.ts";
import { type Address, listen } from "../net/listen-host.ts";
import type { Scrape } from "./metrics.ts";

interface Answer {
  readonly status: number;
  /** Content type. */
  readonly type: string;
  readonly body: string;
}

type Routes = Readonly<Record<string, (query: URLSearchParams, response: ServerResponse) => Answer | Promise<Answer>>>;

/** What a program says about itself. A check returns "" when all is well, and otherwise what is wrong. */
export interface Probes {
  readonly scrape: Scrape;
  /** Fails only for faults that a restart would mend. Absent: a process that answers is alive. */
  readonly alive?: () => string;
  /** Absent: a process that answers is ready. */
  readonly ready?: () => string;
  /** Faults that `/readyz` lists without failing, because the rest of the service works. */
  readonly warnings?: () => readonly string[];
  /** The program's own public paths. */
  readonly routes?: Routes;
}

export const textAnswer = (status: number, ...lines: readonly string[]): Answer => ({
  status,
  type: "text/plain; charset=utf-8",
  body: `${lines.join("\n")}\n`,
});

/** Returns the answers about health and readiness by path, for a server that has other paths too. */
export function healthRoutes({ alive, ready, warnings }: Omit<Probes, "scrape">) {
  return {
    "/healthz": () => {
      const fault = alive?.();
      return textAnswer(fault ? 503 : 200, fault || "ok");
    },
    "/readyz": () => {
      const fault = ready?.();
      return textAnswer(fault ? 503 : 200, fault || "ready", ...(warnings?.() ?? []));
    },
  } satisfies Routes;
}

/** Starts listening. Rejects with the system's error if that fails. */
export async function serveProbes(address: Address, probes: Probes) {
  const cachedScrape = cacheScrape(probes.scrape);
  const routes = {
    ...probes.routes,
    ...healthRoutes(probes),
    "/metrics": async () => {
      const { contentType, text } = await cachedScrape();
      return { status: 200, type: contentType, body: text };
    },
  };
  const server = createServer(
    { headersTimeout: 5_000, requestTimeout: 10_000, keepAliveTimeout: 30_000, maxHeaderSize: 8_192 },
    limitPipelining(async (request, response) => {
      const { status, type, body } = await answer(routes, request, response).catch(() => textAnswer(500, "failed"));
      response.writeHead(status, { "content-type": type, "cache-control": "no-store", allow: "GET, HEAD" }).end(body);
    }),
  );
  limitProbeConnections(server);
  return {
    port: await listen(server, address),
    close: () =>
      new Promise<void>((resolve) => {
        server.close(() => resolve());
        server.closeAllConnections();
      }),
  };
}

async function answer(
  routes: Routes,
  { url = "", method }: IncomingMessage,
  response: ServerResponse,
): Promise<Answer> {
  const [path = "", query] = url.split("?", 2);
  const route = Object.hasOwn(routes, path) ? routes[path] : undefined;
  if (!route) return textAnswer(404, `try ${Object.keys(routes).join(", ")}`);
  if (method !== "GET" && method !== "HEAD") return textAnswer(405, "only GET and HEAD");
  return route(new URLSearchParams(query), response);
}
