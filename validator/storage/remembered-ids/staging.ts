/**
 * Keeps a peer's remembered ids apart from the store's own until its checkpoint is installed. They are written as files
 * that the store takes over without a copy. Certified eras are named by a manifest of their own, so they survive a
 * failed transfer and a crash, and any peer can continue from there.
 */
import { eraBlocks } from "../../../protocol/ledger/trees/receipt-history-tree.ts";
import type { Disk } from "../disk-interface.ts";
import { readChecksummed, writeChecksummed } from "../file-helpers.ts";
import { asStorageFault } from "../storage-errors.ts";
import { appendFiles, appendTable, dropAbove, type IdFileSet, mergeFiles, syncFiles } from "./file-set.ts";
import { appendEntries, createTable, type HashSeed } from "./hash-table.ts";
import { decodeManifest, encodeManifest, type IdManifest } from "./manifest.ts";

/** The ids wanted for a checkpoint. */
export interface StagedRange {
  /** Ids of blocks up to this height are forgotten, or the store has them. */
  readonly above: number;
  /** The checkpoint's height, the height up to which it has forgotten ids, and its duplicate window in ms. */
  readonly height: number;
  readonly forgotten: number;
  readonly window: number;
}

/** All functions reject with `StorageFaultError` when the disk fails. */
export interface StagedIds {
  /** Begins a transfer. Returns the height above which ids are needed: `above`, or the end of a later, staged era. */
  begin(range: StagedRange): Promise<number>;
  /** Takes the next ids in block order. `certified`: the height up to which all ids taken are now certified. */
  add(ids: Uint8Array, certified: number): Promise<void>;
  /** Returns whether uncertified ids have taken half of the space that was free before them. */
  isFull(): Promise<boolean>;
  /**
   * Makes the ids the store's own, once all are certified. May be repeated after a fault. With `forRestart` only the
   * checkpoint of their height gets them, and no lookup: the next process has to build the table anyway.
   */
  adopt(forRestart?: boolean): Promise<void>;
  /** Ends the transfer. Certified eras that were not adopted stay for the next one. */
  end(): Promise<void>;
}

export interface StagingOptions {
  readonly disk: Disk;
  /** Path of the manifest, whose `forgotten` is the height above which its ids begin. */
  readonly path: string;
  readonly set: IdFileSet;
  /** Number of ids in a new file. A crash loses at most so many certified ones. */
  readonly fileIds: number;
  readonly seed: () => HashSeed;
  readonly adopt: (staged: IdManifest, range: StagedRange, forRestart: boolean) => Promise<void>;
}

/** Returns the manifest of an earlier process's transfer. A damaged one counts as missing. */
export async function readStagedManifest(disk: Disk, path: string): Promise<IdManifest | undefined> {
  const bytes = (await disk.exists(path)) ? await readChecksummed(disk, path) : undefined;
  return bytes && decodeManifest(bytes);
}

async function discard({ disk, path, set }: StagingOptions): Promise<void> {
  await dropAbove(set, -1);
  if (!set.files.pinned.has("staged")) return;
  if (await disk.exists(path)) await disk.remove(path);
  await set.files.syncDirectory();
  set.files.pinned.delete("staged");
  await set.files.sweep();
}

/** Leaves in the set what earlier transfers have certified of the range, and returns those heights. */
async function resume(options: StagingOptions, { above, height }: StagedRange) {
  const { set, seed, path } = options;
  const saved = set.files.pinned.get("staged");
  const newest = Math.min(saved?.height ?? 0, height);
  const certified = newest - (newest % eraBlocks);
  if (saved && saved.forgotten <= above && certified > above && saved.seed.join() === seed().join()) {
    try {
      if (set.all.length === 0) await appendFiles(set, saved.segments);
      await dropAbove(set, certified);
      return { base: saved.forgotten, certified };
    } catch (error) {
      // Damaged files are fetched again.
      asStorageFault(error, path);
    }
  }
  await discard(options);
  return { base: above, certified: above };
}

/** Calls must not overlap with each other, or with other work on the files. */
export function createStaging(options: StagingOptions): StagedIds & { expire(height: number): Promise<void> } {
  const { disk, path, set, fileIds, seed } = options;
  const { files } = set;
  let table = createTable(1);
  let transfer: { range: StagedRange; base: number; certified: number; minFreeBytes: number } | undefined;
  /** False while the set may lack ids that the manifest names. */
  let isWhole = true;

  async function save(): Promise<IdManifest> {
    const { range, base, certified: height } = transfer!;
    await appendTable(set, table);
    const segments = await syncFiles(set, height);
    const manifest = { height, forgotten: base, window: range.window, seed: seed(), segments };
    await writeChecksummed(disk, path, encodeManifest(manifest));
    files.pinned.set("staged", manifest);
    isWhole = true;
    await files.sweep();
    return manifest;
  }
  const hasProgress = () => transfer && transfer.certified > (files.pinned.get("staged")?.height ?? transfer.base);

  return {
    async begin(range) {
      transfer = undefined;
      table = createTable(1);
      if (!isWhole) await dropAbove(set, -1);
      isWhole = false;
      transfer = { range, ...(await resume(options, range)), minFreeBytes: (await disk.free()) / 2 };
      isWhole = transfer.certified >= (files.pinned.get("staged")?.height ?? 0);
      return transfer.certified;
    },
    async add(ids, certified) {
      const current = transfer!;
      appendEntries(table, seed(), ids, current.range.height);
      if (certified > current.certified) Object.assign(current, { certified, minFreeBytes: (await disk.free()) / 2 });
      const { count } = table;
      if (count < fileIds) return;
      await (hasProgress() ? save() : appendTable(set, table));
      await mergeFiles(set, count);
    },
    isFull: async () => transfer !== undefined && (await disk.free()) < transfer.minFreeBytes,
    async adopt(forRestart = false) {
      await options.adopt(await save(), transfer!.range, forRestart);
      isWhole = false;
    },
    async end() {
      try {
        if (hasProgress()) await save();
      } finally {
        transfer = undefined;
        table = createTable(1);
        await dropAbove(set, isWhole ? (files.pinned.get("staged")?.height ?? -1) : -1);
      }
    },
    /** Removes the staged ids if a durable checkpoint of this height has overtaken them. */
    async expire(height) {
      if (!transfer && height >= (files.pinned.get("staged")?.height ?? 0)) await discard(options);
    },
  };
}
