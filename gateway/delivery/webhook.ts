/** Pushes a feed to a webhook: entry by entry, in order, at least once. */

import type { Logger } from "pino";
import { sleep } from "../../lib/async/sleep.ts";
import { deadline } from "../../lib/async/timeout-after-io.ts";
import { encodeChunks, runCooperatively } from "../runtime/fair-cpu-scheduler.ts";
import type { FeedName } from "./block-places.ts";
import type { FeedEvent, FeedSources, ReadFeed } from "./feed.ts";
import { chainPrefix, cursorOf, formatCursor, heightAfter, lastCursorOfBlock, parseCursor } from "./feed-cursor.ts";
import type { FeedEntry } from "./feed-entry-builder.ts";
import type { Cursors } from "./webhook-cursors.ts";
import { postWebhook, type Webhook } from "./webhook-request.ts";

export interface PushOptions extends FeedSources {
  readonly readFeed: ReadFeed;
  readonly bic: string;
  readonly name: FeedName;
  readonly webhook: Webhook;
  readonly cursors: Cursors;
  /** A webhook without a cursor gets the entries after this block. */
  readonly startHeight: number;
  readonly log: Logger;
  readonly signal: AbortSignal;
}

/** Delays between attempts, doubling from the first to the last. */
const BACKOFF_MS = { first: 500, last: 60_000 };
/** Time for which a gap is retried before it is skipped: new validators may still be fetching its blocks. */
const GAP_DEADLINE_MS = 600_000;
/** Cursors of all feeds and delayed entries that fit a Lease. At this bound, feeds wait for their delayed entries. */
const MAX_CURSORS = 2_500;

/** Runs until the signal aborts. */
export async function pushFeed(options: PushOptions): Promise<void> {
  const { bic, name, cursors, scopeOf, recent, metrics, log, signal } = options;
  const chain = scopeOf(0).directory;
  const key = `${bic}/${name}`;
  const cursor = () => parseCursor(chain, cursors.get(key) ?? "")?.cursor ?? lastCursorOfBlock(options.startHeight);
  const advance = (to: bigint) => void cursors.set(key, formatCursor(chain, to > cursor() ? to : cursor()));
  advance(0n);
  // The cursor of `netting` stays at its last entry.
  let currentAt = 0;
  let gap = { cursor: 0n, since: 0 };

  async function pushInOrder(institution: number): Promise<void> {
    for await (const event of oneByOne(options.readFeed(institution, name, cursor(), signal))) {
      if (event.kind === "progress" && event.isCurrent) currentAt = recent.height + 1;
      if (event.kind === "gone") {
        if (gap.cursor !== cursor()) gap = { cursor: cursor(), since: performance.now() };
        const isBeforeRestore = event.cursor <= lastCursorOfBlock(chain.restored?.height ?? 0);
        if (!isBeforeRestore && performance.now() < gap.since + GAP_DEADLINE_MS) return;
        reportSkipped(options, event.detail);
      } else if (event.kind === "delayed") {
        if (cursors.size >= MAX_CURSORS) return;
        cursors.set(`${key}/${cursorOf(event)}`, formatCursor(chain, cursorOf(event) - 1n));
      } else if (event.kind !== "progress" && !(await deliver(options, event))) return;
      advance("cursor" in event ? event.cursor : cursorOf(event));
    }
  }

  async function repeat(work: (institution: number) => unknown): Promise<void> {
    for (; !signal.aborted; await sleep(1_000, signal)) {
      const institution = scopeOf(0).directory.institution(bic);
      try {
        if (institution !== undefined) await work(institution);
      } catch (err) {
        log.warn({ institution: bic, feed: name, err }, "a webhook's feed cannot be read");
      }
    }
  }

  const labels = { bic, feed: name };
  await Promise.all([
    repeat(pushInOrder),
    repeat((institution) => pushDelayed(options, institution)),
    repeat(() =>
      metrics.gateway_webhook_lag_blocks.set(
        labels,
        Math.max(0, recent.height + 1 - Math.max(currentAt, heightAfter(cursor()))),
      ),
    ),
  ]);
  metrics.gateway_webhook_lag_blocks.remove(labels);
}

/** Pushes the entries that the feed has passed while their residency zone was down. */
async function pushDelayed(options: PushOptions, institution: number): Promise<void> {
  const { bic, name, cursors, signal } = options;
  for (const [key, text] of cursors) {
    if (!key.startsWith(`${bic}/${name}/`)) continue;
    const before = parseCursor(options.scopeOf(institution).directory, text)?.cursor ?? 0n;
    const done = new AbortController();
    // A restore may have undone the entry.
    const isUndone = !key.endsWith(`/${before + 1n}`);
    const events = isUndone ? [] : options.readFeed(institution, name, before, AbortSignal.any([signal, done.signal]));
    for await (const event of oneByOne(events)) {
      if (event.kind === "progress") continue;
      done.abort();
      if (event.kind === "gone") reportSkipped(options, event.detail);
      else if (event.kind === "delayed" || !(await deliver(options, event))) return;
      break;
    }
    if (!signal.aborted) cursors.delete(key);
  }
}

async function* oneByOne(events: AsyncIterable<FeedEvent> | Iterable<FeedEvent>) {
  for await (const event of events) {
    if (event.kind === "entries") yield* event.entries;
    else yield event;
  }
}

function reportSkipped({ bic, name, metrics, log }: PushOptions, reason: string): void {
  metrics.gateway_webhooks_total.inc({ result: "skipped" });
  log.error({ institution: bic, feed: name, reason }, "entries were gone before the webhook acknowledged them");
}

/** Retries until the receiver acknowledges the entry; false if the signal aborts before. */
async function deliver(options: PushOptions, entry: FeedEntry): Promise<boolean> {
  const { bic, name, webhook, metrics, log, signal } = options;
  if (entry.kind === "erased") {
    reportSkipped(options, `the content of a message in block ${entry.height} is no longer kept`);
    return true;
  }
  const { directory, timeoutMs } = options.scopeOf(0);
  const headers = {
    "x-feed-cursor": formatCursor(directory, cursorOf(entry)),
    "x-entry-kind": entry.kind,
    "x-message-name": entry.name,
    "x-message-id": entry.messageId,
  };
  // An entry that survived a restore keeps its id. A payment that is made again gets a new one.
  const chain = directory.restored && entry.height <= directory.restored.height ? directory.restored : directory;
  const id = `${chainPrefix(chain)}-${entry.messageId}`;
  const body = await runCooperatively(encodeChunks(entry.xml));
  for (let delay = BACKOFF_MS.first; !signal.aborted; delay = Math.min(2 * delay, BACKOFF_MS.last)) {
    try {
      // The timeout grows, or a receiver that needs longer for a large entry would never get the next one.
      await postWebhook(
        webhook,
        { id, headers, body },
        AbortSignal.any([signal, deadline(Math.max(timeoutMs, delay))]),
      );
      metrics.gateway_webhooks_total.inc({ result: "delivered" });
      return true;
    } catch (err) {
      if (signal.aborted) break;
      metrics.gateway_webhooks_total.inc({ result: "failed" });
      log.warn({ institution: bic, feed: name, err }, "webhook delivery failed: later entries wait");
      await sleep(delay, signal);
    }
  }
  return false;
}
