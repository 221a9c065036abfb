/** Serves a feed over HTTP from a cursor: as a JSON page, for which it may wait, or as a stream of lines. */

import type { ServerResponse } from "node:http";
import type { Refusal } from "../api/authentication.ts";
import type { Exchange } from "../api/exchange.ts";
import { describeGone, readCallerFeed, TOO_MANY_STREAMS } from "../api/feeds.ts";
import type { CallerEvent } from "../api/linked-feed.ts";
import type { FeedName } from "../delivery/block-places.ts";
import { type Gone, type Resume, resumeAfter } from "../delivery/feed-cursor.ts";
import type { FeedEntry } from "../delivery/feed-entry-builder.ts";
import { serializeEntry } from "../delivery/feed-json.ts";
import type { WriteCursor } from "../delivery/linked-cursor.ts";
import { encodeChunks, runCooperatively } from "../runtime/fair-cpu-scheduler.ts";
import {
  type HttpResponse,
  onResponseClosed,
  problem,
  refusalResponse,
  retryLater,
  writeChunks,
} from "../runtime/http-responses.ts";
import { FEED_LIMITS, type FeedQuery } from "./schemas.ts";
import { visitOf } from "./visits.ts";

const NOT_KNOWN = retryLater(
  503,
  1000,
  "the next entry is not known yet: validators or the archive have not served it",
);

interface Reading {
  readonly events: AsyncIterable<CallerEvent>;
  readonly response: ServerResponse;
  /** Ends the events when it fires. */
  readonly stalled: NodeJS.Timeout;
  readonly onWritten: (entries: readonly FeedEntry[]) => void;
}

/**
 * Writes the entries, or returns the response that replaces them. `stopping` ends the response once it is up to date:
 * the reader continues from its cursor at another gateway.
 */
export async function serveFeed(
  exchange: Exchange,
  { name, from, wait, limit, follow }: FeedQuery & { readonly name: FeedName },
  response: ServerResponse,
  stopping: AbortSignal,
): Promise<HttpResponse | undefined> {
  if (!exchange.takeStream()) return refusalResponse(TOO_MANY_STREAMS);
  const { timeoutMs } = exchange.gateway.scopeOf(exchange.caller.index);
  const waitMs = 1000 * Math.min(wait, FEED_LIMITS.waitSeconds);
  const ended = new AbortController();
  const waited = new AbortController();
  const stopWaiting = () => waited.abort();
  if (stopping.aborted || (!follow && waitMs === 0)) stopWaiting();
  const waiting = follow ? undefined : setTimeout(stopWaiting, waitMs);
  const stalled = setTimeout(() => ended.abort(), waitMs + timeoutMs);
  stopping.addEventListener("abort", stopWaiting);
  onResponseClosed(response, () => ended.abort());
  const events = readCallerFeed(exchange, { name, from, signal: ended.signal, stopWaiting: waited.signal });
  function onWritten(entries: readonly FeedEntry[]): void {
    const { gateway, caller } = exchange;
    if (!response.destroyed)
      gateway.tracing?.deliveries.delivered(caller.institution.bic, follow ? "stream" : "page", entries);
  }
  const reading = { events, response, stalled, onWritten };
  try {
    return await (follow ? writeStream(reading) : writePage(reading, limit));
  } finally {
    clearTimeout(waiting);
    clearTimeout(stalled);
    stopping.removeEventListener("abort", stopWaiting);
  }
}

/** A page is written as its entries are read, and `next` comes last, so it can end after any entry. */
async function writePage({ events, response, stalled, onWritten }: Reading, limit: number) {
  let count = 0;
  let length = 0;
  let next: Resume = { cursor: 0n };
  let write: WriteCursor;
  let delayed: readonly string[] | undefined;
  let isCurrent = false;
  const isFull = () => count >= limit || length >= FEED_LIMITS.pageLength;
  function begin(): void {
    if (response.headersSent) return;
    response.writeHead(200, { "content-type": "application/json", "cache-control": "no-store" });
    response.write('{"entries":[');
  }
  function* serialize(entries: readonly FeedEntry[]): Generator<string> {
    for (const entry of entries) {
      if (isFull()) return;
      if (count++ > 0) yield ",";
      for (const piece of serializeEntry(write, entry)) {
        length += piece.length;
        yield piece;
      }
      next = resumeAfter(entry);
    }
  }

  for await (const event of events) {
    isCurrent = event.kind === "progress" && event.isCurrent;
    if (event.kind === "entries") {
      const before = count;
      ({ write, delayed } = event);
      begin();
      await writeChunks(response, await runCooperatively(encodeChunks(serialize(event.entries))));
      onWritten(event.entries.slice(0, count - before));
      stalled.refresh();
    } else if (event.kind === "progress") {
      next = event;
      ({ write, delayed } = event);
    }
    // A reader that has got entries meets the obstacle again when it continues.
    else if (count === 0) return obstacleResponse(event);
    if (isFull() || (isCurrent && count > 0)) break;
  }
  if (count === 0 && !isCurrent) return NOT_KNOWN;
  begin();
  const delayedChains = delayed?.length ? delayed : undefined;
  const rest = { next: write!(next), delayedSenders: next.behind?.length, delayedChains };
  return void response.end(`],${JSON.stringify(rest).slice(1)}\n`);
}

const STREAM_HEADERS = {
  "content-type": "application/x-ndjson",
  // A proxy that compresses holds lines back, and so does nginx by default.
  "cache-control": "no-store, no-transform",
  "x-accel-buffering": "no",
};

async function writeStream({ events, response, stalled, onWritten }: Reading) {
  let heartbeat: NodeJS.Timeout | undefined;
  function begin(): void {
    if (response.headersSent) return;
    clearTimeout(stalled);
    response.writeHead(200, STREAM_HEADERS).flushHeaders();
    // None while the response is buffered: a slow reader may be in the middle of a line.
    const beat = () => response.writableNeedDrain || response.write("\n");
    heartbeat = setInterval(beat, 1000 * FEED_LIMITS.heartbeatSeconds);
  }
  function* serialize(entries: readonly FeedEntry[], write: WriteCursor): Generator<string> {
    for (const entry of entries) {
      yield* serializeEntry(write, entry);
      yield "\n";
    }
  }

  try {
    for await (const event of events) {
      if (event.kind === "entries") {
        begin();
        await writeChunks(response, await runCooperatively(encodeChunks(serialize(event.entries, event.write))));
        onWritten(event.entries);
      } else if (event.kind === "progress") {
        if (event.isCurrent) begin();
      } else if (!response.headersSent) return obstacleResponse(event);
      else if (event.kind === "refused") visitOf(response).answered(event.status, event.reason);
    }
  } finally {
    clearInterval(heartbeat);
  }
  return response.headersSent ? void response.end() : NOT_KNOWN;
}

export function obstacleResponse(obstacle: (CallerEvent & Gone) | Refusal): HttpResponse {
  if (obstacle.kind === "refused") return refusalResponse(obstacle);
  const gone = describeGone(obstacle);
  return { ...problem(410, gone.detail), body: `${JSON.stringify({ status: 410, ...gone })}\n` };
}
