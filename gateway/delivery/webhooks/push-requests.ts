/** Posts decision requests to a bank's webhook: concurrently, at least once, and only while their payments are held. */
import type { Logger } from "pino";
import { backoffDelayMs } from "../../../lib/async/backoff.ts";
import { sleep } from "../../../lib/async/sleep.ts";
import { pendingIdIn } from "../../chain/pending-lookup.ts";
import { runCooperatively } from "../../runtime/fair-cpu-scheduler.ts";
import type { ReadFeed } from "../feed.ts";
import type { FeedEntry } from "../feed-entry-builder.ts";
import type { FeedSources } from "../feed-page.ts";
import type { WebhookError } from "./error-schema.ts";
import { type Attempt, postEntry, type Receiver, sizeOf, type WrittenEntry, writeOut } from "./event.ts";
import type { WithSlot } from "./slots.ts";

export interface RequestPushOptions extends Pick<FeedSources, "scopeOf" | "recent" | "metrics" | "tracing"> {
  readonly readFeed: ReadFeed;
  readonly security: Attempt["security"];
  readonly receiver: Receiver;
  /** For requests that wait for the bank's response, by sender. All chains share them. */
  readonly withSlot: WithSlot<number>;
  /** True while this gateway holds the webhooks' Lease, or there is none. */
  readonly isSender: () => boolean;
  /**
   * Acts on the body of a response. Returns why it is no decision on this request; undefined if it is one. Rejects if
   * the request should be repeated.
   */
  readonly onAnswer: (institution: number, requestId: string, body: Uint8Array) => Promise<string | undefined>;
  readonly onError: (error: WebhookError) => void;
  readonly log: Logger;
  readonly signal: AbortSignal;
}

/** A Lease outlasts a hold, so the other gateways post the requests that are still open after this time, ms. */
const STANDBY_MS = 2_000;
/** Of one sender's undecided requests: 16,000 usual ones. Further ones time out, because reading must not wait. */
const MAX_SENDER_BYTES = 32 * 2 ** 20;
const BACKOFF = { initialMs: 100, maxMs: 1_000 };
const LOG_INTERVAL_MS = 10_000;

/** Runs until the signal aborts. It keeps no cursor: each start begins with the holds that are open. */
export async function pushRequests(options: RequestPushOptions, maxSenderBytes = MAX_SENDER_BYTES): Promise<void> {
  const { receiver, scopeOf, readFeed, withSlot, isSender, onError, metrics, log, signal } = options;
  const { bic } = receiver;
  const bytesBySender = new Map<number, number>();
  const open = new Set<AbortController>();
  signal.addEventListener("abort", () => {
    for (const request of open) request.abort();
  });
  let quietUntil = 0;
  function warn(entry: FeedEntry | undefined, reason: string, err?: unknown): void {
    onError({ time: new Date().toISOString(), reason, from: entry?.from, messageId: entry?.messageId });
    if (performance.now() < quietUntil || signal.aborted) return;
    quietUntil = performance.now() + LOG_INTERVAL_MS;
    log.warn({ institution: bic, reason, err }, "a decision request got no decision from the webhook");
  }
  async function start(institution: number, entry: WrittenEntry): Promise<void> {
    const leftMs = Date.parse(entry.deadline!) - Date.now();
    if (signal.aborted || leftMs <= 0) return;
    const report: Request["report"] = (result, reason, cause) => {
      metrics.gateway_decision_webhooks_total.inc({ bic, result });
      if (reason) warn(entry, reason, cause);
    };
    const bytes = bytesBySender.get(entry.sender) ?? 0;
    if (bytes >= maxSenderBytes) return report("failed", "the sender has too many undecided requests");
    const request = new AbortController();
    const timer = setTimeout(() => request.abort(), leftMs);
    open.add(request);
    bytesBySender.set(entry.sender, bytes + sizeOf(entry));
    await ask(options, { institution, entry, withSlot, report, signal: request.signal });
    clearTimeout(timer);
    open.delete(request);
    bytesBySender.set(entry.sender, bytesBySender.get(entry.sender)! - sizeOf(entry));
  }
  function* startAll(institution: number, entries: readonly FeedEntry[]): Generator<void, void> {
    for (const entry of entries) yield void start(institution, writeOut(entry));
  }
  const delayMs = () => (isSender() ? 0 : STANDBY_MS);
  async function push(institution: number): Promise<void> {
    for await (const event of readFeed(institution, "requests", { cursor: 0n }, signal, {
      delayMs,
      queuesBySender: true,
    }))
      if (event.kind === "entries") await runCooperatively(startAll(institution, event.entries));
  }
  for (; !signal.aborted; await sleep(1_000, signal)) {
    const institution = scopeOf(0).directory.institution(bic);
    const refusal = receiver.refusal();
    if (refusal !== undefined) warn(undefined, refusal);
    else if (institution !== undefined)
      await push(institution).catch((error) => warn(undefined, "the gateway cannot read the feed", error));
  }
}

interface Request {
  readonly institution: number;
  readonly entry: WrittenEntry;
  readonly withSlot: WithSlot<number>;
  /** The bank gets to see `reason`, and only the log has `cause`. */
  readonly report: (
    result: "decided" | "acknowledged" | "invalid" | "failed",
    reason?: string,
    cause?: unknown,
  ) => void;
  readonly signal: AbortSignal;
}

/** Retries until the bank responds with 2xx, the hold ends, or the signal aborts. Never rejects. */
async function ask(options: RequestPushOptions, request: Request): Promise<void> {
  const { receiver, scopeOf, recent, security, onAnswer } = options;
  const { institution, entry, withSlot, report, signal } = request;
  const isOpen = () => !signal.aborted && !recent.resolutionOf(pendingIdIn(entry.messageId)!);
  const onRefusal = (reason: string) => report("failed", reason);
  const refusals = { count: 0 };
  for (let failures = 0; isOpen(); await sleep(backoffDelayMs(BACKOFF, ++failures), signal)) {
    const attempt = {
      chain: scopeOf(0).directory,
      feed: "requests",
      entry,
      refusals,
      security,
      signal,
      onRefusal,
    } as const;
    try {
      const result = await withSlot(entry.sender, async () => (isOpen() ? postEntry(receiver, attempt) : undefined));
      if (result === undefined) return;
      options.tracing?.deliveries.posted(receiver.bic, entry, result.kind);
      if (result.kind === "failed") {
        report("failed", result.reason, result.cause);
        continue;
      }
      if (result.body.length === 0) return report("acknowledged");
      const fault = await onAnswer(institution, entry.messageId, result.body);
      return fault ? report("invalid", "the response is no valid pacs.002 on the request", fault) : report("decided");
    } catch (error) {
      report("failed", "the gateway could not submit the decision", error);
    }
  }
}
