/**
 * Keeps the executed keys on disk in runs of bounded size. Each run has one filter in memory and files that are merged
 * into one in the background. The newest run is open and takes the tables from memory.
 */
import type { KeyLocation } from "../../protocol/ledger/types.ts";
import type { Disk } from "./disk-interface.ts";
import { restoreSegment } from "./executed-key-export.ts";
import type { KeyFiles } from "./executed-key-file-tracker.ts";
import { createFilter, type HashSeed, type KeyFilter, mayFileContain } from "./executed-key-hash-table.ts";
import type { KeyManifest } from "./executed-key-manifest.ts";
import { type KeyMerge, makeDurable, startMerge } from "./executed-key-merge.ts";
import { findInSegment, type KeySegment } from "./executed-key-segment.ts";
import { asStorageFault } from "./storage-errors.ts";

export interface Run {
  readonly filter: KeyFilter;
  segments: KeySegment[];
  keys: number;
  /** Number of keys in the filter, also of those forgotten since. */
  filtered: number;
}

/** Number of small files in the open run at which they are merged into one. */
const maxSmallSegments = 40;

/** `keys`: size of a full run. `small`: files with fewer entries count as small. */
export function createKeyRuns(disk: Disk, files: KeyFiles, keys: number, small: number) {
  const newRun = (): Run => ({ filter: createFilter(keys), segments: [], keys: 0, filtered: 0 });
  /** Oldest first; the last one is open. */
  const all = [newRun()];
  let merge: { readonly run: Run; readonly inputs: readonly KeySegment[]; readonly work: KeyMerge } | undefined;
  /** Keys of blocks up to this height are gone, or will be after the next merge. */
  let forgotten = 0;

  const open = () => all.at(-1)!;
  const segments = () => all.flatMap((run) => run.segments);

  function pickMerge(): { readonly run: Run; readonly inputs: readonly KeySegment[] } | undefined {
    const closed = all.find((run) => run !== open() && run.segments.length > 1);
    if (closed) return { run: closed, inputs: [...closed.segments] };
    const inputs = open().segments.filter((segment) => segment.count < small);
    return inputs.length >= maxSmallSegments ? { run: open(), inputs } : undefined;
  }

  async function abandonMerge(): Promise<void> {
    const work = merge?.work;
    merge = undefined;
    await work?.abandon();
  }

  async function closeAll(): Promise<void> {
    await abandonMerge();
    for (const { file } of segments()) await file.close();
    all.length = 0;
  }

  return {
    all,
    get forgotten() {
      return forgotten;
    },
    /** Closes the open run and begins the next. */
    begin: () => void all.push(newRun()),
    /** Continues the current merge, or starts one that is due, for about this many entries. */
    async merge(seed: HashSeed, entries: number) {
      if (merge === undefined) {
        const next = pickMerge();
        if (next === undefined) return;
        const number = files.next();
        const alone = next.run !== open() && next.inputs.length === next.run.segments.length;
        const work = await startMerge(disk, files.path(number), number, seed, next.inputs, forgotten, !alone);
        merge = { ...next, work };
      }
      const { run, inputs, work } = merge;
      let merged: KeySegment | undefined;
      try {
        merged = await work.step(entries);
      } catch (error) {
        await abandonMerge().catch(() => {});
        throw error;
      }
      if (merged === undefined) return;
      merge = undefined;
      run.segments = run.segments.filter((segment) => !inputs.includes(segment));
      if (merged.count > 0) run.segments.unshift(merged);
      else files.drop([merged]);
      run.keys -= inputs.reduce((sum, input) => sum + input.count, 0) - merged.count;
      files.drop(inputs);
    },
    forget(upToHeight: number) {
      if (upToHeight <= forgotten) return;
      forgotten = upToHeight;
      for (const run of all) {
        // The merge still reads this run's files, and drops forgotten keys itself.
        if (merge?.run === run) continue;
        const gone = run.segments.filter((segment) => segment.maxHeight <= forgotten);
        run.segments = run.segments.filter((segment) => !gone.includes(segment));
        run.keys -= gone.reduce((sum, segment) => sum + segment.count, 0);
        files.drop(gone);
      }
      all.splice(0, all.length, ...all.filter((run) => run === open() || run.segments.length > 0));
    },
    /** Makes all files with keys up to this height durable, and returns them. */
    async sync(height: number, seed: HashSeed): Promise<KeyManifest["segments"]> {
      const named: KeyManifest["segments"][number][] = [];
      for (const [run, held] of all.entries()) {
        for (const [at, segment] of held.segments.entries()) {
          if (segment.minHeight > height) continue;
          const durable = await makeDurable(disk, files, seed, segment);
          if (durable !== segment) {
            // The merge may read the old file.
            await abandonMerge();
            held.segments[at] = durable;
            files.drop([segment]);
          }
          const { number, count, minHeight, maxHeight, ceiling } = durable;
          named.push({ number, run, count, minHeight, maxHeight, ceiling: Math.min(height, ceiling) });
        }
      }
      return named;
    },
    async restore(manifest: KeyManifest) {
      await closeAll();
      forgotten = manifest.forgotten;
      for (const row of manifest.segments) {
        while (all.length <= row.run) all.push(newRun());
        const run = all[row.run]!;
        const path = files.path(row.number);
        addToRun(run, await restoreSegment(disk, path, row, manifest.seed, run.filter, !isMerged(manifest, row.run)));
      }
      if (all.length === 0) all.push(newRun());
    },
    /** Returns the numbers of all files being read or written. */
    used: () => [...segments().map(({ number }) => number), ...(merge ? [merge.work.number] : [])],
    close: closeAll,
  };
}

/** Returns whether the run is closed and has one file. That needs no filter besides the run's. */
const isMerged = ({ segments }: KeyManifest, run: number): boolean =>
  run !== segments.at(-1)?.run && segments.filter((row) => row.run === run).length === 1;

/** Adds a file whose keys are in the run's filter. */
export function addToRun(run: Run, segment: KeySegment): void {
  run.segments.push(segment);
  run.keys += segment.count;
  run.filtered += segment.count;
}

/**
 * Looks up in the run's files the key that begins at `at` of `keys`, in blocks above `forgotten`. Throws
 * `StorageFaultError`.
 */
export function findInRun(
  { segments }: Run,
  keys: Uint32Array,
  at: number,
  forgotten: number,
): KeyLocation | undefined {
  for (const segment of segments) {
    if (segment.filter !== undefined && !mayFileContain(segment.filter, keys[at]!)) continue;
    try {
      const found = findInSegment(segment, keys, at, forgotten);
      if (found !== undefined) return found;
    } catch (error) {
      throw asStorageFault(error, segment.file.path);
    }
  }
  return undefined;
}
