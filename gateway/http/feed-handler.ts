/** Serves a feed over HTTP as newline-delimited JSON from a cursor: as a page, a long poll or a stream. */

import type { ServerResponse } from "node:http";
import type { FeedItem } from "../delivery/feed.ts";
import {
  type ChainFeed,
  checkForGap,
  type FeedRange,
  formatCursor,
  resolveCursor,
  resolveLostRange,
} from "../delivery/feed-cursor.ts";
import { type HttpResponse, onResponseClosed, sendResponse, writeChunks } from "../runtime/http-responses.ts";
import type { FeedQuery } from "./schemas.ts";

const CHUNK_BYTES = 1024 * 1024;
const HEARTBEAT_MS = 15_000;

/**
 * The response ends normally when `stopping` is aborted: the reader continues from its cursor at another gateway.
 */
export async function serveFeed(
  source: ChainFeed,
  former: () => Promise<ChainFeed | undefined>,
  query: FeedQuery,
  response: ServerResponse,
  stopping: AbortSignal,
): Promise<void> {
  const { from, limit, wait } = query;
  const range =
    query.lost === "true"
      ? await resolveLostRange(from, source.chain, former)
      : await resolveCursor(from, source, former);
  if ("status" in range) return sendResponse(response, range);
  // Nothing is added to the feed of a chain that was restored.
  const isOpen = range.feed === source.feed;
  const follow = isOpen && query.follow === "true";

  const disconnected = new AbortController();
  onResponseClosed(response, () => disconnected.abort());
  const ended = AbortSignal.any([disconnected.signal, stopping]);
  const entries = await openFeedIterator(range);
  let items = await entries.next();
  if (isOpen && !follow && wait > 0) {
    const waited = AbortSignal.any([ended, AbortSignal.timeout(Math.ceil(wait * 1000))]);
    for (; items?.length === 0 && !waited.aborted; items = await entries.next()) await entries.waitForAppend(waited);
  }
  const gap = items === undefined ? entries.gap() : undefined;
  if (gap) return sendResponse(response, gap);

  response.writeHead(200, { "content-type": "application/x-ndjson", "cache-control": "no-store" });
  response.flushHeaders();
  // No heartbeat while the response is buffered: a slow reader may be in the middle of a line.
  const beat = () => response.writableNeedDrain || response.write("\n");
  const heartbeat = follow ? setInterval(beat, HEARTBEAT_MS) : undefined;
  try {
    for (let left = limit, isLast = false; items !== undefined; ) {
      for (const item of items) {
        if (!follow && left-- <= 0) break;
        await writeChunks(response, formatFeedLine(range, item));
      }
      if (isLast || (!follow && (left <= 0 || items.length === 0))) break;
      if (items.length === 0) await entries.waitForAppend(ended);
      // What was added just before the end is read, too.
      isLast = ended.aborted;
      items = await entries.next();
    }
  } finally {
    clearInterval(heartbeat);
    response.end();
  }
}

interface FeedIterator {
  /** Returns the next entries, empty if there are none yet; undefined if the reader cannot continue. */
  next(): Promise<readonly FeedItem[] | undefined>;
  /** Returns the error response if blocks are missing before the next entry. */
  gap(): HttpResponse | undefined;
  waitForAppend(signal: AbortSignal): Promise<void>;
}

async function openFeedIterator(range: FeedRange): Promise<FeedIterator> {
  const { feed, last } = range;
  let { cursor } = range;
  let offset = await feed.offsetAfter(cursor);
  let gap: HttpResponse | undefined;
  return {
    async next() {
      for (;;) {
        const read = await feed.read(offset, CHUNK_BYTES);
        if (read === undefined) return undefined;
        // The reader's cursor may be from a gateway further ahead.
        const unread = read.filter((item) => item.cursor > cursor && item.cursor <= last);
        const items: FeedItem[] = [];
        for (const item of unread) {
          gap = checkForGap(range, cursor, item.cursor);
          // What comes before the gap is sent first; the reader learns of the gap when it continues.
          if (gap) return items.length > 0 ? items : undefined;
          items.push(await feed.delayed.resolve(item));
          ({ cursor, next: offset } = item);
        }
        offset = read.at(-1)?.next ?? offset;
        if (items.length > 0 || read.length === 0) return items;
      }
    },
    gap: () => gap,
    waitForAppend: (signal) => feed.waitForAppend(offset, signal),
  };
}

/** Puts the cursor in front of the stored entry. */
function formatFeedLine({ chain }: FeedRange, { cursor, json }: FeedItem): readonly Buffer[] {
  return [Buffer.from(`{"cursor":"${formatCursor(chain, cursor)}",`), json.subarray(1), Buffer.from("\n")];
}
