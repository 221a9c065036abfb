/**
 * Bounds the size of a log file. Processes write to the file directly, so that their last output is on disk even if
 * this process is gone. Therefore the file is copied and truncated, not renamed.
 */
import { copyFile, stat, truncate } from "node:fs/promises";
import { checkEvery } from "./shared-interval.ts";

const checkIntervalMs = 2_000;

/** Moves the content to `<file>.1` whenever the file exceeds `maxBytes`. The returned function stops this. */
export function watchLogSize(file: string, maxBytes: number): () => void {
  let busy = false;
  return checkEvery(checkIntervalMs, () => {
    if (busy) return;
    busy = true;
    rotateWhenLarge(file, maxBytes)
      // A failed rotation must not end the swarm; the next round tries again.
      .catch(() => {})
      .finally(() => {
        busy = false;
      });
  });
}

/** Returns whether it rotated. Lines written between copying and truncating are lost. */
export async function rotateWhenLarge(file: string, maxBytes: number): Promise<boolean> {
  const { size } = await stat(file);
  if (size <= maxBytes) return false;
  await copyFile(file, `${file}.1`);
  await truncate(file, 0);
  return true;
}
