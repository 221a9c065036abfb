/** Measures the disk space of a directory. */
import { lstatSync, readdirSync } from "node:fs";
import { join } from "node:path";

/** Bytes of the blocks allocated to all files in the directory; a file that is deleted meanwhile counts as 0. */
export function diskBytes(directory: string): number {
  const files = readdirSync(directory, { recursive: true, encoding: "utf8" });
  return files.reduce((sum, file) => {
    const entry = lstatSync(join(directory, file), { throwIfNoEntry: false });
    return entry?.isFile() ? sum + entry.blocks * 512 : sum;
  }, 0);
}
