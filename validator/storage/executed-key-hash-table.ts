/**
 * Executed keys in memory: hashing, the open-addressed table of the newest ones, and the Bloom filters over all.
 * An entry is seven 32-bit words (`protocol/ledger/executed-key-layout.ts`); in tables an eighth, its hash, leads.
 */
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
} from "../../protocol/ledger/executed-key-layout.ts";
import type { KeyLocation } from "../../protocol/ledger/types.ts";

/** Number of words in a segment's entry: 28 bytes. */
export const entryWords = 7;
/** Number of words in a slot: an entry after its hash. */
export const slotWords = 8;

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

/** Returns the hash that orders a table and a segment. */
export function hashKey(s: HashSeed, a: number, b: number, c: number, d: number, e: number): number {
  let h = Math.imul(a ^ s[6]!, s[0]!);
  h = Math.imul((h ^ (h >>> 15)) + b + s[7]!, s[1]!);
  h = Math.imul((h ^ (h >>> 13)) + c + s[8]!, s[2]!);
  h = Math.imul((h ^ (h >>> 16)) + d + s[9]!, s[3]!);
  h = Math.imul((h ^ (h >>> 15)) + (e & identityMask) + s[10]!, s[4]!);
  h = Math.imul(h ^ (h >>> 14), s[5]!);
  return (h ^ (h >>> 16)) >>> 0;
}

/** Returns a second, mostly independent hash, which selects the filter's block. */
export function secondaryHash(s: HashSeed, h: number, a: number, d: number): number {
  let g = Math.imul(h ^ s[11]!, s[3]!) + Math.imul(a + s[9]!, s[0]!);
  g = Math.imul((g ^ (g >>> 15)) + d, s[1]!);
  return (g ^ (g >>> 16)) >>> 0;
}

/** An open-addressed table indexed by the hash's top bits, so that a walk over the slots is nearly in hash order. */
export interface KeyTable {
  /** `slotWords` words for each slot. In a free slot, the tag is 0. */
  words: Uint32Array;
  shift: number;
  count: number;
  /** Greatest height of an entry. */
  newest: number;
}

export function createTable(slots: number): KeyTable {
  return { words: allocateCacheAligned(slots * slotWords), shift: 32 - Math.log2(slots), count: 0, newest: 0 };
}

/**
 * Returns words that begin with a line of the processor's cache, 64 bytes. glibc puts 16 bytes before large memory:
 * without the gap every second slot and every block of a filter would be in two lines, and a key would wait for both.
 * With another allocator only time is lost.
 */
function allocateCacheAligned(count: number): Uint32Array {
  const gap = 64 - 16;
  return new Uint32Array(new ArrayBuffer(gap + 4 * count), gap, count);
}

/**
 * A key that is looked up is eight words of an array: the first six of its slot, then its second hash. Returns the
 * offset in the table's words of its slot, or the complement (~) of the free slot where it belongs. Entries of blocks
 * up to `forgotten` do not count.
 */
export function findSlot(
  { words, shift, newest }: KeyTable,
  keys: Uint32Array,
  key: number,
  forgotten: number,
): number {
  const mask = words.length - 1;
  let at = (keys[key]! >>> shift) * slotWords;
  while (words[at + 5] !== 0) {
    if (
      words[at] === keys[key] &&
      isSameKey(words, at + 1, keys, key + 1) &&
      fullHeight(words[at + 6]!, newest) > forgotten
    )
      return at;
    at = (at + slotWords) & mask;
  }
  return ~at;
}

/** Returns whether the entries that begin at these words have the same key. */
export const isSameKey = (a: Uint32Array, i: number, b: Uint32Array, j: number): boolean =>
  a[i] === b[j] &&
  a[i + 1] === b[j + 1] &&
  a[i + 2] === b[j + 2] &&
  a[i + 3] === b[j + 3] &&
  ((a[i + 4]! ^ b[j + 4]!) & identityMask) === 0;

