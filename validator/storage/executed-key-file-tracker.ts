/** Numbers the files of executed keys, and removes each once neither a run nor a retained checkpoint uses it. */
import type { Disk } from "./disk-interface.ts";
import type { KeyManifest } from "./executed-key-manifest.ts";
import { type KeySegment, segmentNumbers, segmentPath } from "./executed-key-segment.ts";

export type KeyFiles = Awaited<ReturnType<typeof openKeyFiles>>;

export async function openKeyFiles(disk: Disk, directory: string) {
  const path = (number: number) => segmentPath(directory, number);
  /** Manifests of retained checkpoints, by height. */
  const pinned = new Map<number, KeyManifest>();
  const dropped: KeySegment[] = [];
  let last = Math.max(0, ...(await segmentNumbers(disk, directory)));

  const named = () => [...pinned.values()].flatMap(({ segments }) => segments.map(({ number }) => number));

  return {
    path,
    /** Returns the number of the next file. */
    next: () => ++last,
    pinned,
    /** Takes files that no run uses any more. */
    drop: (segments: readonly KeySegment[]) => void dropped.push(...segments),
    async removeDropped() {
      const held = new Set(named());
      for (let segment = dropped.pop(); segment; segment = dropped.pop()) {
        await segment.file.close();
        if (!held.has(segment.number)) await disk.remove(segment.file.path);
      }
    },
    /** Removes every file that nothing refers to. `used`: files used by runs. */
    async sweep(used: readonly number[]) {
      const held = new Set([...named(), ...used, ...dropped.map(({ number }) => number)]);
      for (const number of await segmentNumbers(disk, directory))
        if (!held.has(number)) await disk.remove(path(number));
    },
    async close() {
      for (const { file } of dropped) await file.close();
    },
  };
}
