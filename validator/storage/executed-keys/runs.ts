/**
 * Groups consecutive files of executed keys into runs, each with an id in a table. One table holds the declared
 * capacity. Keys beyond it get further tables, which cost memory and time but change no result.
 */
import type { KeyLocation } from "../../../protocol/ledger/state/executed-keys/store.ts";
import { asStorageFault } from "../storage-errors.ts";
import {
  createRunTable,
  dropId,
  hasFreeId,
  maxTableKeys,
  type RunTable,
  runsOf,
  runsPerTable,
  tableHeadroom,
  takeId,
} from "./run-table.ts";
import { findInSegment, type KeySegment } from "./segment.ts";

export interface Run {
  readonly table: RunTable;
  readonly id: number;
  /** In block order. */
  segments: KeySegment[];
  /** Number of keys in the table, also of those forgotten since. */
  keys: number;
}

export interface KeyRuns {
  /** Oldest first; the last one is open. */
  all: Run[];
  tables: RunTable[];
  /** False for keys that are only stored, which need no memory. */
  readonly searchable: boolean;
  /** Capacity of the smallest table. */
  readonly minKeys: number;
}

/** Returns the size below which a file has a filter. A lookup reads at most four of a run's larger files. */
export const smallFileKeys = ({ table }: Run): number => table.capacity / runsPerTable / 4;

/** Returns the run for the next file, with room for its keys. `wanted`: the capacity that all tables should have. */
export function reserveRun(runs: KeyRuns, count: number, wanted: number): Run {
  const hasRoom = (table: RunTable) =>
    runs.all.reduce((sum, run) => sum + (run.table === table ? run.keys : 0), count) <= table.capacity * tableHeadroom;
  let run = runs.all.at(-1);
  if (!run || run.keys >= run.table.capacity / runsPerTable || !hasRoom(run.table)) {
    let table = runs.tables.find((each) => hasFreeId(each) && hasRoom(each));
    if (!table) {
      const total = runs.tables.reduce((sum, { capacity }) => sum + capacity, 0);
      // All validators grow at the same time, so doubling could take them all past their memory limit.
      const capacity = Math.max(wanted - total, total / 4, runs.minKeys, count);
      table = createRunTable(Math.min(maxTableKeys, capacity), runs.searchable);
      runs.tables.push(table);
    }
    run = { table, id: takeId(table), segments: [], keys: 0 };
    runs.all.push(run);
  }
  run.keys += count;
  return run;
}

/** Drops runs without files, and tables without runs. */
export function dropEmptyRuns(runs: KeyRuns): void {
  for (const { table, id, segments } of runs.all) if (segments.length === 0) dropId(table, id);
  runs.all = runs.all.filter(({ segments }) => segments.length > 0);
  runs.tables = runs.tables.filter(({ live }) => live !== 0);
}

/** Looks up the key that begins at `at` of `keys`, in blocks above `forgotten`. Throws `StorageFaultError`. */
export function findInRuns(runs: KeyRuns, keys: Uint32Array, at: number, forgotten: number): KeyLocation | undefined {
  const { tables } = runs;
  for (let i = 0; i < tables.length; i++)
    if (runsOf(tables[i]!, keys, at) !== 0) return findInFiles(runs, keys, at, forgotten);
  return undefined;
}

function findInFiles({ all }: KeyRuns, keys: Uint32Array, at: number, forgotten: number): KeyLocation | undefined {
  for (const { table, id, segments } of all.toReversed()) {
    if ((runsOf(table, keys, at) & (1 << id)) === 0) continue;
    for (const segment of segments.toReversed()) {
      try {
        const found = findInSegment(segment, keys, at, forgotten);
        if (found !== undefined) return found;
      } catch (error) {
        throw asStorageFault(error, segment.file.path);
      }
    }
  }
  return undefined;
}
