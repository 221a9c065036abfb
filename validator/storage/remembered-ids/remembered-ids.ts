/**
 * Stores the ids of executed payments: the newest in memory, the rest in immutable files in block order, each with an
 * index. One table, sized from the declared capacity, answers for nearly every new id and names the run of files for
 * any other. The store is not durable by itself: a checkpoint's manifest names the files with everything up to its
 * height, and a restart continues from there.
 */
import { createMutex } from "../../../lib/async/mutex.ts";
import { viewOf } from "../../../protocol/codec/binary-reader-writer.ts";
import { idsInMemoryLimit, idsInWindow } from "../../../protocol/ledger/state/remembered-ids/capacity.ts";
import { dayMs, duplicateWindowDays } from "../../../protocol/ledger/state/remembered-ids/duplicate-window.ts";
import { tagOf } from "../../../protocol/ledger/state/remembered-ids/layout.ts";
import type { RememberedIds } from "../../../protocol/ledger/state/remembered-ids/store.ts";
import type { Disk } from "../disk-interface.ts";
import type { ScrubList } from "../scrubber.ts";
import {
  asStorageFault,
  corruptionOf,
  rethrowAsFault,
  type StorageFault,
  StorageFaultError,
} from "../storage-errors.ts";
import { exportIds, type IdExport } from "./export.ts";
import {
  appendFiles,
  appendTable,
  countIdsOf,
  createFileSet,
  dropUpTo,
  listForScrubbing,
  mergeFiles,
  replaceAbove,
  syncFiles,
} from "./file-set.ts";
import { openIdFiles } from "./file-tracker.ts";
import { createTable, findInTable, hashSeed, insertEntry, seedWords } from "./hash-table.ts";
import { decodeManifest, encodeManifest, type IdManifest } from "./manifest.ts";
import { createColumnPrefetcher, loadLookupId, lookupIdWords } from "./prefetch.ts";
import { findInRuns } from "./runs.ts";
import { createStaging, readStagedManifest, type StagedIds, type StagedRange } from "./staging.ts";

/**
 * The functions that storage and the driver need in addition to the ledger's. `add` and `find` throw
 * `StorageFaultError` if a file is damaged.
 */
export interface DurableRememberedIds extends RememberedIds {
  /** Number of ids held. Forgotten ones count until their file is removed. */
  readonly size: number;
  /** Number of ids that the declared rate leaves in the duplicate window, as far as they fit the memory limit. */
  readonly capacity: number;
  /** Memory of the tables over all files, bytes. */
  readonly tableBytes: number;
  /** Sets the duplicate window, ms, which governance can change. It affects only the size of tables. */
  setWindow(window: number): void;
  /** True when the table is full. Await `flush` before the next block; the table may grow by one block until then. */
  readonly needsFlush: boolean;
  /** Writes the table to a file. Call `merge` after each. */
  flush(): Promise<void>;
  /** Merges a bounded piece of the files. Ids may be added and found meanwhile; the next flush waits for it. */
  merge(): Promise<void>;
  /**
   * Makes all ids up to this height durable and returns the manifest that restores them. The files may contain ids of
   * later blocks. They stay until `release`.
   */
  checkpoint(height: number): Promise<Uint8Array>;
  /** Restores the ids as of the checkpoint. Rejects with `StorageFaultError` if a file is gone or damaged. */
  restore(manifest: Uint8Array): Promise<void>;
  /** Keeps the files of another retained checkpoint. */
  pin(height: number, manifest: Uint8Array): void;
  release(height: number): Promise<void>;
  /** Removes files that nothing refers to. */
  sweep(): Promise<void>;
  /** Returns the ids of a pinned checkpoint; undefined if it is not pinned. */
  export(height: number): IdExport | undefined;
  /** Holds a peer's ids until they are verified. */
  readonly staged: StagedIds;
  /** Lists the complete files that lookups or retained checkpoints use. A peer's staged ids can be fetched again. */
  readonly scrubList: ScrubList;
  close(): Promise<void>;
}

export interface RememberedIdsOptions {
  readonly random: (bytes: number) => Uint8Array;
  /** Number of ids in memory before `needsFlush`. Default 131,072. */
  readonly idsInMemory?: number | undefined;
  /** The declared rate. Absent: tables are sized by the ids that there are. */
  readonly paymentsPerDay?: number | undefined;
  /** The process's memory limit, bytes. A declared rate that does not fit it gets a smaller table. */
  readonly memoryBytes?: number | undefined;
  /** Called whenever damage is found after the opening, also if a call fails with it. */
  readonly onCorrupt?: ((fault: StorageFault) => void) | undefined;
}

/** Capacity of the smallest table in units of `idsInMemory`: by default 7.3 million ids, in 17 MiB. */
const minTableFiles = 56;

