/**
 * The files that hold a range of blocks' remembered ids: appends to them, merges them, trims both ends and makes them
 * durable. Calls on one set must not overlap. All reject with `DiskError` and `StorageFaultError`.
 */
import { fullHeight, heightWord } from "../../../protocol/ledger/state/remembered-ids/layout.ts";
import type { ScrubbedFile } from "../scrubber.ts";
import type { IdFiles, NewIdFile } from "./file-tracker.ts";
import { dropOldest, type IdTable } from "./hash-table.ts";
import type { SegmentRow } from "./manifest.ts";
import { mergeSegments, pickSimilar } from "./merge.ts";
import { chunkRows, entrySection, entryWords, indexSection, indexWords, scanRows, verifyPages } from "./pages.ts";
import { addToTable } from "./run-table.ts";
import { dropEmptyRuns, type IdRuns, type Run, reserveRun, smallFileIds } from "./runs.ts";
import { type IdSegment, type IndexSummary, summarizeIndex, writeSegment } from "./segment.ts";

export interface IdFileSet extends IdRuns {
  readonly files: IdFiles;
  /** Returns the declared number of ids. */
  readonly capacity: () => number;
  /** Ids of blocks up to this height are gone, or will be after the next merge. */
  forgotten: number;
  merge: Merge | undefined;
}

interface Merge {
  readonly run: Run;
  readonly inputs: readonly IdSegment[];
  readonly output: NewIdFile;
  readonly steps: ReturnType<typeof mergeSegments>;
}

/** Ids merged for each id written. An id is merged at most three times, so merges keep up. */
const mergeShare = 4;

export function createFileSet(given: Pick<IdFileSet, "files" | "capacity" | "minIds" | "searchable">): IdFileSet {
  return { ...given, all: [], tables: [], forgotten: 0, merge: undefined };
}

export const segmentsOf = ({ all }: IdFileSet): readonly IdSegment[] => all.flatMap((run) => run.segments);
export const countIds = (rows: readonly SegmentRow[]): number => rows.reduce((sum, { count }) => sum + count, 0);
/** Builds no list of the files, because each submission and block asks. */
export const countIdsOf = ({ all }: IdFileSet): number => all.reduce((sum, run) => sum + countIds(run.segments), 0);

/** Yields the files of each run and of each retained checkpoint, without copying them. */
function* neededFiles({ all, files }: IdFileSet): Generator<readonly SegmentRow[]> {
  for (const run of all) yield run.segments;
  for (const [height, manifest] of files.pinned) if (height !== "staged") yield manifest.segments;
}

/** Returns the set's files and those of retained checkpoints, newest first. A merge's output comes once it is whole. */
export function listForScrubbing(set: IdFileSet): readonly ScrubbedFile[] {
  const counts = new Map([...neededFiles(set)].flat().map(({ number, count }) => [number, count]));
  return [...counts]
    .sort(([a], [b]) => b - a)
    .map(([number, count]) => ({
      path: set.files.path(number),
      isNeeded: () => neededFiles(set).some((rows) => rows.some((row) => row.number === number)),
      verify: (file) => verifyPages(file, count),
    }));
}

/** Reads a file's index into the table, unless its rows are given, and adds the file to the open run. */
async function attach(
  set: IdFileSet,
  segment: Omit<IdSegment, keyof IndexSummary>,
  wanted: number,
  index?: Uint32Array,
): Promise<void> {
  const { file, count } = segment;
  const run = reserveRun(set, count, wanted);
  const { summary, add } = summarizeIndex(count, count < smallFileIds(run));
  for await (const rows of index ? [index] : scanRows(file, indexSection(count))) {
    add(rows);
    addToTable(run.table, rows, run.number);
  }
  run.segments.push({ ...segment, ...summary });
}

/** Moves the table's ids to a new file. Ids that come meanwhile stay in the table, and after a failure all do. */
export async function appendTable(set: IdFileSet, table: IdTable): Promise<void> {
  const { count, newest, entries, index } = table;
  if (count === 0) return;
  const output = await set.files.create();
  await set.files.dropOnFailure(output, async () => {
    const sorted = await writeSegment(
      output.file,
      entries.subarray(0, count * entryWords),
      index.subarray(0, count * indexWords),
    );
    const heights = { minHeight: fullHeight(entries[heightWord]!, newest), maxHeight: newest, ceiling: newest };
    // Filling a table takes long, and reading the rows back in chunks lets votes through meanwhile.
    await attach(
      set,
      { ...output, ...heights, count, sync: "due" },
      set.capacity(),
      set.searchable ? undefined : sorted,
    );
  });
  dropOldest(table, count);
}

