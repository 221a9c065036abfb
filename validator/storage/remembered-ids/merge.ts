/** Merges consecutive files of remembered ids: joins their entries, and sorts their indexes by ranges of the hash. */
import type { NewIdFile } from "./file-tracker.ts";
import { chunkRows, createSectionWriter, entrySection, indexSection, indexWords, readRows, scanRows } from "./pages.ts";
import { countUpTo, type IdSegment, lowerPage, sortIndex, summarizeIndex } from "./segment.ts";

/** The entries [from, to) of an input, which begin at `start` in the merged file. */
interface Kept {
  readonly input: IdSegment;
  readonly from: number;
  readonly to: number;
  readonly start: number;
}

/**
 * Writes the merged file, without ids of blocks up to `forgotten` or above an input's ceiling. Yields after about
 * every `chunkRows` entries or index rows. A result with fewer ids than `filterBelow` gets a filter.
 */
export async function* mergeSegments(
  output: NewIdFile,
  inputs: readonly IdSegment[],
  forgotten: number,
  filterBelow: number,
): AsyncGenerator<void, IdSegment> {
  const kept: Kept[] = [];
  let count = 0;
  for (const input of inputs) {
    const from = await countUpTo(input.file, input, forgotten);
    const to = await countUpTo(input.file, input, input.ceiling);
    if (from < to) kept.push({ input, from, to, start: count });
    count += to - from;
  }
  const writeEntries = createSectionWriter(output.file, entrySection(count));
  let words = 0;
  for (const { input, from, to } of kept) {
    const section = entrySection(input.count);
    for await (const rows of scanRows(input.file, section, from, to)) {
      await writeEntries(rows);
      for (words += rows.length; words >= chunkRows * section.width; words -= chunkRows * section.width) yield;
    }
  }
  const writeIndex = createSectionWriter(output.file, indexSection(count));
  const { summary, add } = summarizeIndex(count, count < filterBelow);
  const span = Math.ceil(2 ** 32 / Math.max(1, kept.reduce((sum, { input }) => sum + input.count, 0) / chunkRows));
  for (let low = 0; low < 2 ** 32; low += span) {
    if (low > 0) yield;
    const rows = sortIndex(await readRange(kept, low, low + span));
    add(rows);
    await writeIndex(rows);
  }
  const { ceiling } = inputs.at(-1)!;
  const minHeight = Math.max(inputs[0]!.minHeight, forgotten + 1);
  return { ...output, ...summary, count, minHeight, maxHeight: ceiling, ceiling, sync: "due" };
}

/** Returns the index rows of kept entries with hashes in [low, high), renumbered for the merged file. */
async function readRange(kept: readonly Kept[], low: number, high: number): Promise<Uint32Array> {
  // Concurrent, because each read waits for a turn of a busy event loop, and execution waits for the merge.
  const reads = kept.map(({ input }) => {
    const section = indexSection(input.count);
    const end = Math.min(input.count, (lowerPage(input.fences, high) + 1) * section.pageRows);
    return readRows(input.file, section, lowerPage(input.fences, low) * section.pageRows, end);
  });
  const read = await Promise.all(reads).finally(() => Promise.allSettled(reads));
  const all = new Uint32Array(read.reduce((sum, rows) => sum + rows.length, 0));
  const length = kept.reduce((at, each, i) => at + copyKept(read[i]!, each, low, high, all.subarray(at)), 0);
  return all.subarray(0, length);
}

/** Returns the number of words copied. */
function copyKept(rows: Uint32Array, { from, to, start }: Kept, low: number, high: number, into: Uint32Array): number {
  let length = 0;
  for (let at = 0; at < rows.length; at += indexWords) {
    if (rows[at]! < low || rows[at]! >= high || rows[at + 2]! < from || rows[at + 2]! >= to) continue;
    into[length++] = rows[at]!;
    into[length++] = rows[at + 1]!;
    into[length++] = rows[at + 2]! - from + start;
  }
  return length;
}

/** Number of files of a similar size at which those of the open run are merged. */
const fanIn = 32;

/** Returns the newest files if enough of them are of a similar size; so each id is rewritten only a few times. */
export function pickSimilar(segments: readonly IdSegment[]): readonly IdSegment[] | undefined {
  for (let bound = 4_096; bound <= 2 ** 32; bound *= fanIn) {
    const newest = segments.slice(segments.findLastIndex(({ count }) => count >= bound) + 1);
    if (newest.length >= fanIn) return newest;
  }
  return undefined;
}
