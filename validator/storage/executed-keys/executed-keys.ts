/**
 * Stores the keys of executed payments: the newest in memory, the rest in immutable files in block order, each with an
 * index. One table, sized from the declared capacity, answers for nearly every new key and names the run of files for
 * any other. The store is not durable by itself: a checkpoint's manifest names the files with everything up to its
 * height, and a restart continues from there.
 */
import { createMutex } from "../../../lib/async/mutex.ts";
import { viewOf } from "../../../protocol/codec/binary-reader-writer.ts";
import { keysInMemoryLimit, keysInWindow } from "../../../protocol/ledger/state/executed-keys/capacity.ts";
import { dayMs, duplicateWindowDays } from "../../../protocol/ledger/state/executed-keys/duplicate-window.ts";
import { tagOf } from "../../../protocol/ledger/state/executed-keys/layout.ts";
import type { ExecutedKeys } from "../../../protocol/ledger/state/executed-keys/store.ts";
import type { Disk } from "../disk-interface.ts";
import type { ScrubList } from "../scrubber.ts";
import {
  asStorageFault,
  corruptionOf,
  rethrowAsFault,
  type StorageFault,
  StorageFaultError,
} from "../storage-errors.ts";
import { exportKeys, type KeyExport } from "./export.ts";
import {
  appendFiles,
  appendTable,
  countKeysOf,
  createFileSet,
  dropUpTo,
  listForScrubbing,
  mergeFiles,
  replaceAbove,
  syncFiles,
} from "./file-set.ts";
import { openKeyFiles } from "./file-tracker.ts";
import { createTable, findInTable, hashSeed, insertEntry, seedWords } from "./hash-table.ts";
import { decodeManifest, encodeManifest, type KeyManifest } from "./manifest.ts";
import { createColumnPrefetcher, loadLookupKey, lookupKeyWords } from "./prefetch.ts";
import { findInRuns } from "./runs.ts";
import { createStaging, readStagedManifest, type StagedKeys, type StagedRange } from "./staging.ts";

/**
 * The functions that storage and the driver need in addition to the ledger's. `add` and `find` throw
 * `StorageFaultError` if a file is damaged.
 */
export interface DurableExecutedKeys extends ExecutedKeys {
  /** Number of keys held. Forgotten ones count until their file is removed. */
  readonly size: number;
  /** Number of keys that the declared rate leaves in the duplicate window, as far as they fit the memory limit. */
  readonly capacity: number;
  /** Memory of the tables over all files, bytes. */
  readonly tableBytes: number;
  /** Sets the duplicate window, ms, which governance can change. It affects only the size of tables. */
  setWindow(window: number): void;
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
  /** Returns the keys of a pinned checkpoint; undefined if it is not pinned. */
  export(height: number): KeyExport | undefined;
  /** Holds a peer's keys until they are verified. */
  readonly staged: StagedKeys;
  /** Lists the complete files that lookups or retained checkpoints use. A peer's staged keys can be fetched again. */
  readonly scrubList: ScrubList;
  close(): Promise<void>;
}

export interface ExecutedKeysOptions {
  readonly random: (bytes: number) => Uint8Array;
  /** Number of keys in memory before `needsFlush`. Default 131,072. */
  readonly keysInMemory?: number | undefined;
  /** The declared rate. Absent: tables are sized by the keys that there are. */
  readonly paymentsPerDay?: number | undefined;
  /** The process's memory limit, bytes. A declared rate that does not fit it gets a smaller table. */
  readonly memoryBytes?: number | undefined;
  /** Called whenever damage is found after the opening, also if a call fails with it. */
  readonly onCorrupt?: ((fault: StorageFault) => void) | undefined;
}

/** Capacity of the smallest table in units of `keysInMemory`: by default 7.3 million keys, in 17 MiB. */
const minTableFiles = 56;

