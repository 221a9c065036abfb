/** Serves `/healthz`, `/readyz`, `/metrics` and `/final-block` over plain HTTP/1.1. None of them is secret. */
import { createServer, type IncomingMessage, type ServerResponse } from "node:http";
import type { AddressInfo } from "node:net";
import { monitorEventLoopDelay } from "node:perf_hooks";
import { inOrder } from "../../lib/net/pipelining.ts";
import { affordable, rationed } from "../../lib/net/scrapes.ts";
import { boundProbes } from "../../lib/net/server-connections.ts";
import { finalityDocument } from "../../protocol/ledger/proof-finality.ts";
import { type Host, withoutChain } from "./host.ts";
import type { Metrics } from "./metrics.ts";
import { createLine } from "./places.ts";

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

/** Pause of the event loop after which the process counts as stuck, ms. */
const stuckMs = 5_000;

/** Starts listening. Rejects with the system's error if that fails. */
export async function startHealthServer(options: HealthOptions): Promise<HealthServer> {
  // The monitor wakes the process at this interval.
  const loop = monitorEventLoopDelay({ resolution: stuckMs / 10 });
  loop.enable();
  // Events name a region only when its mode changes, so after a restart none tells of one that is still degraded.
  options.metrics.beforeScrape(() => {
    for (const region of options.process.services()?.status().degradedRegions ?? [])
      options.metrics.set("coverage_degraded", { region }, 1);
  });

  const scrape = affordable(options.metrics.scrape);
  const finalBlock = rationed(async (height: number) => {
    const proof = await options.process.services()?.finality(height);
    return proof && JSON.stringify(finalityDocument(proof));
  });
  // One question of each address is answered at a time, so that who asks all the time leaves a place for another.
  const line = createLine<string>(2, 1);
  const answers: Answers = {
    "/healthz": () => {
      const longest = Math.round(loop.max / 1e6);
      loop.reset();
      return longest < stuckMs
        ? { status: 200, text: "alive\n" }
        : { status: 503, text: `the event loop stood still for ${longest} ms\n` };
    },
    "/readyz": () => {
      const reason = notReady(options.process);
      return reason === "" ? { status: 200, text: "ready\n" } : { status: 503, text: `${reason}\n` };
    },
    "/metrics": async () => {
      const { contentType, text } = await scrape();
      return { status: 200, text, contentType };
    },
    "/final-block": async (query, response) => {
      const height = query.get("height") ?? "0";
      if (!/^\d{1,15}$/.test(height)) return { status: 400, text: "height is a whole number\n" };
      const leave = await line.enter(response.socket?.remoteAddress ?? "", response);
      const text = await finalBlock(Number(height)).finally(leave);
      return text === undefined
        ? { status: 404, text: "no such final block is here\n" }
        : { status: 200, text, contentType: "application/json" };
    },
  };

  const server = createServer(
    { headersTimeout: 5_000, requestTimeout: 10_000, keepAliveTimeout: 30_000, maxHeaderSize: 8_192 },
    inOrder((request, response) => {
      respond(request, response, answers).catch(() => response.destroy());
    }),
  );
  boundProbes(server);
  await new Promise<void>((resolve, reject) => {
    server.once("error", reject);
    server.listen(options.port, options.host, () => {
      server.off("error", reject);
      resolve();
    });
  });
  return {
    port: (server.address() as AddressInfo).port,
    close: () =>
      new Promise((resolve) => {
        loop.disable();
        server.close(() => resolve());
        server.closeAllConnections();
      }),
  };
}

/** Returns why the process is not ready; "" if it is. */
function notReady(host: Host): string {
  return host.services()?.status().notReady ?? withoutChain(host).notReady;
}

interface Answer {
  readonly status: number;
  readonly text: string;
  readonly contentType?: string;
}

type Answers = Readonly<Record<string, (query: URLSearchParams, response: ServerResponse) => Answer | Promise<Answer>>>;

async function respond(request: IncomingMessage, response: ServerResponse, answers: Answers): Promise<void> {
  const [path = "", query] = (request.url ?? "").split("?", 2);
  const answer = Object.hasOwn(answers, path) ? answers[path] : undefined;
  if (!answer) return void response.writeHead(404).end();
  if (request.method !== "GET" && request.method !== "HEAD")
    return void response.writeHead(405, { allow: "GET, HEAD" }).end();
  const given = await answer(new URLSearchParams(query), response);
  const { status, text, contentType = "text/plain; charset=utf-8" } = given;
  response
    .writeHead(status, { "content-type": contentType, "cache-control": "no-store" })
    .end(request.method === "HEAD" ? undefined : text);
}
