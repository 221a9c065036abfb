/**
 * Files and folders that survive a power cut. Syncing a file does not keep its name: that is an entry of its folder,
 * which needs a sync of its own (fsync(2)). All functions reject with the file system's error.
 */
import { randomUUID } from "node:crypto";
import { link, mkdir, open, rename, rm, writeFile } from "node:fs/promises";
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

/**
 * Creates a small file that only this user may read, and its folder if needed. The file appears whole or not at all.
 * Resolves with false if the name is taken: nothing is ever replaced, not even by two calls at once.
 */
export async function createFile(file: string, content: string | Uint8Array): Promise<boolean> {
  await makeFolder(dirname(file));
  const temporary = `${file}.${randomUUID()}`;
  try {
    await writeFile(temporary, content, { mode: 0o600, flush: true });
    await link(temporary, file);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === "EEXIST") return false;
    throw error;
  } finally {
    await rm(temporary, { force: true });
  }
  await syncFolder(dirname(file));
  return true;
}
