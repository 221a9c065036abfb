/** Files in which a validator keeps its blocks, read beside its audit trail. The validator may be running. */
import { readdirSync, statSync } from "node:fs";
import { join } from "node:path";
import { tryReadFile } from "../client/read-file.ts";

/** Maximum clock skew at which files written since a given time are still found. */
const maxClockSkewMs = 600_000;

/**
 * Yields the contents of files written since this time (ms since the Unix epoch), oldest first. `volume`: a validator's
 * data directory, or a copy of it.
 */
export function* readBlockFilesSince(volume: string, since: number): Generator<Uint8Array> {
  // Blocks are copied to the history before the log drops them, so this order misses none.
  for (const folder of ["log", "history"]) {
    const files = listBlockFiles(join(volume, folder)).filter(({ time }) => time >= since - maxClockSkewMs);
    for (const { path } of files.sort((a, b) => a.time - b.time)) {
      const content = tryReadFile(path);
      if (content) yield content;
    }
  }
}

function listBlockFiles(folder: string): readonly { readonly path: string; readonly time: number }[] {
  try {
    return readdirSync(folder)
      .filter((name) => /\.(log|blocks)$/.test(name))
      .flatMap((name) => {
        const path = join(folder, name);
        const time = statSync(path, { throwIfNoEntry: false })?.mtimeMs;
        return time === undefined ? [] : [{ path, time }];
      });
  } catch {
    return [];
  }
}
