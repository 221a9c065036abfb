/** An institution's feeds, including those of the predecessor chain, and their delivery to its webhook. */
import { join } from "node:path";
import type { Logger } from "pino";
import type { Metrics } from "../runtime/metrics.ts";
import type { ChainFolders, RecordedChain } from "../store/chain-folders.ts";
import { openDelayableFeed } from "./delayed-messages.ts";
import { type Feed, lastCursorOfBlock } from "./feed.ts";
import { type ChainFeed, formatCursor } from "./feed-cursor.ts";
import type { Feeds } from "./feed-dispatcher.ts";
import { runWebhook } from "./webhook.ts";

export interface InstitutionFeeds extends Feeds {
  /** Opens the feed of this name as it was before the chain was restored; undefined if this gateway has none. */
  former(name: keyof Feeds): Promise<ChainFeed | undefined>;
  close(): Promise<void>;
}

const WEBHOOK_BACKOFF_MS = { first: 500, last: 60_000 } as const;

/** Opens the institution's feeds. Those from before a restore are opened lazily. */
export async function openFeeds(records: ChainFolders, bic: string, keepBytes: number): Promise<InstitutionFeeds> {
  const open = async (folder: string): Promise<Feeds> => ({
    feed: await openDelayableFeed(join(folder, "feeds", bic), keepBytes),
    reports: await openDelayableFeed(join(folder, "reports", bic), keepBytes),
  });
  const feeds = await open(records.folder);
  const { former: chain } = records;
  let before: Promise<Feeds> | undefined;
  return {
    ...feeds,
    async former(name) {
      if (chain === undefined) return undefined;
      before ??= open(chain.folder);
      return { feed: (await before)[name], chain };
    },
    async close() {
      for (const { feed, reports } of [feeds, ...(before ? [await before] : [])]) {
        for (const each of [feed, feed.delayed, reports, reports.delayed]) await each.close();
      }
    },
  };
}

export interface PushOptions {
  readonly submitTimeoutMs: number;
  readonly records: ChainFolders;
  readonly metrics: Metrics;
  readonly log: Logger;
  readonly signal: AbortSignal;
}

/** Pushes both feeds to the institution's webhook, starting with undelivered entries that survived a restore. */
export async function pushFeeds(
  { submitTimeoutMs, records, metrics, log, signal }: PushOptions,
  feeds: InstitutionFeeds & { readonly bic: string; readonly webhook: string | undefined },
): Promise<void> {
  const { bic, webhook: url = "" } = feeds;
  const lags = new Map<string, number>();
  const push = (name: string, folder: string, feed: Feed, chain: () => RecordedChain | undefined, last?: bigint) =>
    runWebhook({
      url,
      feed,
      cursorText: (cursor) => formatCursor(chain(), cursor),
      ...(last !== undefined && { last }),
      offsetFile: join(folder, "webhooks", `${bic}.${name}`),
      signal,
      retry: WEBHOOK_BACKOFF_MS,
      timeout: submitTimeoutMs,
      onResult: (result, lag) => {
        if (result !== "skipped") metrics.webhooks.inc({ result });
        lags.set(name, lag);
        metrics.webhookLag.set(
          { bic },
          lags.values().reduce((sum, bytes) => sum + bytes),
        );
      },
      onStuck: (err) =>
        log.warn({ institution: bic, feed: name, err }, "webhook delivery keeps failing: later entries are blocked"),
      onLost: (bytes) =>
        log.error({ institution: bic, feed: name, bytes }, "entries were deleted before the webhook acknowledged them"),
    });
  const pushAll = async (name: keyof Feeds) => {
    const { former, chain } = records;
    const before = await feeds.former(name);
    if (former && before && chain?.restored) {
      const last = lastCursorOfBlock(chain.restored.height);
      await push(name, former.folder, before.feed, () => former, last);
      const late = await before.feed.delayed.entries(AbortSignal.abort());
      if (late) await push(`${name}.delayed`, former.folder, late, () => former, last);
    }
    const pushCurrent = (as: string, feed: Feed | undefined) =>
      feed && push(as, records.folder, feed, () => records.chain);
    await Promise.all([
      pushCurrent(name, feeds[name]),
      feeds[name].delayed.entries(signal).then((late) => pushCurrent(`${name}.delayed`, late)),
    ]);
  };
  await Promise.all([pushAll("feed"), pushAll("reports")]);
}
