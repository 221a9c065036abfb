/** An institution's feeds, with those of the chain that this one continues, and their way to its webhook. */
import { join } from "node:path";
import type { Logger } from "pino";
import type { Metrics } from "../runtime/metrics.ts";
import type { RecordedChain, Records } from "../store/chain-folders.ts";
import { cursorText, type FeedOfChain } from "./cursor.ts";
import type { Feeds } from "./dispatcher.ts";
import { afterBlock, openFeed } from "./feed.ts";
import { runWebhook } from "./webhook.ts";

export interface InstitutionFeeds extends Feeds {
  /** Opens the feed of this name as it was before the chain was restored; undefined if this gateway has none. */
  former(name: keyof Feeds): Promise<FeedOfChain | undefined>;
  close(): Promise<void>;
}

const WEBHOOK_RETRY = { first: 500, last: 60_000 } as const;

/** Opens the institution's feeds, and those before a restoration only when somebody asks for them. */
export async function openFeeds(records: Records, bic: string, keepBytes: number): Promise<InstitutionFeeds> {
  const open = async (folder: string): Promise<Feeds> => ({
    feed: await openFeed(join(folder, "feeds", bic), keepBytes),
    reports: await openFeed(join(folder, "reports", bic), keepBytes),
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
        await feed.close();
        await reports.close();
      }
    },
  };
}

export interface PushOptions {
  /** Milliseconds. */
  readonly submitTimeout: number;
  readonly records: Records;
  readonly metrics: Metrics;
  readonly log: Logger;
  readonly signal: AbortSignal;
}

/** Pushes both feeds to the institution's webhook. What was left when the chain was restored, and still counts, is first. */
export async function pushFeeds(
  { submitTimeout, records, metrics, log, signal }: PushOptions,
  {
    bic,
    webhook: url = "",
    ...feeds
  }: InstitutionFeeds & { readonly bic: string; readonly webhook: string | undefined },
): Promise<void> {
  const lags = { feed: 0, reports: 0 };
  const push = (
    name: keyof Feeds,
    folder: string,
    source: Pick<FeedOfChain, "feed">,
    chain: () => RecordedChain | undefined,
    last?: number,
  ) =>
    runWebhook({
      url,
      feed: source.feed,
      cursorText: (cursor) => cursorText(chain(), cursor),
      ...(last !== undefined && { last }),
      offsetFile: join(folder, "webhooks", `${bic}.${name}`),
      signal,
      retry: WEBHOOK_RETRY,
      timeout: submitTimeout,
      onResult: (result, lag) => {
        metrics.webhooks.inc({ result });
        lags[name] = lag;
        metrics.webhookLag.set({ bic }, lags.feed + lags.reports);
      },
      onStuck: (err) =>
        log.warn({ institution: bic, feed: name, err }, "the webhook does not take an entry: later ones wait"),
      onLost: (bytes) =>
        log.error({ institution: bic, feed: name, bytes }, "entries were deleted before the webhook took them"),
    });
  const pushAll = async (name: keyof Feeds) => {
    const { former, chain } = records;
    const before = await feeds.former(name);
    if (former && before && chain?.restored)
      await push(name, former.folder, before, () => former, afterBlock(chain.restored.height));
    await push(name, records.folder, { feed: feeds[name] }, () => records.chain);
  };
  await Promise.all([pushAll("feed"), pushAll("reports")]);
}
