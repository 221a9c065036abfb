/** Hashes remembered ids, and holds the newest ones in memory until they are written to a file. */
import {
  detailIn,
  fullHeight,
  heightWord,
  identityMask,
  placeOf,
  placeWord,
  positionIn,
  tagOf,
  tagWord,
} from "../../../protocol/ledger/state/remembered-ids/layout.ts";
import type { IdLocation } from "../../../protocol/ledger/state/remembered-ids/store.ts";
import { bytesOf, entryWords, indexWords } from "./pages.ts";

/**
 * Secret for each volume, so that an attacker cannot choose UETRs that collide. 12 words: odd multipliers and offsets.
 */
export type HashSeed = Uint32Array;
export const seedWords = 12;

export function hashSeed(bytes: Uint8Array): HashSeed {
  const words = new Uint32Array(seedWords);
  for (let i = 0; i < seedWords; i++) {
    words[i] = (bytes[4 * i]! | (bytes[4 * i + 1]! << 8) | (bytes[4 * i + 2]! << 16) | (bytes[4 * i + 3]! << 24)) >>> 0;
  }
  for (let i = 0; i < 6; i++) words[i]! |= 1;
  return words;
}

/** Returns the hash that orders a file's index. */
export function hashId(s: HashSeed, a: number, b: number, c: number, d: number, e: number): number {
  let h = Math.imul(a ^ s[6]!, s[0]!);
  h = Math.imul((h ^ (h >>> 15)) + b + s[7]!, s[1]!);
  h = Math.imul((h ^ (h >>> 13)) + c + s[8]!, s[2]!);
  h = Math.imul((h ^ (h >>> 16)) + d + s[9]!, s[3]!);
  h = Math.imul((h ^ (h >>> 15)) + (e & identityMask) + s[10]!, s[4]!);
  h = Math.imul(h ^ (h >>> 14), s[5]!);
  return (h ^ (h >>> 16)) >>> 0;
}

/** Returns a second hash, for fingerprints: a window may have more ids than one hash has values. */
export const secondaryHash = (s: HashSeed, a: number, b: number, c: number, d: number, e: number): number =>
  hashId(s, d ^ s[11]!, c, b, a, e);

/** Ids in the order of their execution, with an open-addressed table small enough for the processor's cache. */
export interface IdTable {
  entries: Uint32Array;
  /** An index row for each entry, in the same order. */
  index: Uint32Array;
  /**
   * By the low bits of a hash: its other bits, and below them its entry's number + 1; 0 if free. At most half are taken.
   */
  slots: Int32Array;
  count: number;
  /** Greatest height of an entry. */
  newest: number;
}

/** Creates a table for at least so many ids. It grows, because within a block it must take every id. */
export function createTable(ids: number): IdTable {
  const size = 2 ** Math.ceil(Math.log2(ids));
  const entries = new Uint32Array(size * entryWords);
  const index = new Uint32Array(size * indexWords);
  return { entries, index, slots: new Int32Array(2 * size), count: 0, newest: 0 };
}

/** Looks up the id that begins at `at` of `ids` (`prefetch.ts`), in blocks above `forgotten`. */
export function findInTable(table: IdTable, ids: Uint32Array, at: number, forgotten: number): IdLocation | undefined {
  const { slots } = table;
  const mask = slots.length - 1;
  for (let slot = ids[at]! & mask; slots[slot] !== 0; slot = (slot + 1) & mask) {
    const entry = (slots[slot]! & mask) - 1;
    if (((slots[slot]! ^ ids[at]!) & ~mask) !== 0 || !isSameId(table.entries, entry * entryWords, ids, at + 1))
      continue;
    const found = locationAt(table.entries, entry * entryWords, table.newest);
    if (found.height > forgotten) return found;
  }
  return undefined;
}

/** Returns whether the entries that begin at these words have the same id. */
export const isSameId = (a: Uint32Array, i: number, b: Uint32Array, j: number): boolean =>
  a[i] === b[j] &&
  a[i + 1] === b[j + 1] &&
  a[i + 2] === b[j + 2] &&
  a[i + 3] === b[j + 3] &&
  ((a[i + 4]! ^ b[j + 4]!) & identityMask) === 0;

