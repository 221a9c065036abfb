/**
 * Measures the key store alone with a full duplicate window, whose files would not fit the benchmark's disk. The table
 * is real and full. Beyond the aged volume's keys it holds random fingerprints, whose false answers read a real file.
 */
import { randomFillSync } from "node:crypto";
import { setImmediate } from "node:timers/promises";
import {
  appendFiles,
  appendTable,
  countKeys,
  createFileSet,
  type KeyFileSet,
  segmentsOf,
} from "../../validator/storage/executed-keys/file-set.ts";
import { openKeyFiles } from "../../validator/storage/executed-keys/file-tracker.ts";
import {
  createTable,
  findInTable,
  type HashSeed,
  insertEntry,
} from "../../validator/storage/executed-keys/hash-table.ts";
import { chunkRows, indexWords } from "../../validator/storage/executed-keys/pages.ts";
import { createColumnPrefetcher } from "../../validator/storage/executed-keys/prefetch.ts";
import { addToTable, runsPerTable } from "../../validator/storage/executed-keys/run-table.ts";
import { findInRuns, reserveRun } from "../../validator/storage/executed-keys/runs.ts";
import { readStagedManifest } from "../../validator/storage/executed-keys/staging.ts";
import { createNodeDisk } from "../../validator/storage/file-system-disk.ts";

const fileKeys = 1 << 17;
const measuredKeys = 8 * fileKeys;

/** Returns the CPU time to look up a new key, add it and write it to a file, µs. */
async function measureKeyCost(set: KeyFileSet, seed: HashSeed, height: number): Promise<number> {
  const table = createTable(2 * fileKeys);
  const institutions = new Uint32Array(fileKeys);
  const source = randomFillSync(new Uint8Array(16 * measuredKeys));
  const before = process.cpuUsage();
  for (let offset = 0; offset < source.length; offset += 16 * fileKeys) {
    const { keys, wordOf } = createColumnPrefetcher(
      seed,
      { kind: 1, institutions, source, offset, stride: 16 },
      set,
      table,
    );
    for (let i = 0; i < fileKeys; i++) {
      const at = wordOf(i);
      if (!findInTable(table, keys, at, 0) && !findInRuns(set, keys, at, 0)) insertEntry(table, keys, at, height, 0, 0);
    }
    await appendTable(set, table);
  }
  const { user, system } = process.cpuUsage(before);
  return (user + system) / measuredKeys;
}

/** Adds runs of random rows in hash order, as a restart adds those of files. */
async function fillTable(set: KeyFileSet, keys: number, signal: AbortSignal): Promise<void> {
  const largest = segmentsOf(set).reduce((a, b) => (b.count > a.count ? b : a));
  const chunks = Math.ceil(set.tables[0]!.capacity / runsPerTable / chunkRows);
  const rows = new Uint32Array(chunkRows * indexWords);
  for (let left = Math.floor(keys / chunkRows); left > 0; left -= chunks) {
    const count = Math.min(left, chunks);
    const run = reserveRun(set, count * chunkRows, set.capacity());
    run.segments.push({ ...largest, filter: undefined });
    for (let chunk = 0; chunk < count; chunk++) addToTable(run.table, spreadRows(rows, chunk, count), run.id);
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

/** `directory`: the keys of a volume that `writeAgedVolume` wrote. `capacity`: the keys of the window. */
export async function measureFullWindow(directory: string, capacity: number, signal: AbortSignal) {
  const disk = createNodeDisk(directory);
  const files = await openKeyFiles(disk, directory);
  const { seed, segments, height } = (await readStagedManifest(disk, `${directory}/staged`))!;
  const newSet = (keys: number) =>
    createFileSet({ files, capacity: () => keys, minKeys: 56 * fileKeys, searchable: true });
  try {
    const small = newSet(0);
    // The first round warms up the code.
    await measureKeyCost(small, seed, height);
    const newKeyUs = await measureKeyCost(small, seed, height);
    const full = newSet(capacity);
    const began = performance.now();
    await appendFiles(full, segments);
    await fillTable(full, capacity - countKeys(segments) - measuredKeys, signal);
    const buildSeconds = (performance.now() - began) / 1_000;
    const fullKeyUs = await measureKeyCost(full, seed, height);
    const tableBytes = full.tables.reduce((sum, { slots }) => sum + slots.byteLength, 0);
    return { newKeyUs, fullKeyUs, buildSeconds, tableBytes };
  } finally {
    await files.close();
  }
}
