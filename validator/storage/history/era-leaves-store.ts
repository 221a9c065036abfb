/** Stores the leaves of the receipt history's closed eras, one file for each, named by the era's last height. */
import { eraBlocks } from "../../../protocol/ledger/trees/receipt-history-tree.ts";
import type { Disk } from "../disk-interface.ts";
import { readChecksummed, writeChecksummed } from "../file-helpers.ts";
import { rethrowAsFault } from "../storage-errors.ts";

export const eraBytes = 32 * eraBlocks;

export async function openEraLeaves(disk: Disk, directory: string) {
  const path = (end: number) => `${directory}/${String(end).padStart(16, "0")}.leaves`;
  const names = await disk.list(directory);
  const ends = new Set(names.flatMap((name) => /^([0-9]{16})\.leaves$/.exec(name)?.[1] ?? []).map(Number));
  return {
    get bytes() {
      return ends.size * eraBytes;
    },
    has: (end: number) => ends.has(end),
    /** A damaged file counts as missing. */
    async read(end: number): Promise<Uint8Array | undefined> {
      if (!ends.has(end)) return undefined;
      const leaves = await readChecksummed(disk, path(end));
      if (leaves?.length) return leaves;
      ends.delete(end);
      return undefined;
    },
    async save(end: number, leaves: Uint8Array): Promise<void> {
      await writeChecksummed(disk, path(end), leaves).catch(rethrowAsFault(directory));
      ends.add(end);
    },
    /** Removes the oldest era that ends below the height. Returns false if there is none. */
    async dropOldest(below: number): Promise<boolean> {
      const oldest = ends.values().reduce((a, b) => Math.min(a, b), below);
      if (oldest === below) return false;
      ends.delete(oldest);
      await disk.remove(path(oldest));
      return true;
    },
  };
}
