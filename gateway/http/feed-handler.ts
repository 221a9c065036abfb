/** Serves a feed over HTTP as newline-delimited JSON from a cursor: as a page, a long poll or a stream. */
import type { ServerResponse } from "node:http";
import type { Directory } from "../chain/participant-directory.ts";
import type { FeedEvent } from "../delivery/feed.ts";
import { cursorOf, formatCursor, type Gone, parseCursor } from "../delivery/feed-cursor.ts";
import type { FeedEntry } from "../delivery/feed-entry-builder.ts";
import { encodeChunks, runCooperatively } from "../runtime/fair-cpu-scheduler.ts";
import { type HttpResponse, onResponseClosed, problem, retryLater, writeChunks } from "../runtime/http-responses.ts";
import type { FeedQuery } from "./schemas.ts";

const HEARTBEAT_MS = 15_000;

export interface ServedFeed {
  readonly chain: Directory;
  readonly read: (after: bigint, signal: AbortSignal) => AsyncIterable<FeedEvent>;
  /** How long a page waits for validators or the archive to serve its next entry, ms. */
  readonly timeoutMs: number;
  /** Ends the response once it is up to date: the reader continues from its cursor at another gateway. */
  readonly stopping: AbortSignal;
}

/** Streams the entries, or returns the response that replaces them. An empty page means that there are none. */
export async function serveFeed(
  feed: ServedFeed,
  query: FeedQuery,
  response: ServerResponse,
): Promise<HttpResponse | undefined> {
  const { chain, stopping } = feed;
  const start = parseCursor(chain, query.from);
  if (start === undefined) return problem(400, "`from` is not a cursor");
  if (start.kind === "gone") return goneResponse(chain, start);
  const follow = query.follow === "true";
  const ended = new AbortController();
  let [sent, isCurrent, mayWait] = [0, false, (follow || query.wait > 0) && !stopping.aborted];
  const stopWaiting = () => {
    mayWait = false;
    if (isCurrent) ended.abort();
  };
  const begin = () => {
    if (response.headersSent) return;
    response.writeHead(200, { "content-type": "application/x-ndjson", "cache-control": "no-store" }).flushHeaders();
  };
  // No heartbeat while the response is buffered: a slow reader may be in the middle of a line.
  const beat = () => response.headersSent && !response.writableNeedDrain && response.write("\n");
  const timer = follow ? setInterval(beat, HEARTBEAT_MS) : setTimeout(stopWaiting, query.wait * 1000);
  const stalled = setTimeout(
    () => (follow && response.headersSent) || ended.abort(),
    query.wait * 1000 + feed.timeoutMs,
  );
  stopping.addEventListener("abort", stopWaiting);
  onResponseClosed(response, () => ended.abort());
  try {
    for await (const event of feed.read(start.cursor, ended.signal)) {
      // A reader that has got entries learns of the gap when it continues.
      if (event.kind === "gone" && !response.headersSent) return goneResponse(chain, event);
      isCurrent = event.kind === "progress" && event.isCurrent;
      if (isCurrent && follow) begin();
      if (isCurrent && (!mayWait || (sent > 0 && !follow))) break;
      if (event.kind === "progress" || event.kind === "gone") continue;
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
    ended.abort();
  }
  if (!isCurrent && !response.headersSent)
    return retryLater(503, 1000, "the next entry is not known yet: validators or the archive have not served it");
  begin();
  return void response.end();
}

function goneResponse(chain: Directory, { cursor, restoredHeight, detail: why }: Gone): HttpResponse {
  const from = cursor === 0n ? "0" : formatCursor(chain, cursor);
  const detail = `${why}. Go on from cursor ${from}`;
  return { ...problem(410, detail), body: `${JSON.stringify({ status: 410, detail, from, restoredHeight })}\n` };
}

function* serializeEntries(chain: Directory, entries: readonly FeedEntry[]): Generator<string> {
  for (const { xml, ...head } of entries) {
    yield `${JSON.stringify({ cursor: formatCursor(chain, cursorOf(head)), ...head }).slice(0, -1)},"xml":"`;
    for (const piece of xml) yield JSON.stringify(piece).slice(1, -1);
    yield '"}\n';
  }
}