/** Reads the entry that begins at this word. `newest`: the greatest height in its table or file. */
export const locationAt = (words: Uint32Array, at: number, newest: number): IdLocation => ({
  height: fullHeight(words[at + heightWord]!, newest),
  position: positionIn(words[at + placeWord]!),
  detail: detailIn(words[at + tagWord]!, words[at + placeWord]!),
});

/** Adds the id that begins at `id` of `ids`, which the table must not have, unless forgotten. Heights ascend. */
export function insertEntry(
  table: IdTable,
  ids: Uint32Array,
  id: number,
  height: number,
  position: number,
  detail: number,
): void {
  if (2 * table.count === table.slots.length) growTable(table);
  const { entries, index, count } = table;
  const at = count * entryWords;
  entries[at] = ids[id + 1]!;
  entries[at + 1] = ids[id + 2]!;
  entries[at + 2] = ids[id + 3]!;
  entries[at + 3] = ids[id + 4]!;
  entries[at + tagWord] = ids[id + 5]! | tagOf(0, 0, detail);
  entries[at + heightWord] = height;
  entries[at + placeWord] = placeOf(position, detail);
  index[count * indexWords] = ids[id]!;
  index[count * indexWords + 1] = ids[id + 6]!;
  link(table, table.count++);
  table.newest = height;
}

/**
 * Adds a peer's entries in block order, of heights up to `newest`, only to be written. They get no slots: a peer could
 * repeat one id, and each copy would probe past all others.
 */
export function appendEntries(table: IdTable, seed: HashSeed, bytes: Uint8Array, newest: number): void {
  const start = table.count * entryWords;
  const end = start + bytes.length / 4;
  while (end > table.entries.length) growTable(table);
  const words = table.entries.subarray(start, end);
  bytesOf(words).set(bytes);
  for (let at = 0; at < words.length; at += entryWords) {
    const a = words[at]! | 0;
    const b = words[at + 1]! | 0;
    const c = words[at + 2]! | 0;
    const d = words[at + 3]! | 0;
    table.index[table.count * indexWords] = hashId(seed, a, b, c, d, words[at + tagWord]! | 0);
    table.index[table.count * indexWords + 1] = secondaryHash(seed, a, b, c, d, words[at + tagWord]! | 0);
    table.index[table.count * indexWords + 2] = table.count++;
  }
  if (words.length > 0) table.newest = fullHeight(words[words.length - entryWords + heightWord]!, newest);
}

function link({ slots, index }: IdTable, entry: number): void {
  const mask = slots.length - 1;
  let slot = index[entry * indexWords]! & mask;
  while (slots[slot] !== 0) slot = (slot + 1) & mask;
  slots[slot] = (index[entry * indexWords]! & ~mask) | (entry + 1);
  index[entry * indexWords + 2] = entry;
}

function growTable(table: IdTable): void {
  const { entries, index, slots } = createTable(table.slots.length);
  entries.set(table.entries);
  index.set(table.index);
  const linked = table.slots;
  Object.assign(table, { entries, index, slots });
  for (const slot of linked) if (slot !== 0) link(table, (slot & (linked.length - 1)) - 1);
}

/** Removes the oldest `count` entries. */
export function dropOldest(table: IdTable, count: number): void {
  table.entries.copyWithin(0, count * entryWords, table.count * entryWords);
  table.index.copyWithin(0, count * indexWords, table.count * indexWords);
  table.count -= count;
  table.slots.fill(0);
  for (let entry = 0; entry < table.count; entry++) link(table, entry);
}

/** Reads the first slot of lookup ids, `stride` words each, and returns a number that depends on all of them. */
export function prefetchSlots({ slots }: IdTable, ids: Uint32Array, stride: number): number {
  let read = 0;
  for (let at = 0; at < ids.length; at += stride) read ^= slots[ids[at]! & (slots.length - 1)]!;
  return read;
}
