/** Resolves a reader's cursor to a feed range, or to an error that names the cursor to resume from. */

import { type HttpResponse, problem } from "../runtime/http-responses.ts";
import type { RecordedChain } from "../store/chain-folders.ts";
import type { DelayableFeed } from "./delayed-messages.ts";
import { END_OF_FEED, lastCursorOfBlock } from "./feed.ts";

/** A feed with the chain that its entries are from. */
export interface ChainFeed {
  readonly feed: DelayableFeed;
  readonly chain: RecordedChain | undefined;
  /** Returns whether a cursor is of an earlier chain; absent if there was none. */
  readonly isEarlier?: (cursor: bigint) => Promise<boolean>;
}

/** A range of a feed, with the chain that determines its cursor format. */
export interface FeedRange extends ChainFeed {
  /** Entries above this cursor are wanted, up to and including `last`. */
  readonly cursor: bigint;
  readonly last: bigint;
}

/**
 * Returns the cursor prefix: empty unless the chain continues another. Both use the same heights, so without the prefix
 * a cursor of the old chain would skip payments of the new one.
 */
const cursorPrefix = (chain: RecordedChain | undefined): string => (chain?.restored ? `${chain.id.slice(0, 8)}-` : "");

/** Returns a cursor as readers see it. */
export const formatCursor = (chain: RecordedChain | undefined, cursor: bigint): string =>
  `${cursorPrefix(chain)}${cursor}`;

const CURSOR_PATTERN = /^([0-9a-f]{8}-)?(\d{1,22})$/;

/** `former`: opens the feed of the chain that this one continues; undefined if this gateway has none. */
export async function resolveCursor(
  from: string,
  { feed, chain, isEarlier }: ChainFeed,
  former: () => Promise<ChainFeed | undefined>,
): Promise<FeedRange | HttpResponse> {
  const [, prefix = "", digits = ""] = CURSOR_PATTERN.exec(from) ?? [];
  if (digits === "") return problem(400, "`from` is not a cursor");
  const cursor = BigInt(digits);
  if (cursor === 0n || (prefix === cursorPrefix(chain) && !(await isEarlier?.(cursor)))) {
    const oldest = cursor === 0n ? 0n : await feed.oldestCursor();
    if (cursor >= oldest) return { feed, chain, cursor, last: END_OF_FEED };
    return cursorGone(`the feed is kept from cursor ${formatCursor(chain, oldest)} on`, formatCursor(chain, oldest));
  }
  if (chain?.restored === undefined) return cursorGone("the cursor is of another chain: read from the beginning", "0");
  const { height } = chain.restored;
  const before = await former();
  // Entries up to the checkpoint remain valid, so readers get the rest of them first.
  if (before && prefix === cursorPrefix(before.chain)) {
    const rest = { ...before, cursor, last: lastCursorOfBlock(height) };
    if (await hasEntry(rest)) return rest;
  }
  const next = formatCursor(chain, lastCursorOfBlock(height));
  const lost = before ? "`lost=true` lists them" : "this gateway does not know them";
  const unread =
    !before && cursor < lastCursorOfBlock(height) ? " Payments up to that block are not in this feed." : "";
  return cursorGone(
    `the ledger was restored as of block ${height}: entries of later blocks count only if they come again (${lost}).${unread} Go on from cursor ${next}`,
    next,
    { restoredHeight: height },
  );
}

/** Returns the range of entries published before the restore that the restored ledger lacks. */
export async function resolveLostRange(
  from: string,
  chain: RecordedChain | undefined,
  former: () => Promise<ChainFeed | undefined>,
): Promise<FeedRange | HttpResponse> {
  const before = chain?.restored && (await former());
  if (!before || !chain.restored) return problem(404, "this gateway has no records from before a restoration");
  const [, prefix = "", digits = ""] = CURSOR_PATTERN.exec(from) ?? [];
  if (digits === "" || (digits !== "0" && prefix !== cursorPrefix(before.chain)))
    return problem(400, "`from` is not a cursor of these");
  const kept = lastCursorOfBlock(chain.restored.height);
  const cursor = BigInt(digits) > kept ? BigInt(digits) : kept;
  return { ...before, cursor, last: END_OF_FEED };
}

async function hasEntry({ feed, cursor, last }: FeedRange): Promise<boolean> {
  const [first] = (await feed.read(await feed.offsetAfter(cursor), 1)) ?? [];
  return first !== undefined && first.cursor <= last;
}

/** Returns a 410 response if blocks are missing between the two cursors; otherwise undefined. */
export function checkForGap({ feed, chain }: ChainFeed, cursor: bigint, next: bigint): HttpResponse | undefined {
  const isBetween = ([, last]: readonly [number, number]) =>
    cursor < lastCursorOfBlock(last) && lastCursorOfBlock(last) < next;
  const gap = cursor > 0 && (chain?.gaps.find(isBetween) ?? feed.gaps.find(isBetween));
  if (!gap) return undefined;
  const [first, last] = gap;
  const after = formatCursor(chain, lastCursorOfBlock(last));
  return cursorGone(
    `no validator had blocks ${first} to ${last} any more: this feed lacks their payments. Go on from cursor ${after}`,
    after,
  );
}

/** Builds the 410 response for an unusable cursor, with the cursor to resume from. */
function cursorGone(detail: string, from: string, more: Readonly<Record<string, number>> = {}): HttpResponse {
  return { ...problem(410, detail), body: `${JSON.stringify({ status: 410, detail, from, ...more })}\n` };
}
