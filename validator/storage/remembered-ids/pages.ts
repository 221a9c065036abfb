/**
 * The layout of an immutable file of remembered ids: pages of entries in block order, then pages of an index in hash
 * order. Each page of 4,096 bytes ends with its own checksum, so a lookup verifies only what it reads.
 */
import { crc32 } from "node:zlib";
import type { DiskFile } from "../disk-interface.ts";
import { placeSeed } from "../file-helpers.ts";
import { sliceBytes } from "../scrubber.ts";
import { StorageFaultError } from "../storage-errors.ts";

export const pageBytes = 4096;
const pageWords = pageBytes / 4;
/** Words of an entry (`protocol/ledger/state/remembered-ids/layout.ts`). */
export const entryWords = 7;
/** Words of an index row: the id's two hashes, and the number of its entry. */
export const indexWords = 3;
/** Rows that are read or written together. Votes wait while so many are handled, a few milliseconds. */
export const chunkRows = 32_768;

/** Consecutive pages with `count` rows of `width` words. */
export interface Section {
  readonly firstPage: number;
  readonly width: number;
  readonly pageRows: number;
  readonly count: number;
}

export const endPage = ({ firstPage, pageRows, count }: Section): number => firstPage + Math.ceil(count / pageRows);
export const entrySection = (count: number): Section => ({ firstPage: 0, width: entryWords, pageRows: 146, count });
export function indexSection(count: number): Section {
  return { firstPage: endPage(entrySection(count)), width: indexWords, pageRows: 341, count };
}

export const bytesOf = (words: Uint32Array) => new Uint8Array(words.buffer, words.byteOffset, words.byteLength);
/** Returns the bytes as words in place, or copied if they are not aligned. */
export function wordsOf(bytes: Uint8Array): Uint32Array {
  const aligned = bytes.byteOffset % 4 === 0 ? bytes : new Uint8Array(bytes);
  return new Uint32Array(aligned.buffer, aligned.byteOffset, aligned.length >>> 2);
}

/** A file is named by its number, and never renamed. */
function checksum(words: Uint32Array, at: number, page: number, path: string): number {
  const number = Number.parseInt(path.slice(path.lastIndexOf("/") + 1), 10);
  return crc32(words.subarray(at, at + pageWords - 1), placeSeed(number, page));
}

/** Returns a function that appends the section's next rows to the file. All are written once it has got the last. */
export function createSectionWriter(file: DiskFile, { firstPage, width, pageRows, count }: Section) {
  const pages = new Uint32Array(Math.ceil(Math.min(count, chunkRows) / pageRows) * pageWords);
  let page = firstPage;
  let at = 0;
  let written = 0;
  return async (rows: Uint32Array): Promise<void> => {
    for (let from = 0; from < rows.length;) {
      const used = written % pageRows;
      const some = rows.subarray(from, from + (pageRows - used) * width);
      pages.set(some, at + used * width);
      from += some.length;
      written += some.length / width;
      if (written % pageRows !== 0 && written < count) return;
      pages.fill(0, at + used * width + some.length, at + pageWords);
      pages[at + pageWords - 1] = checksum(pages, at, page++, file.path);
      at += pageWords;
      if (at < pages.length && written < count) continue;
      await file.append([bytesOf(pages.subarray(0, at))]);
      at = 0;
    }
  };
}

function checkPage(words: Uint32Array, at: number, page: number, { path }: DiskFile): void {
  if (words.length >= at + pageWords && words[at + pageWords - 1] === checksum(words, at, page, path)) return;
  const message = "a page of remembered ids is cut or does not match its checksum";
  throw new StorageFaultError({ kind: "corrupt", path, offset: page * pageBytes, message });
}

/** Verifies all pages of a file of `count` ids, and yields the size of each slice. Rejects like `readRows`. */
export async function* verifyPages(file: DiskFile, count: number): AsyncGenerator<number> {
  const end = endPage(indexSection(count));
  const slicePages = sliceBytes / pageBytes;
  for (let first = 0; first < end; first += slicePages) {
    const pages = Math.min(slicePages, end - first);
    const words = wordsOf(await file.read(first * pageBytes, pages * pageBytes));
    for (let i = 0; i < pages; i++) checkPage(words, i * pageWords, first + i, file);
    yield pages * pageBytes;
  }
}

/** Returns the rows [from, to). Rejects with `DiskError` and `StorageFaultError`. */
export async function readRows(file: DiskFile, section: Section, from: number, to: number): Promise<Uint32Array> {
  const { firstPage, width, pageRows } = section;
  const first = Math.floor(from / pageRows);
  const pages = Math.ceil(to / pageRows) - first;
  const words = wordsOf(await file.read((firstPage + first) * pageBytes, pages * pageBytes));
  for (let i = 0; i < pages; i++) {
    checkPage(words, i * pageWords, firstPage + first + i, file);
    words.copyWithin(i * pageRows * width, i * pageWords, i * pageWords + pageRows * width);
  }
  return words.subarray((from - first * pageRows) * width, (to - first * pageRows) * width);
}

/** Yields the rows [from, to) in chunks. The next chunk is read while the caller handles one. */
export async function* scanRows(file: DiskFile, section: Section, from = 0, to = section.count) {
  const read = (at: number) => (at < to ? readRows(file, section, at, Math.min(to, at + chunkRows)) : undefined);
  for (let at = from, next = read(at); next !== undefined;) {
    const rows = await next;
    at += chunkRows;
    next = read(at);
    next?.catch(() => {});
    yield rows;
  }
}

/** Returns a function that reads the rows of a section's page without yielding. They are valid until its next call. */
export function createPageReader() {
  const words = new Uint32Array(pageWords);
  const bytes = bytesOf(words);
  return (file: DiskFile, { firstPage, width, pageRows, count }: Section, page: number): Uint32Array => {
    const length = file.readSync((firstPage + page) * pageBytes, bytes);
    checkPage(words.subarray(0, length >>> 2), 0, firstPage + page, file);
    return words.subarray(0, Math.min(pageRows, count - page * pageRows) * width);
  };
}
