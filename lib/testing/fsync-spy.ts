/** Lets a test see which names a power cut would keep. */
import { fstatSync, readdirSync, statSync } from "node:fs";
import { type FileHandle, open } from "node:fs/promises";
import { basename, join } from "node:path";
import { onTestFinished, vi } from "vitest";

/**
 * Watches the syncs of folders until the test ends. Returns a function that lists the paths below `root`, relative to
 * it, that were not in their folder when it was last synced.
 */
export async function watchSyncs(root: string): Promise<() => string[]> {
  const paths = () => readdirSync(root, { recursive: true, encoding: "utf8" });
  const inodeOf = (path: string) => statSync(join(root, path)).ino;
  const entryOf = (path: string) => `${inodeOf(join(path, ".."))}/${basename(path)}`;
  /** Inodes by entry of a folder: a file that replaces another needs a sync again, one in a renamed folder does not. */
  const kept = new Map<string, number>();
  const any = await open(root, "r");
  await any.close();
  const prototype: FileHandle = Object.getPrototypeOf(any);
  const { sync } = prototype;
  const spy = vi.spyOn(prototype, "sync").mockImplementation(function (this: FileHandle) {
    const { ino } = fstatSync(this.fd);
    for (const path of paths()) if (inodeOf(join(path, "..")) === ino) kept.set(entryOf(path), inodeOf(path));
    return sync.call(this);
  });
  onTestFinished(() => spy.mockRestore());
  return () => paths().filter((path) => kept.get(entryOf(path)) !== inodeOf(path));
}
