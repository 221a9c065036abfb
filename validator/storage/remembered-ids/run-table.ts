/**
 * Maps an id's hashes to the runs that may hold it: a cuckoo filter (Fan, Andersen, Kaminsky & Mitzenmacher 2014) whose
 * 16-bit slots have 11 bits of fingerprint and a run's number, 1 to 31. A lookup reads two buckets of four slots, however
 * many ids there are. It never misses an id; in a full table it names a run for one absent id in 300.
 */
import { indexWords } from "./pages.ts";

export interface RunTable {
  /** Number of ids of the window for which the table is made. */
  readonly capacity: number;
  readonly slots: Uint16Array;
  /** The same memory, two words for each bucket. */
  readonly words: Int32Array;
  /** Buckets for each value of a hash. */
  readonly scale: number;
  /** A bit for each run's number in use. Slots with other numbers count as free. */
  live: number;
  /** Ids of dropped runs. They are used again once a sweep has cleared their slots. */
  dropped: number;
  /** The dropped numbers that the current sweep clears, and its next slot. */
  sweeping: number;
  swept: number;
  /** Slots for which no place was found, with one of their buckets. Practically always empty. */
  stash: { readonly bucket: number; readonly slot: number }[];
}

/** Keeps the number of slots below 2^31. A greater capacity takes several tables. */
export const maxTableIds = 1_600_000_000;
/** Runs in a full window. The other three numbers are for the open run, a partly forgotten one, and one being swept. */
export const runsPerTable = 28;
/** Ids that a table takes for each of its capacity: the oldest run stays until all its ids are forgotten. */
export const tableHeadroom = 1.05;
const maxLoad = 0.86;
/** Both buckets of an id are among so many, 16 KiB, so that rows in hash order are added within the cache. */
const groupBuckets = 2_048;
const maxKicks = 500;
/** Slots swept for each id added, so that a sweep ends well before the next run begins. */
const sweepShare = 64;

/** Creates a table of 2.44 bytes per id. One that is not `searchable` has no slots and only hands out numbers. */
export function createRunTable(capacity: number, searchable: boolean): RunTable {
  const buckets = searchable ? Math.ceil((capacity * tableHeadroom) / maxLoad / 4 / groupBuckets) * groupBuckets : 0;
  const slots = new Uint16Array(4 * buckets);
  const words = new Int32Array(slots.buffer);
  return { capacity, slots, words, scale: buckets / 2 ** 32, live: 0, dropped: 0, sweeping: 0, swept: 0, stash: [] };
}

/**
 * The second bucket is among 32, 128, 512 or 2,048, by the fingerprint. Near ones are in the same page of memory, and
 * far ones even out the load (Wang, Zhou, Shi & Qian 2019, vacuum filters).
 */
const otherBucket = (bucket: number, print: number) =>
  bucket ^ (Math.imul(print + 1, 0x9e3779b1) >>> (21 + 2 * (print & 3)) || 1);
const matches = (word: number, print: number) =>
  (((word >>> 5) & 0x7ff) === print ? 1 << word : 0) | (word >>> 21 === print ? 1 << (word >>> 16) : 0);

/** Returns a bit for each run that may have the lookup id that begins at `at`. */
export function runsOf({ words, scale, live, stash }: RunTable, ids: Uint32Array, at: number): number {
  const print = ids[at + 6]! >>> 21;
  const a = (ids[at]! * scale) | 0;
  const b = otherBucket(a, print);
  let runs = matches(words[2 * a]!, print) | matches(words[2 * a + 1]!, print);
  runs |= matches(words[2 * b]!, print) | matches(words[2 * b + 1]!, print);
  if (stash.length > 0) for (const { bucket, slot } of stash) if (bucket === a || bucket === b) runs |= 1 << slot;
  return runs & live;
}

/** Reads both buckets of lookup ids, `stride` words each, and returns a number that depends on all of them. */
export function prefetchBuckets({ words, scale }: RunTable, ids: Uint32Array, stride: number): number {
  let read = 0;
  for (let at = 0; at < ids.length; at += stride) {
    const bucket = (ids[at]! * scale) | 0;
    read ^= words[2 * bucket]! ^ words[2 * otherBucket(bucket, ids[at + 6]! >>> 21)]!;
  }
  return read;
}

/** Puts the slot into the bucket if that has room. Finds the place without branches, which would be mispredicted. */
function put({ slots, words, live }: RunTable, bucket: number, slot: number): boolean {
  const low = words[2 * bucket]!;
  const high = words[2 * bucket + 1]!;
  const free =
    ((~live >>> low) & 1) |
    (((~live >>> (low >>> 16)) & 1) << 1) |
    (((~live >>> high) & 1) << 2) |
    (((~live >>> (high >>> 16)) & 1) << 3);
  if (free === 0) return false;
  slots[4 * bucket + 31 - Math.clz32(free)] = slot;
  return true;
}

/** Places a slot whose first bucket is full, moving others to their second buckets as needed. */
function displace(table: RunTable, full: number, first: number): void {
  const { slots } = table;
  let bucket = full;
  let slot = first;
  for (let kicks = 0, draw = full ^ first; kicks < maxKicks; kicks++) {
    bucket = otherBucket(bucket, slot >>> 5);
    if (put(table, bucket, slot)) return;
    draw = (Math.imul(draw, 1_664_525) + 1_013_904_223) | 0;
    const at = 4 * bucket + (draw >>> 30);
    const moved = slots[at]!;
    slots[at] = slot;
    slot = moved;
  }
  table.stash.push({ bucket, slot });
}

/** Words of the rows whose buckets are read ahead (`prefetch.ts`), and where the result goes. */
const aheadWords = 512 * indexWords;
const prefetched = new Int32Array(1);

/** Adds the ids of index rows to a run. */
export function addToTable(table: RunTable, rows: Uint32Array, number: number): void {
  const { words, scale } = table;
  if (words.length === 0) return;
  for (let from = 0; from < rows.length; from += aheadWords) {
    const to = Math.min(rows.length, from + aheadWords);
    let read = 0;
    for (let at = from; at < to; at += indexWords) read ^= words[2 * ((rows[at]! * scale) | 0)]!;
    prefetched[0] = read;
    for (let at = from; at < to; at += indexWords) {
      const bucket = (rows[at]! * scale) | 0;
      const slot = ((rows[at + 1]! >>> 21) << 5) | number;
      if (!put(table, bucket, slot)) displace(table, bucket, slot);
    }
  }
  sweep(table, (rows.length / indexWords) * sweepShare);
}

function sweep(table: RunTable, count: number): void {
  table.sweeping ||= table.dropped;
  const { slots, sweeping } = table;
  if (sweeping === 0) return;
  const end = Math.min(slots.length, table.swept + count);
  for (let at = table.swept; at < end; at++) if ((sweeping >>> slots[at]!) & 1) slots[at] = 0;
  table.swept = end;
  if (end === slots.length) Object.assign(table, { dropped: table.dropped & ~sweeping, sweeping: 0, swept: 0 });
}

export const hasFreeNumber = ({ live }: RunTable): boolean => live !== ~1;

/** Returns the number for a new run. Requires `hasFreeNumber`. */
export function takeNumber(table: RunTable): number {
  if ((table.live | table.dropped) === ~1) sweep(table, table.slots.length);
  const number = 31 - Math.clz32(~(table.live | table.dropped));
  table.live |= 1 << number;
  return number;
}

export function dropNumber(table: RunTable, number: number): void {
  table.live &= ~(1 << number);
  table.dropped |= 1 << number;
  table.stash = table.stash.filter(({ slot }) => (slot & 31) !== number);
}
