/**
 * Stores settled blocks that the log has dropped, with everything needed to answer for their payments and to prove
 * them: block, finalization, outcome, batches, sealed private payloads. Its size is bounded in bytes, and the oldest
 * blocks go first; memory holds a few numbers a file. Neither voting nor catching up needs it, so damaged or lost data
 * counts as missing and never as a fault.
 */

import { anySize, type MayRead } from "../../../lib/async/read-ahead.ts";
import { type Disk, DiskError } from "../disk-interface.ts";
import { asStorageFault } from "../storage-errors.ts";
import type { ArchiveProgress } from "./archive-progress.ts";
import {
  type ArchivedBlock,
  beginRun,
  blocksSuffix,
  covers,
  type Head,
  highestOf,
  indexSuffix,
  lowestOf,
  openRun,
  type Part,
  type Run,
  type RunWriter,
  readHead,
  readPart,
  removeRun,
} from "./block-file.ts";
import { eraBytes, openEraLeaves } from "./era-leaves-store.ts";

export interface History {
  has(height: number): boolean;
  /** Returns the highest height below this one that is missing; 0 if none is. */
  missingBelow(height: number): number;
  /** Size of all files. */
  readonly bytes: number;
  /** True if the history is about to drop its oldest blocks, so that there is no room for older ones. */
  readonly isFull: boolean;
  block(height: number, mayRead?: MayRead): Promise<ArchivedBlock | undefined>;
  /** Returns a batch or sealed private payload of the block at this height. */
  part(height: number, name: string, mayRead?: MayRead): Promise<Uint8Array | undefined>;
  /**
   * Adds a block. Durable after `flush`. `step`: 1 if newer blocks follow, -1 if older ones do. Each direction must
   * have only one caller. Rejects with `StorageFaultError`.
   */
  add(block: ArchivedBlock, parts: AsyncIterable<Part>, step: 1 | -1): Promise<void>;
  flush(step: 1 | -1): Promise<void>;
  /** Drops archived blocks that exceed the bound or hold erased data. Only the caller that adds upwards may call it. */
  trim(): Promise<void>;
  /** Size of the files with blocks that an archiver still needs. */
  readonly unarchivedBytes: number;
  /** Drops the oldest archived blocks until `free` bytes of the disk are free. Returns the free bytes. */
  reclaimSpace(free: number): Promise<number>;
  /** Free bytes of the disk plus those of the history, as of the last `reclaimSpace`. */
  readonly capacityBytes: number;
  /** Returns the leaves that connect the era ending at this height with later state roots; opaque here. */
  leaves(end: number): Promise<Uint8Array | undefined>;
  hasLeaves(end: number): boolean;
  /** False once the leaves have used up their space, so that older ones would be removed again. */
  readonly hasRoomForLeaves: boolean;
  /** Saves an era's leaves, durably when it resolves. They outlive its blocks, so that proofs can be refreshed. */
  saveLeaves(end: number, leaves: Uint8Array): Promise<void>;
  close(): Promise<void>;
}

export interface HistoryOptions {
  /** Maximum size of all files. Absent: half of `capacityBytes`. */
  readonly bytes?: number | undefined;
  /** Blocks above its height are kept beyond `bytes`. */
  readonly archive?: Pick<ArchiveProgress, "height" | "heightOfAll" | "dropUpTo">;
}

const maxRunBytes = 64 << 20;
const maxRunBlocks = 65_536;
/** Minimum number of runs that the bound allows, because runs are dropped whole. */
const minRuns = 16;
/** Share of the bound from which the history counts as full. */
const fullShare = 0.9;

/** Share of the bound that leaves may take in addition to it. A leaf has a twentieth of the size of an empty block. */
const leavesShare = 1 / 8;

/** Finds the runs in the folder, and removes runs without blocks. */
async function scanHistory(disk: Disk, directory: string) {
  const runs: Run[] = [];
  const names = await disk.list(directory);
  for (const name of names) {
    if (!name.endsWith(indexSuffix)) continue;
    const bare = name.slice(0, -indexSuffix.length);
    try {
      const run = await openRun(disk, directory, bare);
      if (run) runs.push(run);
      else await removeRun(disk, { path: `${directory}/${bare}` });
    } catch (error) {
      // A bad sector in old blocks must not prevent a start.
      if (!(error instanceof DiskError && error.kind === "input-output")) throw error;
    }
  }
  // These runs were created and never written to.
  for (const name of names)
    if (name.endsWith(blocksSuffix) && !names.includes(name.slice(0, -blocksSuffix.length) + indexSuffix))
      await disk.remove(`${directory}/${name}`);
  return runs;
}