/** Reads the entry that begins at this word. `newest`: the greatest height in its table or file. */
export const locationAt = (words: Uint32Array, at: number, newest: number): KeyLocation => ({
  height: fullHeight(words[at + heightWord]!, newest),
  position: positionIn(words[at + placeWord]!),
  detail: detailIn(words[at + tagWord]!, words[at + placeWord]!),
});

/** Adds the key that begins at `key` of `keys`, which the table must not have, unless forgotten. */
export function insertEntry(
  table: KeyTable,
  keys: Uint32Array,
  key: number,
  height: number,
  position: number,
  detail: number,
): void {
  if (table.count * slotWords * 8 >= table.words.length * 5) growTable(table);
  const { words, shift } = table;
  let at = (keys[key]! >>> shift) * slotWords;
  while (words[at + 5] !== 0) at = (at + slotWords) & (words.length - 1);
  for (let i = 0; i < 5; i++) words[at + i] = keys[key + i]!;
  words[at + 5] = keys[key + 5]! | tagOf(0, 0, detail);
  words[at + 6] = height;
  words[at + 7] = placeOf(position, detail);
  table.count++;
  if (height > table.newest) table.newest = height;
}

/** Doubles the slots once five of eight are taken. Within a block the table must take every key. */
function growTable(table: KeyTable): void {
  moveTable(table, createTable((table.words.length / slotWords) * 2));
}

/** Moves a table's entries into the slots of an empty one, which has room for them. These are its slots from now on. */
export function moveTable(table: KeyTable, { words, shift }: KeyTable): void {
  const old = table.words;
  const mask = words.length - 1;
  for (let from = 0; from < old.length; from += slotWords) {
    if (old[from + 5] === 0) continue;
    let at = (old[from]! >>> shift) * slotWords;
    while (words[at + 5] !== 0) at = (at + slotWords) & mask;
    for (let i = 0; i < slotWords; i++) words[at + i] = old[from + i]!;
  }
  table.words = words;
  table.shift = shift;
}

/**
 * A Bloom filter that keeps all bits of a key in one block of 512 bits, so that a lookup touches one cache line (Putze,
 * Sanders & Singler 2007).
 */
export interface KeyFilter {
  readonly bits: Uint32Array;
  readonly shift: number;
}

const hashes = 7;
const blockWords = 16;

/** Creates a filter with at least so many bits for each key. With 12, less than one answer in a hundred is false. */
export function createFilter(keys: number, bitsPerKey = 12): KeyFilter {
  let blocks = 2;
  while (blocks * 512 < keys * bitsPerKey) blocks *= 2;
  return { bits: allocateCacheAligned(blocks * blockWords), shift: 32 - Math.log2(blocks) };
}

/**
 * Returns the number whose top nine bits select a key's next bit in its block. Equal steps instead of this product would
 * let keys share several bits, and give two fifths more false answers. Each of those reads the disk.
 */
const nextBit = (bit: number): number => Math.imul(bit, 0x9e3779b9);

export function mayContain(filter: KeyFilter, h: number, g: number): boolean {
  const { bits } = filter;
  const base = (g >>> filter.shift) * blockWords;
  for (let i = 0, bit = h | 0; i < hashes; i++, bit = nextBit(bit))
    if ((bits[base + (bit >>> 28)]! & (1 << (bit >>> 23))) === 0) return false;
  return true;
}

export function addToFilter(filter: KeyFilter, h: number, g: number): void {
  const { bits } = filter;
  const base = (g >>> filter.shift) * blockWords;
  for (let i = 0, bit = h | 0; i < hashes; i++, bit = nextBit(bit)) bits[base + (bit >>> 28)]! |= 1 << (bit >>> 23);
}

/**
 * Returns a key's bits in the filter of a single file. All three are in the word that the hash's top bits select, so a
 * file's keys, which come in hash order, fill the filter from its beginning to its end. Two to eight answers in a
 * hundred are false, which is enough for the few keys that the run's filter lets through.
 */
