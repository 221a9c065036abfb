/** Pushes a feed to a webhook: entry by entry, in the feed's order, at least once. */

import type { Logger } from "pino";
import { sleep } from "../../lib/async/sleep.ts";
import { deadline } from "../../lib/async/timeout-after-io.ts";
import { encodeChunks, runCooperatively } from "../runtime/fair-cpu-scheduler.ts";
import { traceHeaders } from "../tracing/deliveries.ts";
import type { FeedName } from "./block-places.ts";
import type { ReadFeed } from "./feed.ts";
import {
  chainPrefix,
  formatCursor,
  heightAfter,
  lastCursorOfBlock,
  parseCursor,
  type Resume,
  resumeAfter,
} from "./feed-cursor.ts";
import type { FeedEntry } from "./feed-entry-builder.ts";
import type { FeedSources } from "./feed-page.ts";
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
/** Characters of all cursors that fit a Lease. Beyond that, a feed saves only the place of its oldest lane. */
const MAX_CURSORS_LENGTH = 200_000;

const oldestOf = ({ cursor, behind = [] }: Resume) =>
  behind.map(([, at]) => at).sort((a, b) => Number(a - b))[0] ?? cursor;

/** Runs until the signal aborts. */
export async function pushFeed(options: PushOptions): Promise<void> {
  const { bic, name, cursors, scopeOf, recent, metrics, log, signal } = options;
  const chain = scopeOf(0).directory;
  const key = `${bic}/${name}`;
  let resume: Resume = parseCursor(chain, cursors.get(key) ?? "") ?? { cursor: lastCursorOfBlock(options.startHeight) };
  function advance(to: Resume): void {
    const isFull = to.behind && cursors.values().reduce((sum, { length }) => sum + length, 0) > MAX_CURSORS_LENGTH;
    resume = to;
    cursors.set(key, formatCursor(chain, isFull ? { cursor: oldestOf(to) } : to));
  }
  advance(resume);
  // The cursor of a feed that the chain does not have stays at its last entry.
  let currentAt = 0;
  let gap = { cursor: 0n, since: 0 };

  async function pushInOrder(institution: number): Promise<void> {
    for await (const event of options.readFeed(institution, name, resume, signal)) {
      if (event.kind === "progress" && event.isCurrent && !event.behind) currentAt = recent.height + 1;
      if (event.kind === "gone") {
        if (gap.cursor !== oldestOf(resume)) gap = { cursor: oldestOf(resume), since: performance.now() };
        const isBeforeRestore = oldestOf(event) <= lastCursorOfBlock(chain.restored?.height ?? 0);
        if (!isBeforeRestore && performance.now() < gap.since + GAP_DEADLINE_MS) return;
        reportSkipped(options, event.detail);
      }
      if (event.kind !== "entries") advance(event);
      else
        for (const entry of event.entries) {
          if (!(await deliver(options, entry))) return;
          advance(resumeAfter(entry));
        }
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
    repeat(() =>
      metrics.gateway_webhook_lag_blocks.set(
        labels,
        Math.max(0, recent.height + 1 - Math.max(currentAt, heightAfter(oldestOf(resume)))),
      ),
    ),
  ]);
  metrics.gateway_webhook_lag_blocks.remove(labels);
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
    "x-feed-cursor": formatCursor(directory, resumeAfter(entry)),
    "x-entry-kind": entry.kind,
    "x-message-name": entry.name,
    "x-message-id": entry.messageId,
    ...traceHeaders(entry),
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
      options.tracing?.deliveries.delivered(bic, "webhook", [entry]);
      return true;
    } catch (err) {
      if (signal.aborted) break;
      metrics.gateway_webhooks_total.inc({ result: "failed" });
      options.tracing?.deliveries.failed(bic, entry);
      log.warn({ institution: bic, feed: name, err }, "webhook delivery failed: later entries wait");
      await sleep(delay, signal);
    }
  }
  return false;
}
