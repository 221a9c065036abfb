/** `WatchFeed`: a feed's entries in batches. */

import type { ServerHttp2Stream } from "node:http2";
import { create, type MessageInitShape, toBinary } from "@bufbuild/protobuf";
import { BinaryWriter } from "@bufbuild/protobuf/wire";
import { Code, ConnectError } from "@connectrpc/connect";
import {
  EntryKind,
  Feed,
  FeedEntrySchema,
  FeedSchema,
  type WatchFeedRequest,
  WatchFeedRequestSchema,
  WatchFeedResponseSchema,
} from "../../protocol/proto/gateway/v1/gateway_pb.js";
import { describeGone, readCallerFeed } from "../api/feeds.ts";
import type { Directory } from "../chain/participant-directory.ts";
import { PUBLIC_FEEDS } from "../delivery/block-places.ts";
import { formatCursor, resumeAfter } from "../delivery/feed-cursor.ts";
import type { FeedEntry } from "../delivery/feed-entry-builder.ts";
import { encodeText, runCooperatively } from "../runtime/fair-cpu-scheduler.ts";
import { type Call, errorOf, RESPONSE_BYTES, STOPPING, startField, writeText } from "./call.ts";
import { readRequests } from "./request-reader.ts";

const KINDS: Readonly<Record<string, EntryKind>> = {
  erased: EntryKind.ERASED,
  request: EntryKind.REQUEST,
  outcome: EntryKind.OUTCOME,
};

/** Always ends with an error. After `stopWaiting` that is UNAVAILABLE, once the feed is up to date. */
export async function watchFeed(stream: ServerHttp2Stream, call: Call, stopWaiting: AbortSignal): Promise<never> {
  const {
    exchange,
    intake: { signal },
  } = call;
  const { feed, cursor } = await readOnlyRequest(stream, call);
  const name = PUBLIC_FEEDS.find((each) => each === (feed === Feed.DELIVERIES ? "feed" : Feed[feed]?.toLowerCase()));
  if (name === undefined) {
    const names = FeedSchema.values.slice(1).map((value) => value.name);
    throw new ConnectError(`feed must be one of ${names.join(", ")}`, Code.InvalidArgument);
  }
  const chain = exchange.gateway.scopeOf(exchange.caller.index).directory;
  const send = (response: MessageInitShape<typeof WatchFeedResponseSchema>) =>
    call.send(toBinary(WatchFeedResponseSchema, create(WatchFeedResponseSchema, response)));
  let caughtUp = false;
  for await (const event of readCallerFeed(exchange, { name, from: cursor || "0", signal, stopWaiting })) {
    switch (event.kind) {
      case "entries":
        await sendEntries(call, chain, event.entries);
        break;
      case "progress":
        if (event.isCurrent && !caughtUp) await send({ caughtUp: true });
        caughtUp ||= event.isCurrent;
        break;
      case "gone": {
        const { detail, from, restoredHeight } = describeGone(chain, event);
        await send({
          gone: {
            detail,
            cursor: from,
            ...(restoredHeight !== undefined && { restoredHeight: BigInt(restoredHeight) }),
          },
        });
        throw new ConnectError(detail, Code.OutOfRange);
      }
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

async function sendEntries(call: Call, chain: Directory, entries: readonly FeedEntry[]): Promise<void> {
  let next = 0;
  function* encodeResponse(): Generator<void, Uint8Array> {
    const out = new BinaryWriter();
    for (let bytes = 0; next < entries.length && bytes < RESPONSE_BYTES; next++) {
      bytes += writeEntry(out, chain, entries[next]!, yield* encodeText(entries[next]!.xml));
      yield;
    }
    return out.finish();
  }
  while (next < entries.length) await call.send(await runCooperatively(encodeResponse()));
}

/** Returns about the size of the entry. */
function writeEntry(out: BinaryWriter, chain: Directory, entry: FeedEntry, xml: string | readonly Buffer[]): number {
  const { field } = FeedEntrySchema;
  const cursor = formatCursor(chain, resumeAfter(entry));
  startField(out, WatchFeedResponseSchema.field.entries).fork();
  startField(out, field.cursor).string(cursor);
  for (const uetr of entry.uetrs) startField(out, field.uetrs).string(uetr);
  const size = writeText(startField(out, field.xml), xml);
  startField(out, field.kind).int32(KINDS[entry.kind] ?? EntryKind.DOCUMENT);
  startField(out, field.name).string(entry.name);
  startField(out, field.messageId).string(entry.messageId);
  startField(out, field.sender).string(entry.from);
  startField(out, field.height).uint64(entry.height);
  startField(out, field.settled).string(entry.settled);
  if (entry.deadline) startField(out, field.deadline).string(entry.deadline);
  out.join();
  return size + cursor.length;
}