/** Opens an empty store. Call `restore` to load a checkpoint's keys, then `sweep`. */
export async function openExecutedKeys(
  disk: Disk,
  directory: string,
  options: ExecutedKeysOptions,
): Promise<DurableExecutedKeys> {
  const limit = options.keysInMemory ?? 1 << 17;
  const files = await openKeyFiles(disk, directory);
  const path = `${directory}/staged`;
  const interrupted = await readStagedManifest(disk, path);
  if (interrupted) files.pinned.set("staged", interrupted);
  let seed = interrupted?.seed ?? hashSeed(options.random(seedWords * 4));
  let window = duplicateWindowDays.default * dayMs;
  const capacity = () =>
    Math.min(keysInWindow(options.paymentsPerDay ?? 0, window / dayMs), keysInMemoryLimit(options.memoryBytes));
  const newSet = (searchable: boolean) =>
    createFileSet({ files, capacity, minKeys: minTableFiles * limit, searchable });
  const own = newSet(true);
  const staging = createStaging({ disk, path, set: newSet(false), fileKeys: 3 * limit, seed: () => seed, adopt });
  const table = createTable(2 * limit);
  /** The key of a single lookup. */
  const one = new Uint32Array(lookupKeyWords);
  /** Height up to which keys count as absent. They are deleted after the next checkpoint. */
  let forgotten = 0;
  /** The newest checkpoint taken from a peer. The keys that it had forgotten never came. */
  let adopted = { height: 0, forgotten: 0 };
  const mutex = createMutex();
  const serially = <T>(work: () => Promise<T>): Promise<T> => mutex(work).catch(rethrowAsFault(directory));

  /** Reports the error if it is damage, and returns it. */
  function reported(error: unknown): unknown {
    const fault = corruptionOf(error);
    if (fault) options.onCorrupt?.(fault);
    return error;
  }

  function find(keys: Uint32Array, at: number) {
    try {
      return findInTable(table, keys, at, forgotten) ?? findInRuns(own, keys, at, forgotten);
    } catch (error) {
      throw reported(error);
    }
  }

  /** What fails now is merged later: otherwise a damaged file would hold up execution for ever. */
  const merge = () => mergeFiles(own, limit).catch((error: unknown) => void asStorageFault(reported(error), directory));

  async function checkpoint(height: number): Promise<Uint8Array> {
    await appendTable(own, table);
    const segments = await syncFiles(own, height);
    const missing = Math.max(own.forgotten, height >= adopted.height ? adopted.forgotten : 0);
    const manifest = { height, forgotten: missing, window, seed, segments };
    files.pinned.set(height, manifest);
    // A restart executes from the checkpoint and needs the keys again, so they go only after its manifest is made.
    await dropUpTo(own, forgotten).catch((error: unknown) => asStorageFault(error, directory));
    // A quiet chain never fills the table and has a file for each checkpoint.
    await merge();
    return encodeManifest(manifest);
  }

  async function restore(bytes: Uint8Array): Promise<void> {
    const manifest = decodeManifest(bytes);
    const message = "a manifest of executed keys is malformed";
    if (!manifest) throw new StorageFaultError({ kind: "corrupt", path: directory, offset: undefined, message });
    ({ seed, window } = manifest);
    own.forgotten = manifest.forgotten;
    files.pinned.set(manifest.height, manifest);
    await appendFiles(own, manifest.segments);
  }

  async function adopt(staged: KeyManifest, range: StagedRange): Promise<void> {
    await appendTable(own, table);
    // Execution may have gone on during the transfer, and may have ended within a block.
    await replaceAbove(own, staged.forgotten, staged.segments);
    adopted = range;
  }

  return {
    add: (kind, institution, source, offset, height, position, detail = 0) => {
      if (!canBeKey(kind, institution)) throw new RangeError(impossibleKey);
      loadLookupKey(seed, one, 0, viewOf(source), offset, tagOf(kind, institution));
      if (find(one, 0)) return false;
      insertEntry(table, one, 0, height, position, detail);
      return true;
    },
    find: (kind, institution, source, offset) => {
      if (!canBeKey(kind, institution)) return undefined;
      loadLookupKey(seed, one, 0, viewOf(source), offset, tagOf(kind, institution));
      return find(one, 0);
    },
    column: (column) => {
      const { kind, institutions } = column;
      const { keys, wordOf } = createColumnPrefetcher(seed, column, own, table);
      return {
        insert: (i, height, position, detail) => {
          if (!canBeKey(kind, institutions[i]!)) throw new RangeError(impossibleKey);
          insertEntry(table, keys, wordOf(i), height, position, detail);
        },
        find: (i) => (canBeKey(kind, institutions[i]!) ? find(keys, wordOf(i)) : undefined),
      };
    },
    forget: (upToHeight) => {
      forgotten = Math.max(forgotten, upToHeight);
    },
    get size() {
      return countKeysOf(own) + table.count;
    },
    get capacity() {
      return Math.max(capacity(), own.minKeys);
    },
    get tableBytes() {
      return own.tables.reduce((sum, { slots }) => sum + slots.byteLength, 0);
    },
    setWindow: (ms) => {
      window = ms;
    },
    get needsFlush() {
      return table.count >= limit;
    },
    flush: () => serially(() => appendTable(own, table)),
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
        await staging.expire(height);
        await files.sweep();
      }),
    sweep: () => serially(files.sweep),
    export: (height) => {
      const manifest = files.pinned.get(height);
      return manifest && exportKeys(disk, files.path, manifest, reported);
    },
    scrubList: () => listForScrubbing(own),
    staged: {
      begin: (range) => {
        ({ window } = range);
        return serially(() => staging.begin(range));
      },
      add: (keys, certified) => serially(() => staging.add(keys, certified)),
      isFull: () => serially(staging.isFull),
      adopt: () => serially(staging.adopt),
      end: () => serially(staging.end),
    },
    close: () => mutex(files.close),
  };
}

/** Returns false for values that no key can have: lookups may come from untrusted callers. */
const canBeKey = (kind: number, institution: number) => kind > 0 && kind <= 0xff && institution <= 0xffff;
const impossibleKey = "a key holds kinds from 1 to 255 and institutions up to 65,535";
