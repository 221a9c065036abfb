/**
 * Stores the keys of executed payments in bounded memory: a table of the newest, immutable sorted files for the rest,
 * and Bloom filters in memory that answer for nearly every new key. Keys are grouped in runs of at most `runKeys`. Each
 * run has one filter, and its files are merged into one in the background, a bounded piece after each flush and
 * checkpoint. The store is not durable by itself: a checkpoint's manifest names the files with everything up to its
 * height, and a restart continues from there.
 */
import { createMutex } from "../../lib/async/mutex.ts";
import { viewOf } from "../../protocol/codec/binary-reader-writer.ts";
import { detailIn, fullHeight, identityMask, positionIn, tagOf } from "../../protocol/ledger/executed-key-layout.ts";
import type { ExecutedKeys, KeyLocation } from "../../protocol/ledger/types.ts";
import type { Disk, PartReader } from "./disk-interface.ts";
import { exportKeys } from "./executed-key-export.ts";
import { openKeyFiles } from "./executed-key-file-tracker.ts";
import {
  addToFilter,
  createTable,
  entryWords,
  findSlot,
  type HashSeed,
  hashSeed,
  insertEntry,
  type KeyTable,
  locationAt,
  mayContain,
  moveTable,
  seedWords,
} from "./executed-key-hash-table.ts";
import { decodeManifest, encodeManifest } from "./executed-key-manifest.ts";
import { createColumnPrefetcher, loadLookupKey, lookupKeyWords } from "./executed-key-prefetch.ts";
import { addToRun, createKeyRuns, findInRun, type Run } from "./executed-key-runs.ts";
import { writeSegment } from "./executed-key-segment.ts";
import { asStorageFault, rethrowAsFault, StorageFaultError } from "./storage-errors.ts";

/**
 * The functions that storage and the driver need in addition to the ledger's. `add` and `find` throw
 * `StorageFaultError` if a file is damaged.
 */
export interface DurableExecutedKeys extends ExecutedKeys {
  /** Number of keys held, without forgotten ones. */
  readonly size: number;
  /** True when the table is full. Await `flush` before the next block; the table may grow by one block until then. */
  readonly needsFlush: boolean;
  /** Writes the table to a file. Call `merge` after each. */
  flush(): Promise<void>;
  /** Merges a bounded piece of the files. Keys may be added and found meanwhile; the next flush waits for it. */
  merge(): Promise<void>;
  /**
   * Makes all keys up to this height durable and returns the manifest that restores them. The files may contain keys of
   * later blocks. They stay until `release`.
   */
  checkpoint(height: number): Promise<Uint8Array>;
  /** Restores the keys as of the checkpoint. Rejects with `StorageFaultError` if a file is gone or damaged. */
  restore(manifest: Uint8Array): Promise<void>;
  /** Keeps the files of another retained checkpoint. */
  pin(height: number, manifest: Uint8Array): void;
  release(height: number): Promise<void>;
  /** Removes files that nothing refers to. */
  sweep(): Promise<void>;
  /** Returns the keys of a pinned checkpoint in parts of at most 1 MiB, for a peer; undefined if it is not pinned. */
  export(height: number): PartReader | undefined;
  /**
   * Adds the keys of blocks above `above` from a part of another validator's export, which has forgotten those up to
   * it. Returns `malformed` if the part is none, or has keys of no kind or of no block up to `height`.
   */
  import(part: Uint8Array, height: number, above?: number): Promise<"ok" | "malformed">;
  close(): Promise<void>;
}

export interface ExecutedKeysOptions {
  readonly random: (bytes: number) => Uint8Array;
  /** Number of keys in the table before `needsFlush`. Default 262,144. */
  readonly keysInMemory?: number;
  /** Number of keys in a run. Default 40 times `keysInMemory`, 10,485,760, with a filter of 16 MiB. */
  readonly runKeys?: number;
}

/** Number of entries merged for each entry flushed, so that a run is merged well before the next is full. */
const mergeShare = 1.5;
/** Slots with which the table for keys that come during a write begins. */
const fewSlots = 16;

