/** Merges sorted files of executed keys into one, a bounded piece at a time, by sorting ranges of the hash. */
import type { Disk } from "./disk-interface.ts";
import type { KeyFiles } from "./executed-key-file-tracker.ts";
import { type HashSeed, slotWords, sortedSlots } from "./executed-key-hash-table.ts";
import { createSegmentWriter, type KeySegment, lowerPage, readEntries } from "./executed-key-segment.ts";

export interface KeyMerge {
  readonly number: number;
  /** Processes about this many entries. Returns the merged file once all are done. */
  step(entries: number): Promise<KeySegment | undefined>;
  abandon(): Promise<void>;
}

/** Entries sorted at a time. */
const rangeEntries = 65_536;

/** Starts a merge. It leaves out keys of blocks up to `forgotten`, and entries above a segment's ceiling. */
export async function startMerge(
  disk: Disk,
  path: string,
  number: number,
  seed: HashSeed,
  inputs: readonly KeySegment[],
  forgotten: number,
  withFilter: boolean,
): Promise<KeyMerge> {
  const total = inputs.reduce((sum, input) => sum + input.count, 0);
  const newest = Math.max(...inputs.map((input) => input.maxHeight));
  const writer = await createSegmentWriter(disk, path, number, total, withFilter);
  const ranges = Math.max(1, Math.ceil(total / rangeEntries));
  const span = Math.ceil(2 ** 32 / ranges);
  let range = 0;
  // Hashes are spread evenly, so a range has hardly more than its share.
  let words = new Uint32Array((Math.min(total, rangeEntries) + 2_048) * slotWords);
  return {
    number,
    step: async (entries) => {
      const last = Math.min(ranges, range + Math.max(1, Math.ceil(entries / rangeEntries)));
      for (; range < last; range++) {
        const low = range * span;
        const high = Math.min(2 ** 32, low + span);
        let count = 0;
        for (const input of inputs) {
          const from = lowerPage(input.fences, low);
          let to = from;
          while (to < input.fences.length && input.fences[to]! < high) to++;
          await readEntries(input, seed, from, to, (slot, height) => {
            if (slot[0]! < low || slot[0]! >= high || height <= forgotten) return;
            if ((count + 1) * slotWords > words.length) {
              const bigger = new Uint32Array(words.length * 2);
              bigger.set(words);
              words = bigger;
            }
            const at = count * slotWords;
            for (let i = 0; i < slotWords; i++) words[at + i] = slot[i]!;
            count++;
          });
        }
        await writer.add(words, sortedSlots(words, count, low, span), newest);
      }
      return range === ranges ? await writer.finish() : undefined;
    },
    abandon: () => writer.abandon(),
  };
}

/**
 * Makes a file durable. If its sync has failed once, the next one would succeed without the lost pages, so the entries
 * go to a new file, which is returned. Every page is checked on the way.
 */
export async function makeDurable(
  disk: Disk,
  files: Pick<KeyFiles, "next" | "path">,
  seed: HashSeed,
  segment: KeySegment,
): Promise<KeySegment> {
  if (segment.sync === "done") return segment;
  if (segment.sync === "due") {
    segment.sync = "failed";
    await segment.file.sync();
    segment.sync = "done";
    return segment;
  }
  const number = files.next();
  const copying = await startMerge(disk, files.path(number), number, seed, [segment], -1, segment.filter !== undefined);
  try {
    const copy = (await copying.step(Number.POSITIVE_INFINITY))!;
    await copy.file.sync();
    return { ...copy, sync: "done" };
  } catch (error) {
    await copying.abandon().catch(() => {});
    throw error;
  }
}
