/** `WatchFeed`: a feed's entries in batches. */

import type { MessageInitShape } from "@bufbuild/protobuf";
import { Code, ConnectError } from "@connectrpc/connect";
import {
  EntryKind,
  type FeedEntry as EntryMessage,
  Feed,
  type WatchFeedRequest,
  type WatchFeedResponseSchema,
} from "../../protocol/proto/gateway/v1/gateway_pb.js";
import { describeGone, readCallerFeed } from "../api/feeds.ts";
import type { Directory } from "../chain/participant-directory.ts";
import type { PublicFeed } from "../delivery/block-places.ts";
import { formatCursorAfter } from "../delivery/feed-cursor.ts";
import type { FeedEntry } from "../delivery/feed-entry-builder.ts";
import { encodeChunks, runCooperatively } from "../runtime/fair-cpu-scheduler.ts";
import { type Call, errorOf, RESPONSE_BYTES, STOPPING } from "./call.ts";

const NAMES: Partial<Record<Feed, PublicFeed>> = {
  [Feed.DELIVERIES]: "feed",
  [Feed.REPORTS]: "reports",
  [Feed.REQUESTS]: "requests",
  [Feed.NETTING]: "netting",
};
const KINDS: Readonly<Record<string, EntryKind>> = {
  delayed: EntryKind.DELAYED,
  erased: EntryKind.ERASED,
  request: EntryKind.REQUEST,
  outcome: EntryKind.OUTCOME,
};

/** Always ends with an error. After `stopWaiting` that is UNAVAILABLE, once the feed is up to date. */
export async function* watchFeed(
  { exchange, intake: { signal } }: Call,
  { feed, cursor }: WatchFeedRequest,
  stopWaiting: AbortSignal,
): AsyncGenerator<MessageInitShape<typeof WatchFeedResponseSchema>> {
  const name = NAMES[feed];
  if (name === undefined)
    throw new ConnectError(
      "feed must be FEED_DELIVERIES, FEED_REPORTS, FEED_REQUESTS or FEED_NETTING",
      Code.InvalidArgument,
    );
  const chain = exchange.gateway.scopeOf(exchange.caller.index).directory;
  let caughtUp = false;
  for await (const event of readCallerFeed(exchange, { name, from: cursor || "0", signal, stopWaiting })) {
    switch (event.kind) {
      case "entries":
        for (let at = 0; at < event.entries.length; ) {
          const entries = await runCooperatively(encodeBatch(chain, event.entries, at));
          at += entries.length;
          yield { entries };
          // See `EMPTY_MESSAGE`.
          entries.length = 0;
          yield { entries };
        }
        break;
      case "progress":
        if (event.isCurrent && !caughtUp) yield { caughtUp: true };
        caughtUp ||= event.isCurrent;
        break;
      case "gone": {
        const { detail, from, restoredHeight } = describeGone(chain, event);
        yield {
          gone: {
            detail,
            cursor: from,
            ...(restoredHeight !== undefined && { restoredHeight: BigInt(restoredHeight) }),
          },
        };
        throw new ConnectError(detail, Code.OutOfRange);
      }
      case "refused":
        throw errorOf(event);
    }
  }
  throw signal.reason ?? STOPPING;
}

/** Encodes the entries of one response, from the index `first` on. */
function* encodeBatch(chain: Directory, entries: readonly FeedEntry[], first: number): Generator<void, EntryMessage[]> {
  const batch: EntryMessage[] = [];
  for (let at = first, bytes = 0; at < entries.length && bytes < RESPONSE_BYTES; at++) {
    const entry = entries[at]!;
    const chunks = yield* encodeChunks(entry.xml);
    const xml = chunks.length === 1 ? chunks[0]! : Buffer.concat(chunks);
    bytes += xml.length;
    batch.push({
      $typeName: "gateway.v1.FeedEntry",
      cursor: formatCursorAfter(chain, entry),
      uetrs: [...entry.uetrs],
      xml,
      kind: KINDS[entry.kind] ?? EntryKind.DOCUMENT,
      name: entry.name,
      messageId: entry.messageId,
      sender: entry.from,
      height: BigInt(entry.height),
      settled: entry.settled,
      deadline: entry.deadline ?? "",
    });
    yield;
  }
  return batch;
}
