/** `WatchFeed`: a feed's entries in batches. */

import type { ServerHttp2Stream } from "node:http2";
import { Code, ConnectError } from "@connectrpc/connect";
import {
  CursorGoneSchema,
  EntryKind,
  Feed,
  FeedEntrySchema,
  FeedSchema,
  type WatchFeedRequest,
  WatchFeedRequestSchema,
  WatchFeedResponseSchema,
} from "../../protocol/proto/gateway/v1/gateway_pb.js";
import { describeGone, readCallerFeed } from "../api/feeds.ts";
import { FEED_NAMES } from "../delivery/block-places.ts";
import { resumeAfter } from "../delivery/feed-cursor.ts";
import type { FeedEntry } from "../delivery/feed-entry-builder.ts";
import type { WriteCursor } from "../delivery/linked-cursor.ts";
import { encodeText, runCooperatively } from "../runtime/fair-cpu-scheduler.ts";
import { type Call, errorOf, STOPPING } from "./call.ts";
import { readRequests } from "./request-reader.ts";
import { ResponseWriter } from "./response-writer.ts";

const KINDS: Readonly<Record<string, EntryKind>> = {
  erased: EntryKind.ERASED,
  request: EntryKind.REQUEST,
  outcome: EntryKind.OUTCOME,
  notification: EntryKind.NOTIFICATION,
  "funding-request": EntryKind.FUNDING_REQUEST,
  floor: EntryKind.FLOOR,
  ceiling: EntryKind.CEILING,
};

/** Always ends with an error. After `stopWaiting` that is UNAVAILABLE, once the feed is up to date. */
export async function watchFeed(stream: ServerHttp2Stream, call: Call, stopWaiting: AbortSignal): Promise<never> {
  const {
    exchange,
    intake: { signal },
  } = call;
  const { feed, cursor } = await readOnlyRequest(stream, call);
  const name = FEED_NAMES.find((each) => each === (feed === Feed.DELIVERIES ? "feed" : Feed[feed]?.toLowerCase()));
  if (name === undefined) {
    const names = FeedSchema.values.slice(1).map((value) => value.name);
    throw new ConnectError(`feed must be one of ${names.join(", ")}`, Code.InvalidArgument);
  }
  let caughtUp = false;
  for await (const event of readCallerFeed(exchange, { name, from: cursor || "0", signal, stopWaiting })) {
    switch (event.kind) {
      case "entries":
        await sendEntries(call, event.write, event.entries);
        if (!call.closed.aborted)
          exchange.gateway.tracing?.deliveries.delivered(exchange.caller.institution.bic, "grpc", event.entries);
        break;
      case "progress":
        if (caughtUp || !event.isCurrent || event.delayed?.length) break;
        await sendCaughtUp(call);
        caughtUp = true;
        break;
      case "gone":
        throw await sendGone(call, describeGone(event));
      case "refused":
        throw errorOf(event);
    }
  }
  throw signal.reason ?? STOPPING;
}

async function readOnlyRequest(stream: ServerHttp2Stream, call: Call): Promise<WatchFeedRequest> {
  const notOne = new ConnectError("WatchFeed takes exactly one request", Code.Unimplemented);
  let only: WatchFeedRequest | undefined;
  await readRequests(stream, WatchFeedRequestSchema, call, (request) => {
    if (only) throw notOne;
    only = request;
  });
  if (only === undefined) throw notOne;
  return only;
}

function sendCaughtUp(call: Call): Promise<void> {
  const out = new ResponseWriter();
  out.number(WatchFeedResponseSchema.field.caughtUp, 1);
  return call.send(out);
}

/** Returns the error that ends the call. */
async function sendGone(call: Call, { detail, from, restoredHeight, shard }: ReturnType<typeof describeGone>) {
  const out = new ResponseWriter();
  const start = out.open(WatchFeedResponseSchema.field.gone);
  out.text(CursorGoneSchema.field.detail, detail);
  out.text(CursorGoneSchema.field.cursor, from);
  if (restoredHeight !== undefined) out.number(CursorGoneSchema.field.restoredHeight, restoredHeight);
  if (shard) out.text(CursorGoneSchema.field.shard, shard);
  out.close(start);
  await call.send(out);
  return new ConnectError(detail, Code.OutOfRange);
}

async function sendEntries(call: Call, write: WriteCursor, entries: readonly FeedEntry[]): Promise<void> {
  for (let next = 0; next < entries.length;) {
    const out = new ResponseWriter(entries.length - next);
    next = await runCooperatively(fillResponse(out, write, entries, next));
    await call.send(out);
  }
}

/** Returns the position of the first entry that is left. */
function* fillResponse(out: ResponseWriter, write: WriteCursor, entries: readonly FeedEntry[], from: number) {
  let at = from;
  for (; at < entries.length && !out.isFull; at++) {
    writeEntry(out, write, entries[at]!, yield* encodeText(entries[at]!.xml));
    yield;
  }
  return at;
}

function writeEntry(out: ResponseWriter, write: WriteCursor, entry: FeedEntry, xml: string | readonly Buffer[]): void {
  const { field } = FeedEntrySchema;
  const start = out.open(WatchFeedResponseSchema.field.entries);
  out.text(field.cursor, write(resumeAfter(entry)));
  for (const uetr of entry.uetrs) out.text(field.uetrs, uetr);
  for (const id of entry.ids ?? []) out.text(field.ids, id);
  out.text(field.xml, xml);
  out.number(field.kind, KINDS[entry.kind] ?? EntryKind.DOCUMENT);
  out.text(field.name, entry.name);
  out.text(field.messageId, entry.messageId);
  out.text(field.sender, entry.from);
  out.number(field.height, entry.height);
  out.text(field.settled, entry.settled);
  if (entry.deadline) out.text(field.deadline, entry.deadline);
  if (entry.cycle) out.text(field.cycle, entry.cycle);
  if (entry.trace) out.text(field.traceparent, entry.trace.traceparent);
  if (entry.shard) out.text(field.shard, entry.shard);
  out.close(start);
}
