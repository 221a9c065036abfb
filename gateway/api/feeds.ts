/** Reads a caller's feed, for both transports. */

import type { FeedName } from "../delivery/block-places.ts";
import { formatCursor, type Gone, parseCursor, placeOf } from "../delivery/feed-cursor.ts";
import type { FeedEvent } from "../delivery/lanes.ts";
import { splitPlaces, type WriteCursor } from "../delivery/linked-cursor.ts";
import { REAUTHENTICATE_MS, type Refusal, reauthenticate, refuse } from "./authentication.ts";
import { checkCursorHeight } from "./cursor-height.ts";
import type { Exchange } from "./exchange.ts";
import { type CallerEvent, LinkedFeed } from "./linked-feed.ts";

export const TOO_MANY_STREAMS = refuse(429, "too many readers wait");

interface FeedRequest {
  readonly name: FeedName;
  /** The cursor as the client sent it. */
  readonly from: string;
  /** Ends the feed at once. */
  readonly signal: AbortSignal;
  /** Ends the feed once it is up to date. */
  readonly stopWaiting: AbortSignal;
}

type Reader = Pick<Exchange, "gateway" | "caller">;

export const NO_CURSOR = refuse(400, "the place to read from is not a cursor");

const isLinked = ({ gateway }: Reader): boolean => gateway.chains.directory()?.isLinked === true;

/** Yields the feed's events. A refusal or a gap is the last one. The exchange must hold the place of a stream. */
export function readCallerFeed(exchange: Exchange, request: FeedRequest): AsyncGenerator<CallerEvent> {
  const places = splitPlaces(request.from);
  // After a first link, the reader has to come again for the shard's entries.
  if (places?.size === 1 && !isLinked(exchange)) return readChainFeed(exchange, request, () => isLinked(exchange));
  return whileAllowed(exchange, request, async (ended) =>
    places ? { events: new LinkedFeed(exchange, request.name, places).read(ended) } : NO_CURSOR,
  );
}

/** Like `readCallerFeed`, for the reader's chain alone and from that chain's own cursor. */
export const readChainFeed = (reader: Reader, request: FeedRequest, isOutdated?: () => boolean) =>
  whileAllowed(reader, request, (ended) => openChainFeed(reader, request, ended), isOutdated);

/** A feed's events, with the way to write their cursors unless they bring it; or the only event that there is. */
type Opened =
  | { readonly events: AsyncIterable<CallerEvent>; readonly write?: undefined }
  | { readonly events: AsyncIterable<FeedEvent>; readonly write: WriteCursor }
  | CallerEvent;

async function openChainFeed(reader: Reader, { name, from, signal }: FeedRequest, ended: AbortSignal): Promise<Opened> {
  const { gateway, caller } = reader;
  const { directory } = gateway.scopeOf(caller.index);
  const write: WriteCursor = (resume) => formatCursor(directory, resume);
  const start = parseCursor(directory, from);
  if (start === undefined) return NO_CURSOR;
  const writeGone: WriteCursor = (resume) => (resume.cursor === 0n ? "0" : write(resume));
  if (start.kind === "gone") return { ...start, write: writeGone };
  const unreached = await checkCursorHeight(reader, placeOf(start.cursor).height);
  if (unreached && !(await feedReaches(reader, name, start.cursor, signal))) return unreached;
  return { events: gateway.readFeed(caller.index, name, start, ended), write };
}

/**
 * Passes events on until the request ends, or its caller may no longer act for the institution. This is the only
 * generator between a feed and its transport, because each would cost every event several promises.
 */
async function* whileAllowed(
  { gateway, caller }: Reader,
  { signal, stopWaiting }: FeedRequest,
  open: (ended: AbortSignal) => Promise<Opened>,
  isOutdated = () => false,
): AsyncGenerator<CallerEvent> {
  const ended = new AbortController();
  const opened = await open(ended.signal);
  if (signal.aborted) return ended.abort();
  if ("kind" in opened) return yield opened;
  let isCurrent = false;
  let refusal: Refusal | undefined;
  const check = () => {
    refusal ??= reauthenticate(gateway, caller);
    if (refusal || signal.aborted || (isCurrent && (stopWaiting.aborted || isOutdated()))) ended.abort();
  };
  const timer = setInterval(check, REAUTHENTICATE_MS);
  for (const each of [signal, stopWaiting]) each.addEventListener("abort", check);
  try {
    for await (const event of opened.events) {
      isCurrent = event.kind === "progress" && event.isCurrent;
      check();
      if (!refusal) yield (opened.write ? { ...event, write: opened.write } : event) as CallerEvent;
      if (ended.signal.aborted) break;
    }
    if (refusal) yield refusal;
  } finally {
    clearInterval(timer);
    for (const each of [signal, stopWaiting]) each.removeEventListener("abort", check);
    ended.abort();
  }
}

/** A feed that is not read from the chain outlasts a restore, and is then ahead of it. */
async function feedReaches({ gateway, caller }: Reader, name: FeedName, cursor: bigint, signal: AbortSignal) {
  for await (const event of gateway.readFeed(caller.index, name, { cursor: cursor - 1n }, signal)) {
    if (event.kind !== "progress" || event.cursor >= cursor) return true;
    if (event.isCurrent) break;
  }
  return false;
}

/** Describes a gap to the client. `from` is the cursor to continue from. */
export function describeGone(gone: CallerEvent & Gone) {
  const { restoredHeight, shard, detail } = gone;
  const from = gone.write(gone);
  return { detail: `${detail}. Go on from cursor ${from}`, from, restoredHeight, shard };
}