/** Opens an empty store. Call `restore` to load a checkpoint's keys, then `sweep`. */
export async function openExecutedKeys(
  disk: Disk,
  directory: string,
  options: ExecutedKeysOptions,
): Promise<DurableExecutedKeys> {
  const limit = options.keysInMemory ?? 1 << 18;
  const runKeys = options.runKeys ?? 40 * limit;
  const files = await openKeyFiles(disk, directory);
  const runs = createKeyRuns(disk, files, runKeys, limit / 2);
  const { all } = runs;
  const newTable = () => createTable(2 ** Math.ceil(Math.log2(limit * 1.7)));
  let seed: HashSeed = hashSeed(options.random(seedWords * 4));
  let table: KeyTable = newTable();
  const newTableWords = table.words.length;
  /** The key of a single lookup. */
  const one = new Uint32Array(lookupKeyWords);
  /** The table that is being written to a file. */
  let frozen: KeyTable | undefined;
  /** Height up to which keys count as absent. They are deleted after the next checkpoint. */
  let forgotten = 0;
  const mutex = createMutex();

  function find(keys: Uint32Array, at: number, above = forgotten): KeyLocation | undefined {
    for (const run of all) {
      const found = mayContain(run.filter, keys[at]! | 0, keys[at + 6]! | 0) ? findIn(run, keys, at, above) : undefined;
      if (found !== undefined) return found;
    }
    return undefined;
  }

  function findIn(run: Run, keys: Uint32Array, at: number, above: number): KeyLocation | undefined {
    if (run === all.at(-1)) {
      for (const memory of frozen === undefined ? [table] : [table, frozen]) {
        const slot = findSlot(memory, keys, at, above);
        if (slot >= 0) return locationAt(memory.words, slot + 1, memory.newest);
      }
    }
    return findInRun(run, keys, at, above);
  }

  function insert(keys: Uint32Array, at: number, height: number, position: number, detail: number): void {
    addToFilter(all.at(-1)!.filter, keys[at]! | 0, keys[at + 6]! | 0);
    insertEntry(table, keys, at, height, position, detail);
  }

  /** Runs asynchronous work one piece at a time. */
  const serially = <T>(work: () => Promise<T>): Promise<T> => mutex(work).catch(rethrowAsFault(directory));

  async function writeTable(): Promise<void> {
    if (frozen === undefined) {
      if (table.count === 0) return;
      frozen = table;
      // Few keys come during the write, and a second table of full size would take 16 MiB for good.
      table = createTable(fewSlots);
    }
    const number = files.next();
    const segment = await writeSegment(disk, files.path(number), number, frozen);
    const open = all.at(-1)!;
    addToRun(open, segment);
    if (table.words.length < newTableWords)
      moveTable(table, frozen.words.length === newTableWords ? { ...frozen, words: frozen.words.fill(0) } : newTable());
    frozen = undefined;
    // Keys that arrived meanwhile are in this run's filter, so the next run begins only with an empty table.
    if (open.filtered >= runKeys - limit && table.count === 0) runs.begin();
  }

  /**
   * Merges a bounded piece. What fails now is merged later: otherwise a damaged file would hold up execution for ever.
   * The next lookup in it ends the process, and the next start names it.
   */
  async function merge(): Promise<void> {
    await runs.merge(seed, mergeShare * limit).catch((error: unknown) => asStorageFault(error, directory));
    await files.removeDropped();
  }

  async function checkpoint(height: number): Promise<Uint8Array> {
    // A table left over from a failed write is written first, then the current one.
    if (frozen !== undefined) await writeTable();
    await writeTable();
    const segments = await runs.sync(height, seed);
    await disk.syncDirectory(directory);
    const manifest = { height, forgotten: runs.forgotten, seed, segments };
    files.pinned.set(height, manifest);
    // A restart executes from the checkpoint and needs the keys again, so they go only after its manifest is made.
    runs.forget(forgotten);
    // A quiet chain never fills the table and has a file for each checkpoint.
    await merge();
    return encodeManifest(manifest);
  }

  async function restore(bytes: Uint8Array): Promise<void> {
    const manifest = decodeManifest(bytes);
    const message = "a manifest of executed keys is malformed";
    if (!manifest) throw new StorageFaultError({ kind: "corrupt", path: directory, offset: undefined, message });
    seed = manifest.seed;
    table = newTable();
    frozen = undefined;
    await runs.restore(manifest);
    // The ledger says before its next block what it forgets.
    forgotten = 0;
    files.pinned.set(manifest.height, manifest);
  }

  return {
    add: (kind, institution, source, offset, height, position, detail = 0) => {
      if (!canBeKey(kind, institution)) throw new RangeError(impossibleKey);
      loadLookupKey(seed, one, 0, viewOf(source), offset, tagOf(kind, institution));
      if (find(one, 0)) return false;
      insert(one, 0, height, position, detail);
      return true;
    },
    find: (kind, institution, source, offset) => {
      if (!canBeKey(kind, institution)) return undefined;
      loadLookupKey(seed, one, 0, viewOf(source), offset, tagOf(kind, institution));
      return find(one, 0);
    },
    column: (column) => {
      const { kind, institutions } = column;
      const { keys, wordOf, wordToInsert } = createColumnPrefetcher(seed, column, all, table);
      return {
        insert: (i, height, position, detail) => {
          if (!canBeKey(kind, institutions[i]!)) throw new RangeError(impossibleKey);
          insert(keys, wordToInsert(i), height, position, detail);
        },
        find: (i) => (canBeKey(kind, institutions[i]!) ? find(keys, wordOf(i)) : undefined),
      };
    },
    forget: (upToHeight) => {
      forgotten = Math.max(forgotten, upToHeight);
    },
    get size() {
      return all.reduce((sum, { keys }) => sum + keys, table.count + (frozen?.count ?? 0));
    },
    get needsFlush() {
      return table.count >= limit;
    },
    flush: () => serially(writeTable),
    merge: () => serially(merge),
    checkpoint: (height) => serially(() => checkpoint(height)),
    restore: (bytes) => serially(() => restore(bytes)),
    pin: (height, bytes) => {
      const manifest = decodeManifest(bytes);
      if (manifest) files.pinned.set(height, manifest);
    },
    release: (height) =>
      serially(async () => {
        files.pinned.delete(height);
        await files.sweep(runs.used());
      }),
    sweep: () => serially(() => files.sweep(runs.used())),
    export: (height) => {
      const manifest = files.pinned.get(height);
      return manifest && exportKeys(disk, files.path, manifest);
    },
    import: async (part, height, above = -1) => {
      const bytes = entryWords * 4;
      if (part.length % bytes !== 0) return "malformed";
      const view = viewOf(part);
      const heightAt = (at: number) => fullHeight(view.getUint32(at + 20, true), height);
      for (let at = 0; at < part.length; at += bytes) if (heightAt(at) < 0 || part[at + 19] === 0) return "malformed";
      for (let at = 0; at < part.length; at += bytes) {
        if (heightAt(at) <= above) continue;
        const [tag, place] = [view.getUint32(at + 16, true), view.getUint32(at + 24, true)];
        loadLookupKey(seed, one, 0, view, at, tag & identityMask);
        if (!find(one, 0, above)) insert(one, 0, heightAt(at), positionIn(place), detailIn(tag, place));
      }
      if (table.count >= limit) await serially(() => writeTable().then(merge));
      return "ok";
    },
    close: async () => {
      await mutex(async () => {});
      await runs.close();
      await files.close();
    },
  };
}

/** Returns false for values that no key can have: lookups may come from untrusted callers. */
const canBeKey = (kind: number, institution: number) => kind > 0 && kind <= 0xff && institution <= 0xffff;
const impossibleKey = "a key holds kinds from 1 to 255 and institutions up to 65,535";
