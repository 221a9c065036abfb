/** Serves `/healthz`, `/readyz`, `/metrics` and `/final-block` over plain HTTP/1.1. None of them is secret. */

import { once } from "node:events";
import { createServer, type IncomingMessage, type ServerResponse } from "node:http";
import type { AddressInfo } from "node:net";
import { limitProbeConnections } from "../../lib/net/connection-limits.ts";
import { cacheScrape, throttleByTime } from "../../lib/net/endpoint-cpu-throttle.ts";
import { limitPipelining } from "../../lib/net/http-pipelining-limit.ts";
import { listenHost } from "../../lib/net/listen-host.ts";
import { finalityDocument } from "../../protocol/ledger/proofs/finality-proof.ts";
import { createFairSemaphore } from "./concurrency-limit.ts";
import { type Host, statusWithoutChain } from "./host-process-interface.ts";
import type { Metrics } from "./metrics.ts";
import { publishReputation } from "./reputation-metrics.ts";

export interface HealthServer {
  readonly port: number;
  readonly close: () => Promise<void>;
}

export interface HealthOptions {
  readonly host: string;
  /** 0 takes a free one. */
  readonly port: number;
  readonly metrics: Metrics;
  readonly process: Host;
}

/** Starts listening. Rejects with the system's error if that fails. */
export async function startHealthServer(options: HealthOptions): Promise<HealthServer> {
  publishStatusMetrics(options);

  const scrape = cacheScrape(options.metrics.scrape);
  const finalBlock = throttleByTime(async (height: number) => {
    const proof = await options.process.services()?.finality(height);
    return proof && JSON.stringify(finalityDocument(proof));
  });
  // One request per address at a time, so that a flooding client leaves a slot for another.
  const semaphore = createFairSemaphore<string>(2, 1);
  const routes: Routes = {
    // A stuck process does not respond. A restart would not help one that is merely slow.
    "/healthz": () => ({ status: 200, text: "alive\n" }),
    "/readyz": () => {
      const reason = notReady(options.process);
      if (reason !== "") return { status: 503, text: `${reason}\n` };
      // A zone's outage fails no probe: Kubernetes would remove the pods that settle everybody else's payments.
      const outages =
        options.process
          .services()
          ?.status()
          .zones.flatMap(({ outage }) => outage || []) ?? [];
      return { status: 200, text: `${["ready", ...outages].join("\n")}\n` };
    },
    "/metrics": async () => {
      const { contentType, text } = await scrape();
      return { status: 200, text, contentType };
    },
    "/final-block": async (query, response) => {
      const height = query.get("height") ?? "0";
      if (!/^\d{1,15}$/.test(height)) return { status: 400, text: "height is a whole number\n" };
      const release = await semaphore.acquire(response.socket?.remoteAddress ?? "", response);
      const text = await finalBlock(Number(height)).finally(release);
      return text === undefined
        ? { status: 404, text: "no such final block is here\n" }
        : { status: 200, text, contentType: "application/json" };
    },
  };

  const server = createServer(
    { headersTimeout: 5_000, requestTimeout: 10_000, keepAliveTimeout: 30_000, maxHeaderSize: 8_192 },
    limitPipelining((request, response) => {
      respond(request, response, routes).catch(() => response.destroy());
    }),
  );
  limitProbeConnections(server);
  await once(server.listen(options.port, listenHost(options.host)), "listening");
  return {
    port: (server.address() as AddressInfo).port,
    close: () =>
      new Promise((resolve) => {
        server.close(() => resolve());
        server.closeAllConnections();
      }),
  };
}

function publishStatusMetrics({ metrics, process }: HealthOptions): void {
  publishReputation(metrics, () => process.services()?.status());
  /** Zones with a series. One that loses its last member must not stay at 1. */
  const published = new Set<string>();
  metrics.beforeScrape(() => {
    const { degradedRegions = [], zones = [] } = process.services()?.status() ?? {};
    // Events name a region only when its mode changes, so after a restart none reports one that is still degraded.
    for (const region of degradedRegions) metrics.set("coverage_degraded", { region }, 1);
    for (const { name } of zones) published.add(name);
    for (const zone of published)
      metrics.set("residency_zone_unavailable", { zone }, zones.find(({ name }) => name === zone)?.outage ? 1 : 0);
  });
}

/** Returns why the process is not ready; "" if it is. */
function notReady(host: Host): string {
  return host.services()?.status().notReady ?? statusWithoutChain(host).notReady;
}

interface RouteResponse {
  readonly status: number;
  readonly text: string;
  readonly contentType?: string;
}

type Routes = Readonly<
  Record<string, (query: URLSearchParams, response: ServerResponse) => RouteResponse | Promise<RouteResponse>>
>;

async function respond(request: IncomingMessage, response: ServerResponse, routes: Routes): Promise<void> {
  const [path = "", query] = (request.url ?? "").split("?", 2);
  const route = Object.hasOwn(routes, path) ? routes[path] : undefined;
  if (!route) return void response.writeHead(404).end();
  if (request.method !== "GET" && request.method !== "HEAD")
    return void response.writeHead(405, { allow: "GET, HEAD" }).end();
  const result = await route(new URLSearchParams(query), response);
  const { status, text, contentType = "text/plain; charset=utf-8" } = result;
  response
    .writeHead(status, { "content-type": contentType, "cache-control": "no-store" })
    .end(request.method === "HEAD" ? undefined : text);
}
