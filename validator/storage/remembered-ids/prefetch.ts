/**
 * Remembered ids that are looked up, hashed once each. Tables have many megabytes and an id may be anywhere
 * in them, so a lookup by itself waits for memory several times. A loop that does nothing but read has a dozen reads
 * under way, and leaves what the lookups need in the processor's cache.
 */
import { viewOf } from "../../../protocol/codec/binary-reader-writer.ts";
import { tagOf } from "../../../protocol/ledger/state/remembered-ids/layout.ts";
import type { IdColumn } from "../../../protocol/ledger/state/remembered-ids/store.ts";
import { type HashSeed, hashId, type IdTable, prefetchSlots, secondaryHash } from "./hash-table.ts";
import { prefetchBuckets } from "./run-table.ts";
import type { IdRuns } from "./runs.ts";

/** Number of words of an id that is looked up: its hash, its 16 bytes, its tag, its second hash, and one unused. */
export const lookupIdWords = 8;
/**
 * Number of ids read ahead. Each touches two pages of memory, and the processor has to keep the addresses of these for
 * four columns until they are used.
 */
const prefetchIds = 32;

/** Writes the id whose 16 bytes begin at `offset` of `source` to the words from `at` on. */
export function loadLookupId(
  seed: HashSeed,
  ids: Uint32Array,
  at: number,
  source: DataView,
  offset: number,
  identity: number,
): void {
  const a = source.getInt32(offset, true);
  const b = source.getInt32(offset + 4, true);
  const c = source.getInt32(offset + 8, true);
  const d = source.getInt32(offset + 12, true);
  const h = hashId(seed, a, b, c, d, identity);
  ids[at] = h;
  ids[at + 1] = a;
  ids[at + 2] = b;
  ids[at + 3] = c;
  ids[at + 4] = d;
  ids[at + 5] = identity;
  ids[at + 6] = secondaryHash(seed, a, b, c, d, identity);
}

/**
 * Returns memory for a column's ids, and a function that puts an id there and returns the word at which it begins. It
 * stays until an id far from it is asked for. Lookups in order are the fastest.
 */
export function createColumnPrefetcher(
  seed: HashSeed,
  { kind, institutions, source, offset, stride }: IdColumn,
  runs: IdRuns,
  table: IdTable,
) {
  const { length } = institutions;
  const view = viewOf(source);
  const ids = new Uint32Array(lookupIdWords * Math.min(prefetchIds, length));
  /** The ids in memory: from this one on, up to the other, which is not there. */
  let first = 0;
  let end = 0;

  function readFrom(index: number): void {
    first = index;
    end = Math.min(index + prefetchIds, length);
    for (let i = first; i < end; i++) {
      const identity = tagOf(kind, institutions[i]!);
      loadLookupId(seed, ids, lookupIdWords * (i - first), view, offset + stride * i, identity);
    }
    const next = end - first === prefetchIds ? ids : ids.subarray(0, lookupIdWords * (end - first));
    let read = prefetchSlots(table, next, lookupIdWords);
    for (const each of runs.tables) read ^= prefetchBuckets(each, next, lookupIdWords);
    // The unused word takes the result, because the compiler may leave out reads on which nothing depends.
    ids[7] = read;
  }

  function wordOf(index: number): number {
    if (index < first || index >= end) readFrom(index);
    return lookupIdWords * (index - first);
  }

  return { ids, wordOf };
}
