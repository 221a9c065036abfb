/** Reads the archive by UTC days. The catalog's times are only hints: the bounds of a day come from verified blocks. */

import { utcDayOf } from "../../lib/utc-day.ts";
import type { Day } from "../../protocol/audit/daily/signed-day.ts";
import { createDailyTotals } from "../../protocol/audit/daily/totals.ts";
import type { RangeBlock } from "../../protocol/ledger/proofs/block-range-codec.ts";
import { dayMs } from "../../protocol/ledger/state/remembered-ids/duplicate-window.ts";
import { type ArchiveSnapshot, findSegment, segmentAt } from "./snapshot.ts";

const startOfDay = (time: number) => time - (time % dayMs);

/** Returns the beginning of the first day that the archive has whole, ms since the Unix epoch. */
export async function findFirstDay(archive: ArchiveSnapshot, genesisTime: number): Promise<number> {
  const { value: oldest = archive.newest.header } = await readBlocks(archive, archive.head.from).next();
  // A restored chain has blocks from before its genesis.
  return archive.head.from === 1 ? startOfDay(Math.min(genesisTime, oldest.time)) : startOfDay(oldest.time) + dayMs;
}

/**
 * Yields every day from the one that begins at `first` (ms, not before `findFirstDay`) up to the one that has not ended
 * in the archive. Rejects with `ArchiveDamageError` or `StoreError`.
 */
export async function* readDays(archive: ArchiveSnapshot, first: number): AsyncGenerator<Day> {
  const { head, directory, newest } = archive;
  const { chainId, rootHeight, time } = newest.header;
  const blocks = readBlocks(archive, await findHeightBefore(archive, first));
  const completeUntil = rootHeight === head.height ? Math.min(head.time, time) : 0;
  let next = await blocks.next();
  for (let start = first; start <= time; start += dayMs) {
    const totals = createDailyTotals(directory, newest.zones);
    for (; !next.done && next.value.time < start + dayMs; next = await blocks.next())
      if (next.value.time >= start) totals.addBlock(next.value);
    const hasEnded = !next.done || start + dayMs <= completeUntil;
    yield { chainId, day: utcDayOf(start), hasEnded, ...totals.result() };
    if (!hasEnded) return;
  }
}

async function* readBlocks(archive: ArchiveSnapshot, from: number): AsyncGenerator<RangeBlock, undefined> {
  for (let height = from; height <= archive.head.height;) {
    const { range } = await segmentAt(archive, height);
    yield* (await archive.blocksOf(range)).filter((block) => block.height >= height);
    height = range.last + 1;
  }
}

/** Returns the height of a block before this time, or else the archive's first height. */
async function findHeightBefore(archive: ArchiveSnapshot, time: number): Promise<number> {
  let height = (await findSegment(archive, (entry) => entry.time >= time))?.first ?? archive.head.height;
  while (height > archive.head.from) {
    const { range } = await segmentAt(archive, height);
    const earlier = (await archive.blocksOf(range)).findLast((block) => block.time < time);
    if (earlier) return earlier.height;
    height = range.first - 1;
  }
  return archive.head.from;
}