/** Appends the durable files of a manifest. Verifies all indexes and the newest entries; others when they are read. */
export async function appendFiles(set: IdFileSet, rows: readonly SegmentRow[]): Promise<void> {
  let remaining = countIds(rows);
  const wanted = Math.max(set.capacity(), countIdsOf(set) + remaining);
  for (const row of rows) {
    const segment = { ...row, file: await set.files.open(row), sync: "done" } as const;
    await set.files.dropOnFailure(segment, async () => {
      if (remaining <= set.minIds / 2 || (await set.files.isSuspect(row)))
        for await (const _ of scanRows(segment.file, entrySection(row.count)));
      await attach(set, segment, wanted);
    });
    remaining -= row.count;
  }
}

async function beginMerge(set: IdFileSet, run: Run, inputs: readonly IdSegment[]): Promise<void> {
  const output = await set.files.create();
  set.merge = { run, inputs, output, steps: mergeSegments(output, inputs, set.forgotten, smallFileIds(run)) };
}

async function abandonMerge(set: IdFileSet): Promise<void> {
  const output = set.merge?.output;
  set.merge = undefined;
  if (output) await set.files.drop([output]);
}

async function stepMerge(set: IdFileSet, merge: Merge): Promise<void> {
  const { run, inputs, output, steps } = merge;
  set.merge = undefined;
  const step = await set.files.dropOnFailure(output, () => steps.next());
  if (!step.done) {
    set.merge = merge;
    return;
  }
  run.segments = run.segments.toSpliced(run.segments.indexOf(inputs[0]!), inputs.length, step.value);
  await set.files.drop(inputs);
}

/** Does the share of merging for so many written ids: small files of the open run, and a closed run into one file. */
export async function mergeFiles(set: IdFileSet, written: number): Promise<void> {
  // Each id is an entry and an index row.
  for (let rows = 0; rows < 2 * mergeShare * written; rows += chunkRows) {
    if (!set.merge) {
      const isScattered = ({ segments }: Run) => segments.length > 1 && segments.some(({ filter }) => filter);
      const closed = set.all.slice(0, -1).find(isScattered);
      const run = closed ?? set.all.at(-1);
      const inputs = closed?.segments ?? pickSimilar(run?.segments ?? []);
      if (!run || !inputs) return;
      await beginMerge(set, run, [...inputs]);
    }
    await stepMerge(set, set.merge!);
  }
}

async function dropFiles(set: IdFileSet, isGone: (segment: IdSegment) => boolean): Promise<void> {
  const gone = segmentsOf(set).filter(isGone);
  for (const run of set.all) run.segments = run.segments.filter((segment) => !isGone(segment));
  dropEmptyRuns(set);
  await set.files.drop(gone);
}

/** Drops the files that have only ids of blocks up to this height, unless a merge reads them. */
export function dropUpTo(set: IdFileSet, height: number): Promise<void> {
  set.forgotten = Math.max(set.forgotten, height);
  return dropFiles(set, (segment) => segment.ceiling <= set.forgotten && !set.merge?.inputs.includes(segment));
}

/** Drops the ids of blocks above this height (with -1, all) from these files. They are gone even if it rejects. */
export async function dropAbove(set: IdFileSet, height: number, among = segmentsOf(set)): Promise<void> {
  const cut = among.filter(({ ceiling }) => ceiling > height);
  const merged = set.merge?.inputs.some((input) => cut.includes(input)) ? [set.merge.output] : [];
  if (merged.length > 0) set.merge = undefined;
  for (const run of set.all)
    run.segments = run.segments.map((each) =>
      cut.includes(each) && each.minHeight <= height ? { ...each, ceiling: height } : each,
    );
  await dropFiles(set, (segment) => cut.includes(segment)).finally(() => set.files.drop(merged));
}

/** Replaces the ids of blocks above this height by these files. Lookups meanwhile still find the replaced ones. */
export async function replaceAbove(set: IdFileSet, height: number, rows: readonly SegmentRow[]): Promise<void> {
  const before = segmentsOf(set);
  try {
    await appendFiles(set, rows);
  } catch (error) {
    await dropFiles(set, (segment) => !before.includes(segment));
    throw error;
  }
  await dropAbove(set, height, before);
}

/** Makes all files with ids up to this height durable, and returns them. */
export async function syncFiles(set: IdFileSet, height: number): Promise<readonly SegmentRow[]> {
  for (const run of set.all)
    for (const segment of run.segments.filter(({ sync }) => sync === "failed")) {
      // A second sync would succeed without the lost pages, so the ids go to a new file. Every page is checked.
      await abandonMerge(set);
      await beginMerge(set, run, [segment]);
      while (set.merge) await stepMerge(set, set.merge);
    }
  const named = segmentsOf(set).filter(({ minHeight }) => minHeight <= height);
  for (const segment of named.filter(({ sync }) => sync === "due")) {
    segment.sync = "failed";
    await segment.file.sync();
    segment.sync = "done";
  }
  await set.files.syncDirectory();
  return named.map(({ number, count, minHeight, maxHeight, ceiling }) => {
    return { number, count, minHeight, maxHeight, ceiling: Math.min(height, ceiling) };
  });
}