const fileBits = (h: number): number => (1 << h) | (1 << (h >>> 5)) | (1 << (h >>> 10));

export const createFileFilter = (keys: number): KeyFilter => createFilter(keys, 6);

export function mayFileContain({ bits, shift }: KeyFilter, h: number): boolean {
  return (fileBits(h) & ~bits[h >>> (shift - 4)]!) === 0;
}

export function addToFileFilter({ bits, shift }: KeyFilter, h: number): void {
  bits[h >>> (shift - 4)]! |= fileBits(h);
}

/** Reads both ends of each key's block, and returns a number that depends on all of them. */
export function prefetchFilterBlocks({ bits, shift }: KeyFilter, keys: Uint32Array): number {
  let read = 0;
  for (let at = 0; at < keys.length; at += slotWords) {
    const block = (keys[at + 6]! >>> shift) * blockWords;
    read ^= bits[block]! ^ bits[block + blockWords - 1]!;
  }
  return read;
}

/**
 * Reads the slot at which the search for each key begins and the next one, to which it often goes on. Returns a number
 * that depends on all of them.
 */
export function prefetchSlots({ words, shift }: KeyTable, keys: Uint32Array): number {
  const mask = words.length - 1;
  let read = 0;
  for (let at = 0; at < keys.length; at += slotWords) {
    const slot = (keys[at]! >>> shift) * slotWords;
    read ^= words[slot]! ^ words[(slot + slotWords) & mask]!;
  }
  return read;
}

/** Slots whose entries are sorted at a time: 256 KiB, which stay in a core's cache until they are copied. */
const sortChunkSlots = 8_192;

/** Yields the slots of a table's entries in hash order, a few thousand at a time. */
export function* slotsInOrder({ words, shift }: KeyTable): Generator<Uint32Array> {
  const slots = words.length / slotWords;
  for (let from = 0; from < slots; from += sortChunkSlots) {
    const to = Math.min(from + sortChunkSlots, slots);
    const found: number[] = [];
    // An entry whose own slot was taken is before the next free one, which may be after the table's end and beginning.
    for (let at = from, isTaken = true; at < to || isTaken; at++) {
      const slot = (at & (slots - 1)) * slotWords;
      isTaken = words[slot + 5] !== 0;
      const own = words[slot]! >>> shift;
      if (isTaken && own >= from && own < to && own <= at && at - own < slots) found.push(slot);
    }
    const order = new Uint32Array(found);
    insertionSort(words, order);
    yield order;
  }
}

/**
 * Returns the slots of the first `count` entries in hash order: one pass into as many buckets as entries, then a sort.
 */
export function sortedSlots(words: Uint32Array, count: number, low: number, span: number): Uint32Array {
  const starts = new Uint32Array(count + 1);
  const scale = count / span;
  const end = count * slotWords;
  for (let slot = 0; slot < end; slot += slotWords) starts[Math.floor((words[slot]! - low) * scale) + 1]!++;
  for (let i = 0; i < count; i++) starts[i + 1]! += starts[i]!;
  const order = new Uint32Array(count);
  for (let slot = 0; slot < end; slot += slotWords) {
    order[starts[Math.floor((words[slot]! - low) * scale)]!++] = slot;
  }
  insertionSort(words, order);
  return order;
}

/** Sorts slots by hash, then by place. An insertion sort is fast because each is already near its place. */
function insertionSort(words: Uint32Array, order: Uint32Array): void {
  for (let i = 1; i < order.length; i++) {
    const slot = order[i]!;
    const h = words[slot]!;
    let to = i;
    for (; to > 0; to--) {
      const before = order[to - 1]!;
      if (words[before]! < h || (words[before] === h && before < slot)) break;
      order[to] = before;
    }
    order[to] = slot;
  }
}
