/** The port for samples, with two sources: the validators' own endpoints, and a Prometheus that scrapes them. */
import { deadline } from "../../../lib/async/timeout-after-io.ts";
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
  | { readonly kind: "body"; readonly text: string }
  | { readonly kind: "failed"; readonly reason: string };

/** Size limit of one answer, bytes. */
const maxBytes = 8 * 1_024 * 1_024;
/** Time limit of one answer, ms; a later one would not belong to the same moment. */
const timeoutMs = 2_000;

/** Makes one request with limits on size and time. The reason for a failure does not quote the answer. */
export async function fetchText(url: string, init: RequestInit, signal: AbortSignal): Promise<FetchResult> {
  try {
    const within = AbortSignal.any([signal, deadline(timeoutMs)]);
    const response = await fetch(url, { ...init, redirect: "error", signal: within });
    if (!response.ok) {
      await response.body?.cancel();
      return { kind: "failed", reason: `answered ${response.status}` };
    }
    const chunks: Uint8Array[] = [];
    let size = 0;
    for await (const chunk of response.body ?? []) {
      size += chunk.length;
      if (size > maxBytes) return { kind: "failed", reason: `answered more than ${maxBytes} bytes` };
      chunks.push(chunk);
    }
    return { kind: "body", text: Buffer.concat(chunks).toString("utf8") };
  } catch {
    return { kind: "failed", reason: "does not answer" };
  }
}
