/**
 * Immutable files of executed keys in hash order. Each page of 4,096 bytes has its own checksum, so a lookup reads and
 * verifies one page. The first hash of every page is kept in memory (one byte for 36 keys).
 */
import { crc32 } from "node:zlib";
import { fullHeight } from "../../protocol/ledger/executed-key-layout.ts";
import type { KeyLocation } from "../../protocol/ledger/types.ts";
import type { Disk, DiskFile } from "./disk-interface.ts";
import type { HashSeed, KeyFilter, KeyTable } from "./executed-key-hash-table.ts";
import {
  addToFileFilter,
  createFileFilter,
  entryWords,
  hashKey,
  isSameKey,
  locationAt,
  slotsInOrder,
  slotWords,
} from "./executed-key-hash-table.ts";
import { StorageFaultError } from "./storage-errors.ts";

export const pageBytes = 4096;
export const pageEntries = 146;
const pageWords = pageBytes / 4;
/** Pages read or written together. Votes wait while so many are filled, a few milliseconds. */
const writePages = 128;

export interface KeySegment {
  readonly number: number;
  readonly file: DiskFile;
  readonly count: number;
  readonly minHeight: number;
  readonly maxHeight: number;
  /** Entries of higher blocks are ignored: they were added after the checkpoint from which this file was restored. */
  readonly ceiling: number;
  /** First hash of each page. */
  readonly fences: Uint32Array;
  readonly filter: KeyFilter | undefined;
  /** `failed` also while a sync is under way. */
  sync: "due" | "failed" | "done";
}

export const noCeiling = Number.MAX_SAFE_INTEGER;

export interface SegmentWriter {
  /** Writes the entries in these slots, of heights up to `newest`. Their hashes must ascend, over all calls. */
  add(words: Uint32Array, slots: Uint32Array, newest: number): Promise<void>;
  finish(): Promise<KeySegment>;
  abandon(): Promise<void>;
}

export async function createSegmentWriter(
  disk: Disk,
  path: string,
  number: number,
  expected: number,
  withFilter: boolean,
): Promise<SegmentWriter> {
  if (await disk.exists(path)) await disk.remove(path);
  const file = await disk.open(path, { create: true });
  const filter = withFilter ? createFileFilter(expected) : undefined;
  const fences: number[] = [];
  /** Pages that are written together. The last one may have room left. */
  const pages = new Uint32Array(writePages * pageWords);
  let page = 0;
  let inPage = 0;
  let count = 0;
  let minHeight = noCeiling;
  let maxHeight = 0;

  const closePage = () => {
    sealPage(pages.subarray(page * pageWords, (page + 1) * pageWords), inPage, fences.length - 1);
    page++;
    inPage = 0;
  };
  const write = async () => {
    await file.append([new Uint8Array(pages.buffer, 0, page * pageBytes)]);
    page = 0;
  };
  return {
    add: async (words, slots, newest) => {
      for (let from = 0; from < slots.length; ) {
        if (inPage === 0) fences.push(words[slots[from]!]!);
        const some = slots.subarray(from, from + pageEntries - inPage);
        const heights = copyEntries(words, some, pages, page * pageWords + inPage * entryWords, filter, newest);
        minHeight = Math.min(minHeight, heights.min);
        maxHeight = Math.max(maxHeight, heights.max);
        from += some.length;
        inPage += some.length;
        if (inPage === pageEntries) closePage();
        if (page === writePages) await write();
      }
      count += slots.length;
    },
    finish: async () => {
      if (inPage > 0) closePage();
      if (page > 0) await write();
      const held = { count, minHeight, maxHeight, ceiling: noCeiling };
      return { number, file, ...held, fences: Uint32Array.from(fences), filter, sync: "due" };
    },
    abandon: async () => {
      await file.close();
      await disk.remove(path);
    },
  };
}

/**
 * Copies entries without their hashes, which it adds to the filter: word by word, because a loop takes longer. Returns
 * the range of their heights.
 */
function copyEntries(
  words: Uint32Array,
  slots: Uint32Array,
  to: Uint32Array,
  start: number,
  filter: KeyFilter | undefined,
  newest: number,
) {
  let min = newest;
  let max = 0;
  let at = start;
  for (let i = 0; i < slots.length; i++, at += entryWords) {
    const slot = slots[i]!;
    const height = fullHeight(words[slot + 6]!, newest);
    to[at] = words[slot + 1]!;
    to[at + 1] = words[slot + 2]!;
    to[at + 2] = words[slot + 3]!;
    to[at + 3] = words[slot + 4]!;
    to[at + 4] = words[slot + 5]!;
    to[at + 5] = height;
    to[at + 6] = words[slot + 7]!;
    if (height < min) min = height;
    if (height > max) max = height;
    if (filter) addToFileFilter(filter, words[slot]!);
  }
  return { min, max };
}

