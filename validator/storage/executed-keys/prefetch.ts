/**
 * Executed keys that are looked up, hashed once each. Tables have many megabytes and a key may be anywhere
 * in them, so a lookup by itself waits for memory several times. A loop that does nothing but read has a dozen reads
 * under way, and leaves what the lookups need in the processor's cache.
 */
import { viewOf } from "../../../protocol/codec/binary-reader-writer.ts";
import { tagOf } from "../../../protocol/ledger/state/executed-keys/layout.ts";
import type { KeyColumn } from "../../../protocol/ledger/state/executed-keys/store.ts";
import { type HashSeed, hashKey, type KeyTable, prefetchSlots, secondaryHash } from "./hash-table.ts";
import { prefetchBuckets } from "./run-table.ts";
import type { KeyRuns } from "./runs.ts";

/** Number of words of a key that is looked up: its hash, its 16 bytes, its tag, its second hash, and one unused. */
export const lookupKeyWords = 8;
/**
 * Number of keys read ahead. Each touches two pages of memory, and the processor has to keep the addresses of these for
 * four columns until they are used.
 */
const prefetchKeys = 32;

/** Writes the key whose 16 bytes begin at `offset` of `source` to the words from `at` on. */
export function loadLookupKey(
  seed: HashSeed,
  keys: Uint32Array,
  at: number,
  source: DataView,
  offset: number,
  identity: number,
): void {
  const a = source.getInt32(offset, true);
  const b = source.getInt32(offset + 4, true);
  const c = source.getInt32(offset + 8, true);
  const d = source.getInt32(offset + 12, true);
  const h = hashKey(seed, a, b, c, d, identity);
  keys[at] = h;
  keys[at + 1] = a;
  keys[at + 2] = b;
  keys[at + 3] = c;
  keys[at + 4] = d;
  keys[at + 5] = identity;
  keys[at + 6] = secondaryHash(seed, a, b, c, d, identity);
}

/**
 * Returns memory for a column's keys, and a function that puts a key there and returns the word at which it begins. It
 * stays until a key far from it is asked for. Lookups in order are the fastest.
 */
export function createColumnPrefetcher(
  seed: HashSeed,
  { kind, institutions, source, offset, stride }: KeyColumn,
  runs: KeyRuns,
  table: KeyTable,
) {
  const { length } = institutions;
  const view = viewOf(source);
  const keys = new Uint32Array(lookupKeyWords * Math.min(prefetchKeys, length));
  /** The keys in memory: from this one on, up to the other, which is not there. */
  let first = 0;
  let end = 0;

  function readFrom(index: number): void {
    first = index;
    end = Math.min(index + prefetchKeys, length);
    for (let i = first; i < end; i++) {
      const identity = tagOf(kind, institutions[i]!);
      loadLookupKey(seed, keys, lookupKeyWords * (i - first), view, offset + stride * i, identity);
    }
    const next = end - first === prefetchKeys ? keys : keys.subarray(0, lookupKeyWords * (end - first));
    let read = prefetchSlots(table, next, lookupKeyWords);
    for (const each of runs.tables) read ^= prefetchBuckets(each, next, lookupKeyWords);
    // The unused word takes the result, because the compiler may leave out reads on which nothing depends.
    keys[7] = read;
  }

  function wordOf(index: number): number {
    if (index < first || index >= end) readFrom(index);
    return lookupKeyWords * (index - first);
  }

  return { keys, wordOf };
}
