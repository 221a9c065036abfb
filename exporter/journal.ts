/**
 * An append-only journal for sinks that cannot query their bookings. After a restore no source has the lost blocks, so
 * the sink itself must know what to reverse. Links lead backwards through the items that have not been reversed.
 */

import { type Cursor, type Movement, type Restore, rewind } from "./cursor.ts";

/** The items of the entry at position `at` up to `height`, which is that of one of them. */
export interface JournalLink {
  readonly at: number;
  readonly height: number;
}

export interface JournalEntry<Item> {
  readonly previous?: JournalLink | undefined;
  /** Ascending by height. */
  readonly items: readonly Item[];
}

/** Both are absent in an empty sink. */
export interface JournalState {
  readonly cursor?: Cursor | undefined;
  readonly top?: JournalLink | undefined;
}

/** While this holds, nothing but the rest of the reversals may be written. */
export const isReversing = ({ cursor, top }: JournalState): boolean => (top?.height ?? 0) > (cursor?.height ?? 0);

/** Returns what identifies a cursor. */
export const positionOf = (cursor: Pick<Cursor, "chainId" | "height"> | undefined): string =>
  cursor ? `${cursor.chainId}:${cursor.height}` : "";

/** Returns the linked items above `height`, and the link to those that remain. */
export function unwind<Item extends { readonly height: number }>(
  link: JournalLink,
  entry: JournalEntry<Item>,
  height: number,
) {
  const kept = entry.items.findLast((item) => item.height <= height);
  return {
    lost: entry.items.filter((item) => height < item.height && item.height <= link.height),
    top: kept ? { at: link.at, height: kept.height } : entry.previous,
  };
}

/**
 * Returns the state after some reversals. Until the last one the cursor stays on its chain, at the restored height, so
 * any exporter of this or a later restore resumes them.
 */
export function afterReversals(restore: Restore, lost: Iterable<Movement>, top: JournalLink | undefined) {
  const { before, to } = restore;
  if (!top || top.height <= to.height) return { cursor: rewind(restore, lost), top };
  const { accounts } = rewind({ ...restore, to: { ...to, height: Number.POSITIVE_INFINITY } }, lost);
  return { cursor: { ...before, height: to.height, accounts }, top };
}
