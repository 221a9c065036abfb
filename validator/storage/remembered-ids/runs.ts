/**
 * Groups consecutive files of remembered ids into runs, each with a number in a table. One table holds the declared
 * capacity. Ids beyond it get further tables, which cost memory and time but change no result.
 */
import type { IdLocation } from "../../../protocol/ledger/state/remembered-ids/store.ts";
import { asStorageFault } from "../storage-errors.ts";
import {
  createRunTable,
  dropNumber,
  hasFreeNumber,
  maxTableIds,
  type RunTable,
  runsOf,
  runsPerTable,
  tableHeadroom,
  takeNumber,
} from "./run-table.ts";
import { findInSegment, type IdSegment } from "./segment.ts";

export interface Run {
  readonly table: RunTable;
  readonly number: number;
  /** In block order. */
  segments: IdSegment[];
  /** Number of ids in the table, also of those forgotten since. */
  ids: number;
}

export interface IdRuns {
  /** Oldest first; the last one is open. */
  all: Run[];
  tables: RunTable[];
  /** False for ids that are only stored, which need no memory. */
  readonly searchable: boolean;
  /** Capacity of the smallest table. */
  readonly minIds: number;
}

/** Returns the size below which a file has a filter. A lookup reads at most four of a run's larger files. */
export const smallFileIds = ({ table }: Run): number => table.capacity / runsPerTable / 4;

/** Returns the run for the next file, with room for its ids. `wanted`: the capacity that all tables should have. */
export function reserveRun(runs: IdRuns, count: number, wanted: number): Run {
  const hasRoom = (table: RunTable) =>
    runs.all.reduce((sum, run) => sum + (run.table === table ? run.ids : 0), count) <= table.capacity * tableHeadroom;
  let run = runs.all.at(-1);
  if (!run || run.ids >= run.table.capacity / runsPerTable || !hasRoom(run.table)) {
    let table = runs.tables.find((each) => hasFreeNumber(each) && hasRoom(each));
    if (!table) {
      const total = runs.tables.reduce((sum, { capacity }) => sum + capacity, 0);
      // All validators grow at the same time, so doubling could take them all past their memory limit.
      const capacity = Math.max(wanted - total, total / 4, runs.minIds, count);
      table = createRunTable(Math.min(maxTableIds, capacity), runs.searchable);
      runs.tables.push(table);
    }
    run = { table, number: takeNumber(table), segments: [], ids: 0 };
    runs.all.push(run);
  }
  run.ids += count;
  return run;
}

/** Drops runs without files, and tables without runs. */
export function dropEmptyRuns(runs: IdRuns): void {
  for (const { table, number, segments } of runs.all) if (segments.length === 0) dropNumber(table, number);
  runs.all = runs.all.filter(({ segments }) => segments.length > 0);
  runs.tables = runs.tables.filter(({ live }) => live !== 0);
}

/** Looks up the id that begins at `at` of `ids`, in blocks above `forgotten`. Throws `StorageFaultError`. */
export function findInRuns(runs: IdRuns, ids: Uint32Array, at: number, forgotten: number): IdLocation | undefined {
  const { tables } = runs;
  for (let i = 0; i < tables.length; i++)
    if (runsOf(tables[i]!, ids, at) !== 0) return findInFiles(runs, ids, at, forgotten);
  return undefined;
}

function findInFiles({ all }: IdRuns, ids: Uint32Array, at: number, forgotten: number): IdLocation | undefined {
  for (const { table, number, segments } of all.toReversed()) {
    if ((runsOf(table, ids, at) & (1 << number)) === 0) continue;
    for (const segment of segments.toReversed()) {
      try {
        const found = findInSegment(segment, ids, at, forgotten);
        if (found !== undefined) return found;
      } catch (error) {
        throw asStorageFault(error, segment.file.path);
      }
    }
  }
  return undefined;
}
