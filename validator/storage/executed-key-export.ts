/** Reads the files named by a checkpoint's key manifest, for a restart and for a peer. */
import type { Disk, PartReader } from "./disk-interface.ts";
import type { HashSeed, KeyFilter } from "./executed-key-hash-table.ts";
import {
  addToFileFilter,
  addToFilter,
  createFileFilter,
  entryWords,
  secondaryHash,
} from "./executed-key-hash-table.ts";
import type { KeyManifest } from "./executed-key-manifest.ts";
import { type KeySegment, noCeiling, pageBytes, pageEntries, readEntries } from "./executed-key-segment.ts";
import { StorageFaultError } from "./storage-errors.ts";

/** Number of pages in one part. */
const exportPages = 256;

/** Returns the keys of a checkpoint in parts. Its files must stay meanwhile. */
export function exportKeys(disk: Disk, path: (number: number) => string, manifest: KeyManifest): PartReader {
  const partsOf = (row: KeyManifest["segments"][number]) => Math.ceil(Math.ceil(row.count / pageEntries) / exportPages);
  return {
    parts: manifest.segments.reduce((sum, row) => sum + partsOf(row), 0),
    part: async (index) => {
      let left = index;
      for (const row of manifest.segments) {
        if (left >= partsOf(row)) {
          left -= partsOf(row);
          continue;
        }
        const pages = Math.ceil(row.count / pageEntries);
        const from = left * exportPages;
        const to = Math.min(pages, from + exportPages);
        const out = new Uint32Array((to - from) * pageEntries * entryWords);
        let at = 0;
        const file = await disk.open(path(row.number), { create: false });
        try {
          await readEntries({ ...row, file }, manifest.seed, from, to, (slot) => {
            for (let i = 0; i < entryWords; i++) out[at + i] = slot[1 + i]!;
            at += entryWords;
          });
        } finally {
          await file.close();
        }
        return new Uint8Array(out.buffer, 0, at * 4);
      }
      throw new RangeError(`there is no part ${index}`);
    },
  };
}

/** Opens and verifies a file named by a manifest, and adds its keys to `runFilter`. Throws `StorageFaultError`. */
export async function restoreSegment(
  disk: Disk,
  path: string,
  row: KeyManifest["segments"][number],
  seed: HashSeed,
  runFilter: KeyFilter,
  withFilter: boolean,
): Promise<KeySegment> {
  const fault = (kind: "missing" | "corrupt", message: string) =>
    new StorageFaultError({ kind, path, offset: undefined, message });
  if (!(await disk.exists(path))) throw fault("missing", "a file of executed keys is gone");
  const file = await disk.open(path, { create: false });
  const pages = Math.ceil(row.count / pageEntries);
  const fences = new Uint32Array(pages);
  const filter = withFilter ? createFileFilter(row.count) : undefined;
  let last = -1;
  let whole = 0;
  await readEntries({ ...row, file, ceiling: noCeiling }, seed, 0, pages, (slot, height, page) => {
    whole++;
    if (page !== last) {
      fences[page] = slot[0]!;
      last = page;
    }
    if (height > row.ceiling) return;
    if (filter) addToFileFilter(filter, slot[0]!);
    addToFilter(runFilter, slot[0]!, secondaryHash(seed, slot[0]!, slot[1]!, slot[4]!));
  });
  if (whole !== row.count || (await file.size()) !== pages * pageBytes)
    throw fault("corrupt", "a file of executed keys has another length");
  return { ...row, file, fences, filter, sync: "done" };
}