/** Opens an empty store. Call `restore` to load a checkpoint's ids, then `sweep`. */
export async function openRememberedIds(
  disk: Disk,
  directory: string,
  options: RememberedIdsOptions,
): Promise<DurableRememberedIds> {
  const limit = options.idsInMemory ?? 1 << 17;
  const files = await openIdFiles(disk, directory);
  const path = `${directory}/staged`;
  const interrupted = await readStagedManifest(disk, path);
  if (interrupted) files.pinned.set("staged", interrupted);
  let seed = interrupted?.seed ?? hashSeed(options.random(seedWords * 4));
  let window = duplicateWindowDays.default * dayMs;
  const capacity = () =>
    Math.min(idsInWindow(options.paymentsPerDay ?? 0, window / dayMs), idsInMemoryLimit(options.memoryBytes));
  const newSet = (searchable: boolean) => createFileSet({ files, capacity, minIds: minTableFiles * limit, searchable });
  const own = newSet(true);
  const staging = createStaging({ disk, path, set: newSet(false), fileIds: 3 * limit, seed: () => seed, adopt });
  const table = createTable(2 * limit);
  /** The id of a single lookup. */
  const one = new Uint32Array(lookupIdWords);
  /** Height up to which ids count as absent. They are deleted after the next checkpoint. */
  let forgotten = 0;
  /** The newest checkpoint taken from a peer. The ids that it had forgotten never came. */
  let adopted = { height: 0, forgotten: 0 };
  /** A peer's ids that only the next process will look up. */
  let handedOver: IdManifest | undefined;
  const mutex = createMutex();
  const serially = <T>(work: () => Promise<T>): Promise<T> => mutex(work).catch(rethrowAsFault(directory));

  /** Reports the error if it is damage, and returns it. */
  function reported(error: unknown): unknown {
    const fault = corruptionOf(error);
    if (fault) options.onCorrupt?.(fault);
    return error;
  }

  function find(ids: Uint32Array, at: number) {
    try {
      return findInTable(table, ids, at, forgotten) ?? findInRuns(own, ids, at, forgotten);
    } catch (error) {
      throw reported(error);
    }
  }

  /** What fails now is merged later: otherwise a damaged file would hold up execution for ever. */
  const merge = () => mergeFiles(own, limit).catch((error: unknown) => void asStorageFault(reported(error), directory));

  async function checkpoint(height: number): Promise<Uint8Array> {
    await appendTable(own, table);
    const taken = handedOver?.height === height ? handedOver : undefined;
    const segments = [...(await syncFiles(own, taken?.forgotten ?? height)), ...(taken?.segments ?? [])];
    const missing = Math.max(own.forgotten, height >= adopted.height ? adopted.forgotten : 0);
    const manifest = { height, forgotten: missing, window, seed, segments };
    files.pinned.set(height, manifest);
    // A restart executes from the checkpoint and needs the ids again, so they go only after its manifest is made.
    await dropUpTo(own, forgotten).catch((error: unknown) => asStorageFault(error, directory));
    // A quiet chain never fills the table and has a file for each checkpoint.
    await merge();
    return encodeManifest(manifest);
  }

  async function restore(bytes: Uint8Array): Promise<void> {
    const manifest = decodeManifest(bytes);
    const message = "a manifest of remembered ids is malformed";
    if (!manifest) throw new StorageFaultError({ kind: "corrupt", path: directory, offset: undefined, message });
    ({ seed, window } = manifest);
    own.forgotten = manifest.forgotten;
    files.pinned.set(manifest.height, manifest);
    await appendFiles(own, manifest.segments);
  }

  async function adopt(staged: IdManifest, range: StagedRange, forRestart: boolean): Promise<void> {
    await appendTable(own, table);
    if (forRestart) handedOver = staged;
    // Execution may have gone on during the transfer, and may have ended within a block.
    else await replaceAbove(own, staged.forgotten, staged.segments);
    adopted = range;
  }

  return {
    add: (kind, institution, source, offset, height, position, detail = 0) => {
      if (!canBeId(kind, institution)) throw new RangeError(impossibleId);
      loadLookupId(seed, one, 0, viewOf(source), offset, tagOf(kind, institution));
      if (find(one, 0)) return false;
      insertEntry(table, one, 0, height, position, detail);
      return true;
    },
    find: (kind, institution, source, offset) => {
      if (!canBeId(kind, institution)) return undefined;
      loadLookupId(seed, one, 0, viewOf(source), offset, tagOf(kind, institution));
      return find(one, 0);
    },
    column: (column) => {
      const { kind, institutions } = column;
      const { ids, wordOf } = createColumnPrefetcher(seed, column, own, table);
      return {
        insert: (i, height, position, detail) => {
          if (!canBeId(kind, institutions[i]!)) throw new RangeError(impossibleId);
          insertEntry(table, ids, wordOf(i), height, position, detail);
        },
        find: (i) => (canBeId(kind, institutions[i]!) ? find(ids, wordOf(i)) : undefined),
      };
    },
    forget: (upToHeight) => {
      forgotten = Math.max(forgotten, upToHeight);
    },
    get size() {
      return countIdsOf(own) + table.count;
    },
    get capacity() {
      return Math.max(capacity(), own.minIds);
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
      return manifest && exportIds(disk, files.path, manifest, reported);
    },
    scrubList: () => listForScrubbing(own),
    staged: {
      begin: (range) => {
        ({ window } = range);
        return serially(() => staging.begin(range));
      },
      add: (ids, certified) => serially(() => staging.add(ids, certified)),
      isFull: () => serially(staging.isFull),
      adopt: (forRestart) => serially(() => staging.adopt(forRestart)),
      end: () => serially(staging.end),
    },
    close: () => mutex(files.close),
  };
}

/** Returns false for values that no id can have: lookups may come from untrusted callers. */
const canBeId = (kind: number, institution: number) => kind > 0 && kind <= 0xff && institution <= 0xffff;
const impossibleId = "an id holds kinds from 1 to 255 and institutions up to 65,535";
