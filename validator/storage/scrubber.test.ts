/** Holds the table of docs/internals/storage.md, Scrubbing, with files that only pretend to be large. */
import { expect, test } from "vitest";
import type { Disk } from "./disk-interface.ts";
import { createScrubber, scheduleScrubbing, sliceBytes } from "./scrubber.ts";

const [MiB, GiB] = [2 ** 20, 2 ** 30];
const [minute, hour] = [60_000, 3_600_000];

/** Scrubs one file in virtual time. Returns the time between two reads of its last byte, and the rate, bytes per 10 s. */
async function timePass(size: number, pieceBytes = sliceBytes) {
  const disk = { open: async () => ({ size: async () => size, close: async () => {} }) } as unknown as Disk;
  let now = 0;
  let read = 0;
  const ends: { readonly now: number; readonly read: number }[] = [];
  const done = Promise.withResolvers<void>();
  async function* verify() {
    for (let at = 0; at < size; at += pieceBytes) {
      read += pieceBytes;
      if (at + pieceBytes >= size && ends.push({ now, read }) === 2) done.resolve();
      yield pieceBytes;
    }
  }
  const { round } = createScrubber(disk, [() => [{ path: "file", isNeeded: () => true, verify }]], Promise.reject);
  function after(milliseconds: number, call: () => void) {
    now += milliseconds;
    queueMicrotask(call);
    return () => {};
  }
  const stop = scheduleScrubbing(round, { after }, { unreadable: done.reject, fatal: done.reject });
  await done.promise.finally(stop);
  const passMs = ends[1]!.now - ends[0]!.now;
  return { passMs, bytesPerRound: (10_000 * (ends[1]!.read - ends[0]!.read)) / passMs };
}

test.each([
  [MiB, sliceBytes, minute],
  [16 * MiB, sliceBytes, 11 * minute],
  [90 * MiB, sliceBytes, 61 * minute],
  [GiB, GiB / 360, 61 * minute],
  [5.5 * GiB, (5.5 * GiB) / 360, 64 * minute],
  [10 * GiB, 16 * MiB, 2 * hour],
  [100 * GiB, 16 * MiB, 19 * hour],
])("of %i bytes, at most %i are read in ten seconds, and each within %i ms", async (size, roundBytes, withinMs) => {
  const { passMs, bytesPerRound } = await timePass(size);
  expect(passMs).toBeLessThanOrEqual(withinMs);
  expect(bytesPerRound).toBeLessThanOrEqual(roundBytes);
});

test("pieces that are larger than a round's share do not raise the rate", async () => {
  expect((await timePass(16 * MiB, 4 * MiB)).bytesPerRound).toBeLessThanOrEqual(sliceBytes);
});
