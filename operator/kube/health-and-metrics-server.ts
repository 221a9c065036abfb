/** HTTP server for `/healthz`, `/readyz` and `/metrics`, which the kubelet and Prometheus read. */

import { once } from "node:events";
import { createServer, type RequestListener, type ServerResponse } from "node:http";
import type { AddressInfo } from "node:net";
import { limitProbeConnections } from "../../lib/net/connection-limits.ts";
import { cacheScrape } from "../../lib/net/endpoint-cpu-throttle.ts";
import { limitPipelining } from "../../lib/net/http-pipelining-limit.ts";
import { listenHost } from "../../lib/net/listen-host.ts";
import type { Metrics } from "./metrics.ts";

/** Returns "" when all is well, else a sentence that says what is wrong. */
export type Check = () => string;

export interface ProbesOptions {
  /** Port to listen on; 0 lets the system choose one. */
  readonly port: number;
  readonly host: string;
  readonly metrics: Metrics;
  /** Check of `/healthz`. It fails only for faults that a restart would fix. */
  readonly alive: Check;
  /** Check of `/readyz`: whether the stores are filled. A follower is ready too, since it can take over at any time. */
  readonly ready: Check;
}

export interface Probes {
  readonly port: number;
  readonly close: () => Promise<void>;
}

/** Starts the server; rejects when the port is taken. */
export async function startProbes({ port, host, metrics, alive, ready }: ProbesOptions): Promise<Probes> {
  const scrape = cacheScrape(metrics.scrape);
  const handle: RequestListener = (request, response) => {
    const path = (request.url ?? "").split("?")[0];
    if (request.method !== "GET" && request.method !== "HEAD") return sendText(response, 405, "only GET\n");
    switch (path) {
      case "/healthz":
        return sendCheckResult(response, alive());
      case "/readyz":
        return sendCheckResult(response, ready());
      case "/metrics":
        return void scrape().then(
          ({ contentType, text }) => sendText(response, 200, text, contentType),
          () => sendText(response, 500, "the metrics cannot be read\n"),
        );
      default:
        return sendText(response, 404, "/healthz, /readyz or /metrics\n");
    }
  };
  const server = createServer({ requestTimeout: 10_000, headersTimeout: 5_000 }, limitPipelining(handle));
  limitProbeConnections(server);
  await once(server.listen(port, listenHost(host)), "listening");
  return {
    port: (server.address() as AddressInfo).port,
    close() {
      const closed = Promise.withResolvers<void>();
      server.close(() => closed.resolve());
      server.closeAllConnections();
      return closed.promise;
    },
  };
}

function sendCheckResult(response: ServerResponse, fault: string): void {
  sendText(response, fault === "" ? 200 : 503, fault === "" ? "ok\n" : `${fault}\n`);
}

function sendText(response: ServerResponse, status: number, text: string, type = "text/plain; charset=utf-8"): void {
  response.writeHead(status, { "content-type": type, "content-length": Buffer.byteLength(text) });
  response.end(text);
}
