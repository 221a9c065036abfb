/** Decides from a reader's cursor which entries come next, or tells why none can and where to go on. */

import { type Answer, problem } from "../runtime/responses.ts";
import type { RecordedChain } from "../store/chain-folders.ts";
import { afterBlock, type Feed } from "./feed.ts";

/** A feed with the chain that its entries are from. */
export interface FeedOfChain {
  readonly feed: Feed;
  readonly chain: RecordedChain | undefined;
  /** Returns whether a cursor is of an earlier chain; absent if there was none. */
  readonly isEarlier?: (cursor: number) => Promise<boolean>;
}

/** A part of a feed, and how its cursors are written. */
export interface Reading extends FeedOfChain {
  /** Entries above this cursor are wanted, up to and including `last`. */
  readonly cursor: number;
  readonly last: number;
}

/**
 * Returns what a cursor begins with: nothing, unless the chain continues another one. The two use the same heights, so
 * without this mark a cursor of the old chain would hide payments of the new one.
 */
const markOf = (chain: RecordedChain | undefined): string => (chain?.restored ? `${chain.id.slice(0, 8)}-` : "");

/** Returns a cursor as readers see it. */
export const cursorText = (chain: RecordedChain | undefined, cursor: number): string => `${markOf(chain)}${cursor}`;

const FORM = /^([0-9a-f]{8}-)?(\d{1,16})$/;

/** `former`: opens the feed of the chain that this one continues; undefined if this gateway has none. */
export async function readingFrom(
  from: string,
  { feed, chain, isEarlier }: FeedOfChain,
  former: () => Promise<FeedOfChain | undefined>,
): Promise<Reading | Answer> {
  const [, mark = "", digits = ""] = FORM.exec(from) ?? [];
  if (digits === "") return problem(400, "`from` is not a cursor");
  const cursor = Number(digits);
  if (cursor === 0 || (mark === markOf(chain) && !(await isEarlier?.(cursor)))) {
    const oldest = cursor === 0 ? 0 : await feed.oldest();
    if (cursor >= oldest) return { feed, chain, cursor, last: Number.POSITIVE_INFINITY };
    return goOn(`the feed is kept from cursor ${cursorText(chain, oldest)} on`, cursorText(chain, oldest));
  }
  if (chain?.restored === undefined) return goOn("the cursor is of another chain: read from the beginning", "0");
  const { height } = chain.restored;
  const before = await former();
  // What had settled up to the checkpoint still counts, so readers get the rest of it first.
  if (before && mark === markOf(before.chain)) {
    const rest = { ...before, cursor, last: afterBlock(height) };
    if (await hasEntry(rest)) return rest;
  }
  const next = cursorText(chain, afterBlock(height));
  const lost = before ? "`lost=true` lists them" : "this gateway does not know them";
  const unread = !before && cursor < afterBlock(height) ? " Payments up to that block are not in this feed." : "";
  return goOn(
    `the ledger was restored as of block ${height}: entries of later blocks count only if they come again (${lost}).${unread} Go on from cursor ${next}`,
    next,
    { restoredHeight: height },
  );
}

/** Returns what the feed told before the restoration and the restored ledger does not have. */
export async function lostFrom(
  from: string,
  chain: RecordedChain | undefined,
  former: () => Promise<FeedOfChain | undefined>,
): Promise<Reading | Answer> {
  const before = chain?.restored && (await former());
  if (!before || !chain.restored) return problem(404, "this gateway has no records from before a restoration");
  const [, mark = "", digits = ""] = FORM.exec(from) ?? [];
  if (digits === "" || (digits !== "0" && mark !== markOf(before.chain)))
    return problem(400, "`from` is not a cursor of these");
  const cursor = Math.max(Number(digits), afterBlock(chain.restored.height));
  return { ...before, cursor, last: Number.POSITIVE_INFINITY };
}

async function hasEntry({ feed, cursor, last }: Reading): Promise<boolean> {
  const [first] = (await feed.read(await feed.after(cursor), 1)) ?? [];
  return first !== undefined && first.cursor <= last;
}

/** Returns the cursor after which entries follow that the reader would miss the way to: undefined if none is missing. */
export function gapBetween({ feed, chain }: FeedOfChain, cursor: number, next: number): Answer | undefined {
  const isBetween = ([, last]: readonly [number, number]) => cursor < afterBlock(last) && afterBlock(last) < next;
  const gap = cursor > 0 && (chain?.gaps.find(isBetween) ?? feed.gaps.find(isBetween));
  if (!gap) return undefined;
  const [first, last] = gap;
  const after = cursorText(chain, afterBlock(last));
  return goOn(
    `no validator had blocks ${first} to ${last} any more: this feed lacks their payments. Go on from cursor ${after}`,
    after,
  );
}

/** Tells a reader that its cursor leads nowhere, and the one to go on from. */
function goOn(detail: string, from: string, more: Readonly<Record<string, number>> = {}): Answer {
  return { ...problem(410, detail), body: `${JSON.stringify({ status: 410, detail, from, ...more })}\n` };
}
