/** Stores the seals of changes of the validator set, one file for each epoch. */
import type { Disk } from "../disk-interface.ts";
import { readChecksummed, writeChecksummed } from "../file-helpers.ts";
import { rethrowAsFault } from "../storage-errors.ts";

export type SealFiles = ReturnType<typeof createSealFiles>;

export function createSealFiles(disk: Disk, volume: string) {
  const directory = `${volume}/seals`;
  const path = (epoch: number) => `${directory}/${String(epoch).padStart(16, "0")}.seal`;
  return {
    /** Returns all, ascending. A damaged file counts as missing, because peers have its seal too. */
    async load(): Promise<Uint8Array[]> {
      await disk.makeDirectory(directory);
      await disk.syncDirectory(volume);
      const found: Uint8Array[] = [];
      for (const name of (await disk.list(directory)).filter((each) => each.endsWith(".seal")).sort()) {
        const bytes = await readChecksummed(disk, `${directory}/${name}`);
        if (bytes) found.push(bytes);
      }
      return found;
    },
    save: (epoch: number, bytes: Uint8Array) =>
      writeChecksummed(disk, path(epoch), bytes).catch(rethrowAsFault(directory)),
    remove: (epoch: number) => disk.remove(path(epoch)).catch(rethrowAsFault(directory)),
  };
}
