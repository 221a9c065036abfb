/** Serves a feed over HTTP as newline-delimited JSON from a cursor: as a page, a long poll or a stream. */

import type { ServerResponse } from "node:http";
import type { Exchange } from "../api/exchange.ts";
import { describeGone, readCallerFeed, TOO_MANY_STREAMS } from "../api/feeds.ts";
import type { Directory } from "../chain/participant-directory.ts";
import type { PublicFeed } from "../delivery/block-places.ts";
import { formatCursor, type Gone, resumeAfter } from "../delivery/feed-cursor.ts";
import type { FeedEntry } from "../delivery/feed-entry-builder.ts";
import { encodeChunks, runCooperatively } from "../runtime/fair-cpu-scheduler.ts";
import { type HttpResponse, onResponseClosed, problem, retryLater, writeChunks } from "../runtime/http-responses.ts";
import type { FeedQuery } from "./schemas.ts";

const HEARTBEAT_MS = 15_000;

/**
 * Streams the entries, or returns the response that replaces them. An empty page means that there are none, unless it
 * has `x-delayed-senders`. `stopping` ends the response once it is up to date: the reader continues from its cursor at
 * another gateway.
 */
export async function serveFeed(
  exchange: Exchange,
  query: FeedQuery & { readonly name: PublicFeed },
  response: ServerResponse,
  stopping: AbortSignal,
): Promise<HttpResponse | undefined> {
  if (!exchange.takeStream()) return retryLater(429, 1000, TOO_MANY_STREAMS.reason);
  const { directory: chain, timeoutMs } = exchange.gateway.scopeOf(exchange.caller.index);
  const follow = query.follow === "true";
  const ended = new AbortController();
  const waited = new AbortController();
  let sent = 0;
  let isCurrent = false;
  let delayedSenders = 0;
  const stopWaiting = () => waited.abort();
  if (stopping.aborted || (!follow && query.wait === 0)) stopWaiting();
  const begin = () => {
    if (response.headersSent) return;
    response.writeHead(200, { "content-type": "application/x-ndjson", "cache-control": "no-store" }).flushHeaders();
  };
  // No heartbeat while the response is buffered: a slow reader may be in the middle of a line.
  const beat = () => response.headersSent && !response.writableNeedDrain && response.write("\n");
  const timer = follow ? setInterval(beat, HEARTBEAT_MS) : setTimeout(stopWaiting, query.wait * 1000);
  const stalled = setTimeout(() => (follow && response.headersSent) || ended.abort(), query.wait * 1000 + timeoutMs);
  stopping.addEventListener("abort", stopWaiting);
  onResponseClosed(response, () => ended.abort());
  try {
    for await (const event of readCallerFeed(exchange, {
      ...query,
      signal: ended.signal,
      stopWaiting: waited.signal,
    })) {
      if (event.kind === "refused" && !response.headersSent) return problem(event.status, event.reason);
      // A reader that has got entries learns of the gap when it continues.
      if (event.kind === "gone" && !response.headersSent) return goneResponse(chain, event);
      isCurrent = event.kind === "progress" && event.isCurrent;
      if (event.kind === "progress") delayedSenders = event.behind?.length ?? 0;
      if (isCurrent && follow) begin();
      if (isCurrent && sent > 0 && !follow) break;
      if (event.kind !== "entries") continue;
      begin();
      const entries = follow ? event.entries : event.entries.slice(0, query.limit - sent);
      await writeChunks(response, await runCooperatively(encodeChunks(serializeEntries(chain, entries))));
      stalled.refresh();
      sent += entries.length;
      if (sent === query.limit && !follow) break;
    }
  } finally {
    for (const each of [timer, stalled]) clearTimeout(each);
    stopping.removeEventListener("abort", stopWaiting);
  }
  if (!isCurrent && !response.headersSent)
    return retryLater(503, 1000, "the next entry is not known yet: validators or the archive have not served it");
  if (delayedSenders > 0 && !response.headersSent) response.setHeader("x-delayed-senders", delayedSenders);
  begin();
  return void response.end();
}

function goneResponse(chain: Directory, gone: Gone): HttpResponse {
  const { detail, from, restoredHeight } = describeGone(chain, gone);
  return { ...problem(410, detail), body: `${JSON.stringify({ status: 410, detail, from, restoredHeight })}\n` };
}

function* serializeEntries(chain: Directory, entries: readonly FeedEntry[]): Generator<string> {
  for (const entry of entries) {
    const { kind, height, position, name, messageId, from, settled, deadline, cycle, uetrs, xml } = entry;
    const cursor = formatCursor(chain, resumeAfter(entry));
    yield `${JSON.stringify({ cursor, kind, height, position, name, messageId, from, settled, deadline, cycle, uetrs }).slice(0, -1)},"xml":"`;
    for (const piece of xml) yield JSON.stringify(piece).slice(1, -1);
    yield '"}\n';
  }
}
