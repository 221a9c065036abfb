/** Tracks how far each of a site's two main archivers has read the trail, since neither copies it from the other. */

import type { ArchiveProgress } from "../history/archive-progress.ts";

export type Archiver = "first" | "second";

/** Time for which an archiver that does not read is waited for while the other one reads, ms. */
export const absentArchiverMs = 86_400_000;

export interface TrailReaders {
  /** Records a complete export that began at this time, ms since the Unix epoch. */
  record(archiver: Archiver, startedAt: number): void;
  /** Returns whether the volume is still needed for the records before this time, ms since the Unix epoch. */
  isAwaited(time: number, archive: Pick<ArchiveProgress, "mayHaveSecond">): boolean;
}

/** `now`: ms since the Unix epoch. */
export function createTrailReaders(now: () => number): TrailReaders {
  const openedAt = now();
  const readAt = new Map<Archiver, number>();
  return {
    record: (archiver, startedAt) => void readAt.set(archiver, startedAt),
    isAwaited(time, { mayHaveSecond }) {
      const expected: readonly Archiver[] = mayHaveSecond ? ["first", "second"] : ["first"];
      const behind = expected.filter((archiver) => (readAt.get(archiver) ?? 0) < time);
      // The only copy is never given up.
      if (behind.length === expected.length) return true;
      // The wait counts from the archiver's last read, so that a later change of seats does not prolong it.
      return behind.some((archiver) => now() < (readAt.get(archiver) ?? Math.min(openedAt, time)) + absentArchiverMs);
    },
  };
}
