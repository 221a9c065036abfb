/** Writes and searches a file of remembered ids. Memory holds the first hash of each index page: a byte for 85 ids. */
import { fullHeight, heightWord } from "../../../protocol/ledger/state/remembered-ids/layout.ts";
import type { IdLocation } from "../../../protocol/ledger/state/remembered-ids/store.ts";
import type { DiskFile } from "../disk-interface.ts";
import { isSameId, locationAt } from "./hash-table.ts";
import type { SegmentRow } from "./manifest.ts";
import {
  createPageReader,
  createSectionWriter,
  entrySection,
  entryWords,
  indexSection,
  indexWords,
  readRows,
} from "./pages.ts";

export interface IndexSummary {
  /** First hash of each index page. */
  readonly fences: Uint32Array;
  /** A Bloom filter of one byte an id, which selects among the many small files of a run. */
  readonly filter: Uint32Array | undefined;
}

export interface IdSegment extends SegmentRow, IndexSummary {
  readonly file: DiskFile;
  /** `failed` also while a sync is under way. */
  sync: "due" | "failed" | "done";
}

/** An id's three bits are in one word, so rows in hash order fill the filter from its beginning to its end. */
const filterWord = (filter: Uint32Array, h: number) => (h * (filter.length / 2 ** 32)) | 0;
const filterBits = (g: number) => (1 << g) | (1 << (g >>> 5)) | (1 << (g >>> 10));

/** Returns an empty summary, and the function that takes the index's rows in order. */
export function summarizeIndex(count: number, withFilter: boolean) {
  const { pageRows } = indexSection(count);
  const fences = new Uint32Array(Math.ceil(count / pageRows));
  const filter = withFilter ? new Uint32Array(Math.ceil(count / 4)) : undefined;
  let seen = 0;
  function add(rows: Uint32Array): void {
    const end = seen + rows.length / indexWords;
    for (let page = Math.ceil(seen / pageRows); page * pageRows < end; page++)
      fences[page] = rows[(page * pageRows - seen) * indexWords]!;
    seen = end;
    if (!filter) return;
    for (let at = 0; at < rows.length; at += indexWords)
      filter[filterWord(filter, rows[at]!)]! |= filterBits(rows[at + 1]!);
  }
  return { summary: { fences, filter }, add };
}

/** Writes ids in block order and their unsorted index rows to an empty file. Returns those rows, sorted. */
export async function writeSegment(file: DiskFile, entries: Uint32Array, index: Uint32Array): Promise<Uint32Array> {
  const count = entries.length / entryWords;
  await createSectionWriter(file, entrySection(count))(entries);
  const sorted = sortIndex(index);
  await createSectionWriter(file, indexSection(count))(sorted);
  return sorted;
}

/** Few enough buckets that the next row of each stays in the processor's cache. */
const radixBits = 11;
const radixMask = (1 << radixBits) - 1;
const bucketStarts = new Int32Array(radixMask + 2);
/** Fits a file of a peer's ids. New memory would cost a page fault for every 341 rows. */
const sortScratch = new Uint32Array(indexWords << 19);

/** Returns the rows sorted by their hashes, with a stable radix sort. */
export function sortIndex(rows: Uint32Array): Uint32Array {
  const { length } = rows;
  const sorted = new Uint32Array(length);
  const scratch = length <= sortScratch.length ? sortScratch.subarray(0, length) : new Uint32Array(length);
  sortByDigit(rows, sorted, 0);
  sortByDigit(sorted, scratch, radixBits);
  sortByDigit(scratch, sorted, 2 * radixBits);
  return sorted;
}

function sortByDigit(rows: Uint32Array, into: Uint32Array, shift: number): void {
  const starts = bucketStarts.fill(0);
  for (let at = 0; at < rows.length; at += indexWords) starts[((rows[at]! >>> shift) & radixMask) + 1]! += indexWords;
  for (let i = 0; i < radixMask; i++) starts[i + 1]! += starts[i]!;
  for (let at = 0; at < rows.length; at += indexWords) {
    const bucket = (rows[at]! >>> shift) & radixMask;
    const to = starts[bucket]!;
    starts[bucket] = to + indexWords;
    into[to] = rows[at]!;
    into[to + 1] = rows[at + 1]!;
    into[to + 2] = rows[at + 2]!;
  }
}

const readIndexPage = createPageReader();
const readEntryPage = createPageReader();

/**
 * Looks up on disk the id that begins at `at` of `ids`, in blocks above `forgotten`. Throws `DiskError` and
 * `StorageFaultError`.
 */
export function findInSegment(
  { fences, filter, file, count, maxHeight, ceiling }: IdSegment,
  ids: Uint32Array,
  at: number,
  forgotten: number,
): IdLocation | undefined {
  const h = ids[at]!;
  const g = ids[at + 6]!;
  if (filter && (filterBits(g) & ~filter[filterWord(filter, h)]!) !== 0) return undefined;
  const entries = entrySection(count);
  for (let page = lowerPage(fences, h); page < fences.length && fences[page]! <= h; page++) {
    const rows = readIndexPage(file, indexSection(count), page);
    for (let row = 0; row < rows.length; row += indexWords) {
      if (rows[row] !== h || rows[row + 1] !== g) continue;
      const words = readEntryPage(file, entries, Math.floor(rows[row + 2]! / entries.pageRows));
      const entry = (rows[row + 2]! % entries.pageRows) * entryWords;
      const found = locationAt(words, entry, maxHeight);
      if (isSameId(words, entry, ids, at + 1) && found.height > forgotten && found.height <= ceiling) return found;
    }
  }
  return undefined;
}

/** Returns the first index page that may hold the hash. Equal hashes may begin at the end of the page before. */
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

/** Entries that one step of a search reads: five pages cost little more than one. */
const searchedRows = 512;

/**
 * Returns the number of a file's entries of blocks up to this height, without those above its ceiling. Blocks are mostly
 * of similar size, so the search reads where the height should be. Every other step halves the range, in case
 * they are not.
 */
export async function countUpTo(file: DiskFile, row: SegmentRow, height: number): Promise<number> {
  const last = Math.min(height, row.ceiling);
  const section = entrySection(row.count);
  let low = last >= row.maxHeight ? row.count : 0;
  let high = last < row.minHeight ? 0 : row.count;
  let [lowHeight, highHeight] = [row.minHeight, row.maxHeight + 1];
  for (let step = 0; low < high; step++) {
    const share = step > 2 && step % 2 === 1 ? 0.5 : (last + 1 - lowHeight) / (highHeight - lowHeight);
    const guess = Math.min(high - 1, low + Math.floor(share * (high - low)));
    const from = Math.max(low, guess - searchedRows / 2);
    const to = Math.min(high, from + searchedRows);
    const rows = await readRows(file, section, from, to);
    const heightOf = (entry: number) => fullHeight(rows[(entry - from) * entryWords + heightWord]!, row.maxHeight);
    let end = from;
    while (end < to && heightOf(end) <= last) end++;
    if (end > from) [low, lowHeight] = [end, heightOf(end - 1)];
    if (end < to) [high, highHeight] = [end, heightOf(end)];
  }
  return low;
}
