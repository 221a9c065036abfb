/** The port for samples, with two sources: the validators' own endpoints, and a Prometheus that scrapes them. */

import { once } from "node:events";
import http from "node:http";
import https from "node:https";
import { anySignal } from "../../../lib/async/any-signal.ts";
import { deadline } from "../../../lib/async/timeout-after-io.ts";
import { explanationOf } from "../../../lib/net/outgoing/agent.ts";
import type { Reading } from "./metrics-reading.ts";

/** A validator whose metrics are read. */
export interface SampleTarget {
  readonly seat: string;
  readonly identity: string;
  readonly podUid: string;
  /** Address of its metrics, `host:port`; undefined while it has none. */
  readonly metrics: string | undefined;
}

/** Readings of one round, and a sentence about those that failed. */
export interface ScrapeResult {
  readonly readings: readonly Reading[];
  /** "" when all could be read. */
  readonly problem: string;
}

/** Reads every target once. It never rejects; failed targets are left out and named. */
export type SampleSource = (targets: readonly SampleTarget[], signal: AbortSignal) => Promise<ScrapeResult>;

export type FetchResult =
  { readonly kind: "body"; readonly text: string } | { readonly kind: "failed"; readonly reason: string };

/** Size limit of one answer, bytes. */
const maxBytes = 8 * 1_024 * 1_024;
/** Time limit of one answer, ms; a later one would not belong to the same moment. */
const timeoutMs = 2_000;

interface FetchOptions {
  /** Makes the request a POST. */
  readonly form?: URLSearchParams;
  /** Default: a direct connection, as to a pod. */
  readonly agent?: http.Agent;
}

/** Makes one request with limits on size and time, and follows no redirect. A failure's reason does not quote the answer. */
export async function fetchText(url: string, { form, agent }: FetchOptions, signal: AbortSignal): Promise<FetchResult> {
  try {
    const within = anySignal(signal, deadline(timeoutMs));
    const posting = form && { method: "POST", headers: { "content-type": "application/x-www-form-urlencoded" } };
    const request = (url.startsWith("https:") ? https : http).request(url, { ...posting, agent, signal: within });
    // The wait for the response, or the reading of its body, gets the same error.
    request.on("error", () => {}).end(form?.toString());
    const [response] = (await once(request, "response", { signal: within })) as [http.IncomingMessage];
    if (response.statusCode !== 200) {
      response.destroy();
      return { kind: "failed", reason: `answered ${response.statusCode}` };
    }
    const chunks: Uint8Array[] = [];
    let size = 0;
    for await (const chunk of response as AsyncIterable<Buffer>) {
      size += chunk.length;
      if (size > maxBytes) return { kind: "failed", reason: `answered more than ${maxBytes} bytes` };
      chunks.push(chunk);
    }
    return { kind: "body", text: Buffer.concat(chunks).toString("utf8") };
  } catch (error) {
    const explanation = explanationOf(error);
    return {
      kind: "failed",
      reason: explanation === undefined ? "does not answer" : `cannot be asked: ${explanation}`,
    };
  }
}