export async function openHistory(disk: Disk, directory: string, options: HistoryOptions): Promise<History> {
  await disk.makeDirectory(directory);
  const runs = await scanHistory(disk, directory);
  const eras = await openEraLeaves(disk, directory);
  const bytes = () => runs.reduce((sum, run) => sum + run.bytes, 0);
  const writers = new Map<1 | -1, RunWriter>();
  /** Number of writes under way in each direction. */
  const busy = { 1: 0, [-1]: 0 };
  const damaged = new Set<number>();
  let capacityBytes = (await disk.free()) + bytes();
  const maxBytes = () => options.bytes ?? capacityBytes / 2;
  const runBytes = () => Math.min(maxRunBytes, maxBytes() / minRuns);
  /** Incremented whenever the stored blocks change. */
  let version = 0;
  let cachedGap: { readonly height: number; readonly version: number; readonly answer: number } | undefined;
  /** Cache of the last head, because one answer takes several reads of the same block. */
  let last: { readonly run: Run; readonly head: Head } | undefined;

  const isArchived = (run: Run) => highestOf(run) <= (options.archive?.height ?? Number.POSITIVE_INFINITY);
  const isErased = (run: Run) =>
    lowestOf(run) <= (options.archive?.dropUpTo ?? 0) && highestOf(run) <= (options.archive?.heightOfAll ?? 0);
  const lowest = () => Math.min(...runs.map(lowestOf));
  const has = (height: number) => !damaged.has(height) && runs.some((run) => covers(run, height));

  function gapBelow(height: number): number {
    const ranges = runs.filter(({ count }) => count > 0).map((run) => ({ low: lowestOf(run), high: highestOf(run) }));
    let at = height - 1;
    for (const { low, high } of ranges.sort((a, b) => b.high - a.high)) {
      if (high < at) break;
      at = Math.min(at, low - 1);
    }
    return Math.max(0, at, ...[...damaged].filter((each) => each < height));
  }

  async function dropOldest(mayDrop = (_: Run) => true): Promise<boolean> {
    const written = [...writers.values()].map(({ run }) => run);
    const [oldest] = runs.filter((run) => !written.includes(run)).sort((a, b) => lowestOf(a) - lowestOf(b));
    if (!oldest || !isArchived(oldest) || !mayDrop(oldest)) return false;
    runs.splice(runs.indexOf(oldest), 1);
    version += 1;
    await removeRun(disk, oldest);
    while (eras.bytes > leavesShare * maxBytes() && (await eras.dropOldest(lowest())));
    return true;
  }

  async function reclaimSpace(free: number): Promise<number> {
    for (;;) {
      const now = await disk.free();
      capacityBytes = now + bytes();
      if (now >= free || !((await dropOldest()) || (await eras.dropOldest(lowest())))) return now;
    }
  }

  async function closeWriter(step: 1 | -1): Promise<void> {
    const writer = writers.get(step);
    writers.delete(step);
    if (writer?.run.count === 0) runs.splice(runs.indexOf(writer.run), 1);
    await writer?.close();
  }

  async function writerFor(height: number, step: 1 | -1): Promise<RunWriter> {
    const open = writers.get(step);
    if (open && open.next === height && open.bytes < runBytes() && open.run.count < maxRunBlocks) return open;
    await flush(step);
    await closeWriter(step);
    const begun = await beginRun(disk, directory, height, step);
    writers.set(step, begun);
    runs.push(begun.run);
    return begun;
  }

  /** Runs writes in one direction. After a disk error synced blocks stay, and the rest goes to a new run. */
  async function runWrite(step: 1 | -1, work: () => Promise<void>): Promise<void> {
    busy[step] += 1;
    try {
      await work();
    } catch (error) {
      await closeWriter(step);
      throw asStorageFault(error, directory);
    } finally {
      busy[step] -= 1;
      version += 1;
    }
  }

  const flush = (step: 1 | -1) =>
    runWrite(step, async () => {
      await writers.get(step)?.sync();
      // A finished backfill leaves its last run open, and never flushes again.
      for (const [each, { run, next }] of writers) {
        // Closing the other direction's writer between two of its blocks would lose those that are not synced.
        const isIdle = each === step || (busy[each] === 0 && covers(run, next - each));
        if (isIdle && isErased(run)) await closeWriter(each);
      }
      while (await dropOldest((run) => isErased(run) || bytes() > maxBytes()));
    });

  /** Reads from the first undamaged copy. If there is none, the block counts as missing from now on. */
  async function read<T>(
    height: number,
    mayRead: MayRead,
    from: (run: Run, head: Head) => Promise<T | undefined>,
  ): Promise<T | undefined> {
    const found = runs.filter((run) => covers(run, height));
    for (const run of found) {
      try {
        const cached = last?.run === run && last.head.height === height ? last.head : undefined;
        const head = cached ?? (await readHead(disk, run, height, mayRead));
        if (head === "refused") return undefined;
        if (!head) continue;
        last = { run, head };
        const value = await from(run, head);
        if (value !== undefined) return value;
      } catch (error) {
        // The run was dropped meanwhile, or the disk can no longer read it.
        if (!(error instanceof DiskError)) throw error;
      }
    }
    if (found.some((run) => runs.includes(run))) {
      damaged.add(height);
      version += 1;
    }
    return undefined;
  }

  return {
    has,
    missingBelow(height) {
      if (cachedGap?.height !== height || cachedGap.version !== version)
        cachedGap = { height, version, answer: gapBelow(height) };
      return cachedGap.answer;
    },
    get bytes() {
      return bytes();
    },
    trim: () => flush(1),
    get unarchivedBytes() {
      return runs.reduce((sum, run) => sum + (isArchived(run) ? 0 : run.bytes), 0);
    },
    get isFull() {
      return bytes() > fullShare * maxBytes();
    },
    block: (height, mayRead = anySize) => read(height, mayRead, async (_, head) => head),
    async part(height, name, mayRead = anySize) {
      const found = await read(height, mayRead, async (run, head) => {
        const part = head.parts.get(name);
        if (!part || !mayRead(part.length)) return "unread";
        return readPart(disk, run, head, name);
      });
      return found === "unread" ? undefined : found;
    },
    add: (block, parts, step) =>
      runWrite(step, async () => {
        const writer = await writerFor(block.height, step);
        await writer.add(block, parts);
        damaged.delete(block.height);
      }),
    flush,
    reclaimSpace,
    get capacityBytes() {
      return capacityBytes;
    },
    leaves: eras.read,
    hasLeaves: eras.has,
    saveLeaves: eras.save,
    get hasRoomForLeaves() {
      return eras.bytes + eraBytes <= leavesShare * maxBytes();
    },
    async close() {
      for (const step of [...writers.keys()]) await closeWriter(step);
    },
  };
}
