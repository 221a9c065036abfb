/**
 * Measures the id store alone with a full duplicate window, whose files would not fit the benchmark's disk. The table
 * is real and full. Beyond the aged volume's ids it holds random fingerprints, whose false answers read a real file.
 */
import { randomFillSync } from "node:crypto";
import { setImmediate } from "node:timers/promises";
import { createNodeDisk } from "../../validator/storage/file-system-disk.ts";
import {
  appendFiles,
  appendTable,
  countIds,
  createFileSet,
  type IdFileSet,
  segmentsOf,
} from "../../validator/storage/remembered-ids/file-set.ts";
import { openIdFiles } from "../../validator/storage/remembered-ids/file-tracker.ts";
import {
  createTable,
  findInTable,
  type HashSeed,
  insertEntry,
} from "../../validator/storage/remembered-ids/hash-table.ts";
import { chunkRows, indexWords } from "../../validator/storage/remembered-ids/pages.ts";
import { createColumnPrefetcher } from "../../validator/storage/remembered-ids/prefetch.ts";
import { addToTable, runsPerTable } from "../../validator/storage/remembered-ids/run-table.ts";
import { findInRuns, reserveRun } from "../../validator/storage/remembered-ids/runs.ts";
import { readStagedManifest } from "../../validator/storage/remembered-ids/staging.ts";

const fileIds = 1 << 17;
const measuredIds = 8 * fileIds;

/** Returns the CPU time to look up a new id, add it and write it to a file, µs. */
async function measureIdCost(set: IdFileSet, seed: HashSeed, height: number): Promise<number> {
  const table = createTable(2 * fileIds);
  const institutions = new Uint32Array(fileIds);
  const source = randomFillSync(new Uint8Array(16 * measuredIds));
  const before = process.cpuUsage();
  for (let offset = 0; offset < source.length; offset += 16 * fileIds) {
    const { ids, wordOf } = createColumnPrefetcher(
      seed,
      { kind: 1, institutions, source, offset, stride: 16 },
      set,
      table,
    );
    for (let i = 0; i < fileIds; i++) {
      const at = wordOf(i);
      if (!findInTable(table, ids, at, 0) && !findInRuns(set, ids, at, 0)) insertEntry(table, ids, at, height, 0, 0);
    }
    await appendTable(set, table);
  }
  const { user, system } = process.cpuUsage(before);
  return (user + system) / measuredIds;
}

/** Adds runs of random rows in hash order, as a restart adds those of files. */
async function fillTable(set: IdFileSet, ids: number, signal: AbortSignal): Promise<void> {
  const largest = segmentsOf(set).reduce((a, b) => (b.count > a.count ? b : a));
  const chunks = Math.ceil(set.tables[0]!.capacity / runsPerTable / chunkRows);
  const rows = new Uint32Array(chunkRows * indexWords);
  for (let left = Math.floor(ids / chunkRows); left > 0; left -= chunks) {
    const count = Math.min(left, chunks);
    const run = reserveRun(set, count * chunkRows, set.capacity());
    run.segments.push({ ...largest, filter: undefined });
    for (let chunk = 0; chunk < count; chunk++) addToTable(run.table, spreadRows(rows, chunk, count), run.number);
    await setImmediate(undefined, { signal });
  }
}

/** Fills one of `count` chunks with hashes that ascend in groups of 64 and are random within them. */
function spreadRows(rows: Uint32Array, chunk: number, count: number): Uint32Array {
  randomFillSync(rows);
  const groups = chunkRows / 64;
  const scale = 1 / (count * groups);
  for (let i = 0; i < chunkRows; i++)
    rows[i * indexWords] = ((chunk * groups + (i >>> 6)) * 2 ** 32 + rows[i * indexWords]!) * scale;
  return rows;
}

/** `directory`: the ids of a volume that `writeAgedVolume` wrote. `capacity`: the ids of the window. */
export async function measureFullWindow(directory: string, capacity: number, signal: AbortSignal) {
  const disk = createNodeDisk(directory);
  const files = await openIdFiles(disk, directory);
  const { seed, segments, height } = (await readStagedManifest(disk, `${directory}/staged`))!;
  const newSet = (ids: number) => createFileSet({ files, capacity: () => ids, minIds: 56 * fileIds, searchable: true });
  try {
    const small = newSet(0);
    // The first round warms up the code.
    await measureIdCost(small, seed, height);
    const newIdUs = await measureIdCost(small, seed, height);
    const full = newSet(capacity);
    const began = performance.now();
    await appendFiles(full, segments);
    await fillTable(full, capacity - countIds(segments) - measuredIds, signal);
    const buildSeconds = (performance.now() - began) / 1_000;
    const fullIdUs = await measureIdCost(full, seed, height);
    const tableBytes = full.tables.reduce((sum, { slots }) => sum + slots.byteLength, 0);
    return { newIdUs, fullIdUs, buildSeconds, tableBytes };
  } finally {
    await files.close();
  }
}
