/** Reads a caller's feed, for both transports. */

import type { Directory } from "../chain/participant-directory.ts";
import type { PublicFeed } from "../delivery/block-places.ts";
import { formatCursor, type Gone, parseCursor, placeOf } from "../delivery/feed-cursor.ts";
import type { FeedEvent } from "../delivery/lanes.ts";
import { REAUTHENTICATE_MS, type Refusal, reauthenticate, refuse } from "./authentication.ts";
import { checkCursorHeight } from "./cursor-height.ts";
import type { Exchange } from "./exchange.ts";

export const TOO_MANY_STREAMS = refuse(429, "too many readers wait");

interface FeedRequest {
  readonly name: PublicFeed;
  /** The cursor as the client sent it. */
  readonly from: string;
  /** Ends the feed at once. */
  readonly signal: AbortSignal;
  /** Ends the feed once it is up to date. */
  readonly stopWaiting: AbortSignal;
}

/** Yields the feed's events. A refusal or a gap is the last one. The exchange must hold the place of a stream. */
export async function* readCallerFeed(
  exchange: Exchange,
  { name, from, signal, stopWaiting }: FeedRequest,
): AsyncGenerator<FeedEvent | Refusal> {
  const { gateway, caller } = exchange;
  const start = parseCursor(gateway.scopeOf(caller.index).directory, from);
  if (start?.kind !== "ok") return yield start ?? refuse(400, "the place to read from is not a cursor");
  const unreached = await checkCursorHeight(exchange, placeOf(start.cursor).height);
  const isValid = !unreached || (await feedReaches(exchange, name, start.cursor, signal));
  if (signal.aborted) return;
  if (!isValid) return yield unreached;
  const ended = new AbortController();
  let isCurrent = false;
  let refusal: Refusal | undefined;
  const check = () => {
    refusal ??= reauthenticate(gateway, caller);
    if (refusal || signal.aborted || (isCurrent && stopWaiting.aborted)) ended.abort();
  };
  const timer = setInterval(check, REAUTHENTICATE_MS);
  for (const each of [signal, stopWaiting]) each.addEventListener("abort", check);
  try {
    for await (const event of gateway.readFeed(caller.index, name, start, ended.signal)) {
      isCurrent = event.kind === "progress" && event.isCurrent;
      check();
      if (!refusal) yield event;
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
async function feedReaches({ gateway, caller }: Exchange, name: PublicFeed, cursor: bigint, signal: AbortSignal) {
  for await (const event of gateway.readFeed(caller.index, name, { cursor: cursor - 1n }, signal)) {
    if (event.kind !== "progress" || event.cursor >= cursor) return true;
    if (event.isCurrent) break;
  }
  return false;
}

/** Describes a gap to the client. `from` is the cursor to continue from. */
export function describeGone(chain: Directory, gone: Gone) {
  const { cursor, restoredHeight, detail } = gone;
  const from = cursor === 0n ? "0" : formatCursor(chain, gone);
  return { detail: `${detail}. Go on from cursor ${from}`, from, restoredHeight };
}
