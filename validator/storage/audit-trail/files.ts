/** Writes the files of an audit trail, each once, and removes them when the trail drops them. */

import type { TrailFile } from "../../../protocol/audit/trail/builder.ts";
import { bundlePath, tilePath, tileWidth } from "../../../protocol/audit/trail/tiled-merkle-tree.ts";
import type { Disk } from "../disk-interface.ts";

/** Permissions of files with seal keys. */
export const secretFileMode = 0o600;

export async function writeTrailFile(disk: Disk, folder: string, { path, bytes }: TrailFile): Promise<void> {
  const file = await disk.open(`${folder}/${path}`, { create: true, durable: true });
  try {
    // An earlier process died before it finished this file.
    if ((await file.size()) > 0) await file.truncate(0);
    await file.append([bytes]);
    await file.sync();
  } finally {
    await file.close();
  }
}

export async function removeFolder(disk: Disk, path: string): Promise<void> {
  const names = await disk.list(path);
  for (const name of names) await disk.remove(`${path}/${name}`);
  if (names.length > 0) await disk.removeDirectory(path);
}

/** Returns the names of the trails in a folder, the oldest first. */
export const listTrails = async (disk: Disk, directory: string): Promise<readonly string[]> =>
  (await disk.list(directory)).filter((name) => /^\d{6}$/.test(name));

/** Removes a trail, its `verifier` first: readers do not take what an interrupted removal leaves for a trail. */
export async function removeTrail(disk: Disk, path: string): Promise<void> {
  for (const name of (await disk.list(path)).toReversed()) {
    const inner = `${path}/${name}`;
    await disk.remove(inner).catch(() => removeTrail(disk, inner));
  }
  await disk.removeDirectory(path);
}

/** Returns the size of these full bundles and their hashes, in bytes. */
export async function sizeOfBundles(disk: Disk, folder: string, from: number, to: number): Promise<number> {
  let sum = 0;
  for (let bundle = from; bundle < to; bundle++)
    for (const path of pathsOf(bundle)) {
      if (!(await disk.exists(`${folder}/${path}`))) continue;
      const file = await disk.open(`${folder}/${path}`, { create: false });
      sum += await file.size();
      await file.close();
    }
  return sum;
}

/** Removes the oldest bundles first, and each bundle's hashes last, so that the next call finds what a crash left. */
export async function removeBundlesBelow(disk: Disk, folder: string, lowest: number): Promise<void> {
  let first = lowest;
  while (first > 0 && (await disk.exists(`${folder}/${tilePath(0, first - 1)}`))) first -= 1;
  for (; first < lowest; first++)
    for (const path of pathsOf(first))
      if (await disk.exists(`${folder}/${path}`)) await disk.remove(`${folder}/${path}`);
}

const pathsOf = (bundle: number) => [bundlePath(bundle), tilePath(0, bundle)];

/** Yields the paths of full bundles, those below `kept` left out, and of the tiles that became full with them. */
export function* fullPaths(from: number, to: number, kept = 0): Generator<string> {
  for (let bundle = from; bundle < to; bundle++) {
    if (bundle >= kept) yield* pathsOf(bundle);
    for (let level = 1, count = bundle + 1; count % tileWidth === 0; level++, count /= tileWidth)
      yield tilePath(level, count / tileWidth - 1);
  }
}

/** Returns every folder above these files, deepest first. */
export function foldersOf(paths: readonly string[]): readonly string[] {
  const folders = new Set<string>();
  for (const path of paths)
    for (let end = path.lastIndexOf("/"); end > 0; end = path.lastIndexOf("/", end - 1))
      folders.add(path.slice(0, end));
  return [...folders].sort((a, b) => b.length - a.length);
}
