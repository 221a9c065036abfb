/** Posts decision requests to a bank's webhook: concurrently, at least once, and only while their payments are held. */
import type { Logger } from "pino";
import { createCondition } from "../../lib/async/condition.ts";
import { sleep } from "../../lib/async/sleep.ts";
import { pendingIdIn } from "../chain/pending-lookup.ts";
import { traceHeaders } from "../tracing/deliveries.ts";
import type { ReadFeed } from "./feed.ts";
import type { FeedEntry } from "./feed-entry-builder.ts";
import type { FeedSources } from "./feed-page.ts";
import { postWebhook, type Webhook } from "./webhook-request.ts";

export interface RequestPushOptions extends Pick<FeedSources, "scopeOf" | "recent" | "metrics" | "tracing"> {
  readonly readFeed: ReadFeed;
  readonly bic: string;
  readonly webhook: Webhook;
  /** True while this gateway holds the webhooks' Lease, or there is none. */
  readonly isSender: () => boolean;
  /** Acts on the body of a response. Returns why it is no decision on this request; undefined if it is one. */
  readonly onAnswer: (institution: number, requestId: string, body: Uint8Array) => Promise<string | undefined>;
  readonly log: Logger;
  readonly signal: AbortSignal;
}

/** A Lease outlasts a hold, so the other gateways post the requests that are still open after this time, ms. */
const STANDBY_MS = 2_000;
/** Requests that wait for the bank's response, or for the block with it. Later ones wait in the feed. */
const MAX_OPEN_REQUESTS = 1_024;
const MAX_ANSWER_BYTES = 64 * 1024;
const BACKOFF_MS = { first: 100, last: 1_000 };
const LOG_INTERVAL_MS = 10_000;

/** Runs until the signal aborts. It keeps no cursor: each start begins with the holds that are open. */
export async function pushRequests(options: RequestPushOptions, maxOpen = MAX_OPEN_REQUESTS): Promise<void> {
  const { bic, scopeOf, readFeed, isSender, log, signal } = options;
  const open = new Set<AbortController>();
  const ended = createCondition();
  signal.addEventListener("abort", () => {
    for (const request of open) request.abort();
  });
  let quietUntil = 0;
  function warn(cause: unknown): void {
    if (performance.now() < quietUntil || signal.aborted) return;
    quietUntil = performance.now() + LOG_INTERVAL_MS;
    log.warn({ institution: bic, err: cause }, "a decision request got no decision from the webhook");
  }
  const delayMs = () => (isSender() ? 0 : STANDBY_MS);
  async function push(institution: number): Promise<void> {
    for await (const event of readFeed(institution, "requests", { cursor: 0n }, signal, delayMs))
      for (const entry of event.kind === "entries" ? event.entries : []) {
        while (open.size >= maxOpen) await ended.wait();
        const leftMs = Date.parse(entry.deadline!) - Date.now();
        if (signal.aborted || leftMs <= 0) continue;
        const request = new AbortController();
        const timer = setTimeout(() => request.abort(), leftMs);
        open.add(request);
        void ask({ ...options, signal: request.signal }, institution, entry, warn).finally(() => {
          clearTimeout(timer);
          open.delete(request);
          ended.notify();
        });
      }
  }
  for (; !signal.aborted; await sleep(1_000, signal)) {
    const institution = scopeOf(0).directory.institution(bic);
    if (institution !== undefined) await push(institution).catch(warn);
  }
}

/** Retries until the bank responds with 2xx, the hold ends, or the signal aborts. */
async function ask(options: RequestPushOptions, institution: number, entry: FeedEntry, warn: (cause: unknown) => void) {
  const { bic, webhook, recent, metrics, tracing, onAnswer, signal } = options;
  const { messageId: id, name, deadline = "" } = entry;
  const headers = { "x-message-name": name, "x-message-id": id, "x-deadline": deadline, ...traceHeaders(entry) };
  const message = { id, headers, body: [Buffer.from([...entry.xml].join(""))] };
  const isOpen = () => !signal.aborted && !recent.resolutionOf(pendingIdIn(id)!);
  for (let delay = BACKOFF_MS.first; isOpen(); delay = Math.min(2 * delay, BACKOFF_MS.last)) {
    try {
      const body = await postWebhook(webhook, message, signal, MAX_ANSWER_BYTES);
      tracing?.deliveries.delivered(bic, "webhook", [entry]);
      const fault = body.length === 0 ? undefined : await onAnswer(institution, id, body);
      if (fault) warn(fault);
      return metrics.gateway_decision_webhooks_total.inc({
        bic,
        result: fault ? "invalid" : body.length > 0 ? "decided" : "acknowledged",
      });
    } catch (error) {
      metrics.gateway_decision_webhooks_total.inc({ bic, result: "failed" });
      tracing?.deliveries.failed(bic, entry);
      warn(error);
      await sleep(delay, signal);
    }
  }
}
