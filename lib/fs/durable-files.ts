/**
 * Files and folders that survive a power cut. Syncing a file does not keep its name: that is an entry of its folder,
 * which needs a sync of its own (fsync(2)). All functions reject with the file system's error.
 */
import { mkdir, open, rename, writeFile } from "node:fs/promises";
import { dirname, resolve } from "node:path";

/** Makes the names in a folder durable. */
export async function syncFolder(folder: string): Promise<void> {
  const handle = await open(folder, "r");
  try {
    await handle.sync();
  } finally {
    await handle.close();
  }
}

/** Creates a folder and its missing parents, durably. `mode`: their permissions; absent: only this user's. */
export async function makeFolder(folder: string, mode = 0o700): Promise<void> {
  const deepest = resolve(folder);
  const first = await mkdir(deepest, { recursive: true, mode });
  if (first === undefined) return;
  for (let made = deepest; made.length >= first.length; made = dirname(made)) await syncFolder(dirname(made));
}

/**
 * Replaces a small file that only this user may read, and creates its folder if needed. After a crash it has the old
 * content or the new one, and the new one once this resolved. Calls for one file must not overlap.
 */
export async function replaceFile(file: string, content: string | Uint8Array): Promise<void> {
  await makeFolder(dirname(file));
  await writeFile(`${file}.new`, content, { mode: 0o600, flush: true });
  await rename(`${file}.new`, file);
  await syncFolder(dirname(file));
}