export async function writeSegment(disk: Disk, path: string, number: number, table: KeyTable): Promise<KeySegment> {
  const writer = await createSegmentWriter(disk, path, number, table.count, true);
  try {
    for (const slots of slotsInOrder(table)) await writer.add(table.words, slots, table.newest);
    return await writer.finish();
  } catch (error) {
    await writer.abandon().catch(() => {});
    throw error;
  }
}

/** Completes a page, which may have held other entries before. */
function sealPage(page: Uint32Array, count: number, index: number): void {
  page.fill(0, count * entryWords);
  page[pageWords - 2] = count;
  page[pageWords - 1] = crc32(new Uint8Array(page.buffer, page.byteOffset, pageBytes - 4), index);
}

/** Returns the number of entries in a page. Throws a `corrupt` fault if the page does not match its checksum. */
export function checkPage(page: Uint32Array, index: number, path: string): number {
  const bytes = new Uint8Array(page.buffer, page.byteOffset, pageBytes);
  const count = page[pageWords - 2]!;
  if (crc32(bytes.subarray(0, pageBytes - 4), index) !== page[pageWords - 1] || count > pageEntries) {
    const message = "a page of executed keys does not match its checksum";
    throw new StorageFaultError({ kind: "corrupt", path, offset: index * pageBytes, message });
  }
  return count;
}

const lookupPage = new Uint32Array(pageWords);
const lookupBytes = new Uint8Array(lookupPage.buffer);

/**
 * Looks up on disk the key that begins at `at` of `keys`, in blocks above `forgotten`. Throws `DiskError` and
 * `StorageFaultError`.
 */
export function findInSegment(
  segment: KeySegment,
  keys: Uint32Array,
  at: number,
  forgotten: number,
): KeyLocation | undefined {
  const { fences, file } = segment;
  const h = keys[at]!;
  let index = lowerPage(fences, h);
  for (; index < fences.length && fences[index]! <= h; index++) {
    if (file.readSync(index * pageBytes, lookupBytes) < pageBytes) {
      const message = "a file of executed keys is cut";
      throw new StorageFaultError({ kind: "corrupt", path: file.path, offset: index * pageBytes, message });
    }
    const count = checkPage(lookupPage, index, file.path);
    for (let i = 0; i < count; i++) {
      const entry = i * entryWords;
      if (!isSameKey(lookupPage, entry, keys, at + 1)) continue;
      const found = locationAt(lookupPage, entry, segment.maxHeight);
      if (found.height > forgotten && found.height <= segment.ceiling) return found;
    }
  }
  return undefined;
}

/** Returns the first page that may hold the hash. Equal hashes may begin at the end of the page before. */
export function lowerPage(fences: Uint32Array, h: number): number {
  let low = 0;
  let high = fences.length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (fences[middle]! < h) low = middle + 1;
    else high = middle;
  }
  return Math.max(0, low - 1);
}

/** Reads pages [from, to) and calls `visit` for each entry, a slot that begins with its hash. */
export async function readEntries(
  segment: Pick<KeySegment, "file" | "ceiling" | "maxHeight">,
  seed: HashSeed,
  from: number,
  to: number,
  visit: (slot: Uint32Array, height: number, page: number) => void,
): Promise<void> {
  const slot = new Uint32Array(slotWords);
  for (let first = from; first < to; first += writePages) {
    const pages = Math.min(writePages, to - first);
    const bytes = await segment.file.read(first * pageBytes, pages * pageBytes);
    if (bytes.length < pages * pageBytes) {
      const message = "a file of executed keys is cut";
      throw new StorageFaultError({ kind: "corrupt", path: segment.file.path, offset: first * pageBytes, message });
    }
    const words =
      bytes.byteOffset % 4 === 0
        ? new Uint32Array(bytes.buffer, bytes.byteOffset, pages * pageWords)
        : new Uint32Array(Uint8Array.from(bytes).buffer);
    for (let p = 0; p < pages; p++) {
      const page = words.subarray(p * pageWords, (p + 1) * pageWords);
      const count = checkPage(page, first + p, segment.file.path);
      for (let i = 0; i < count; i++) {
        const at = i * entryWords;
        const height = fullHeight(page[at + 5]!, segment.maxHeight);
        if (height > segment.ceiling) continue;
        slot[0] = hashKey(seed, page[at]!, page[at + 1]!, page[at + 2]!, page[at + 3]!, page[at + 4]!);
        for (let w = 0; w < entryWords; w++) slot[1 + w] = page[at + w]!;
        visit(slot, height, first + p);
      }
    }
  }
}

export const segmentPath = (directory: string, number: number): string =>
  `${directory}/${String(number).padStart(10, "0")}.keys`;

/** Returns the numbers of all key files in the directory, including those that nothing refers to. */
export async function segmentNumbers(disk: Disk, directory: string): Promise<readonly number[]> {
  const names = await disk.list(directory);
  return names.flatMap((name) => /^([0-9]{10})\.keys$/.exec(name)?.[1] ?? []).map(Number);
}
