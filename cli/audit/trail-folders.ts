/** Audit trails in folders of this machine: on a volume that may be in use, or copied from one. */
import { readdirSync } from "node:fs";
import { join } from "node:path";
import { decodeHead } from "../../protocol/audit/trail/builder.ts";
import { parseVerifier } from "../../protocol/audit/trail/signed-checkpoint.ts";
import { bundlePath, openPaths } from "../../protocol/audit/trail/tiled-merkle-tree.ts";
import type { TrailFiles } from "../../protocol/audit/trail/verification.ts";
import { tryReadFile } from "../client/read-file.ts";

/** Maximum folder depth searched for trails. */
const maxSearchDepth = 8;

/** Every trail in or below this directory, ordered by path. */
export function findTrailFolders(directory: string, depth = 0): readonly string[] {
  const entries = listDirectory(directory);
  // One of the two may have been deleted.
  if (entries.some(({ name }) => name === "verifier" || name === "tile")) return [directory];
  if (depth === maxSearchDepth) return [];
  return entries
    .filter((entry) => entry.isDirectory())
    .map(({ name }) => name)
    .sort()
    .flatMap((name) => findTrailFolders(join(directory, name), depth + 1));
}

/** Returns what is in a folder; nothing if there is none. */
export function listDirectory(directory: string) {
  try {
    return readdirSync(directory, { withFileTypes: true });
  } catch {
    return [];
  }
}

/** The trail's origin, with chain and seat; "" when its file `verifier` is damaged. */
export const originOf = (files: TrailFiles): string =>
  parseVerifier(Buffer.from(files.read("verifier") ?? []).toString())?.origin ?? "";

/** Attempts to read the few changing files between two publications of a running validator. */
const maxAttempts = 20;

/**
 * A trail's files as of one moment: files that a running validator replaces are read at once, the others never change.
 */
export function openTrailFolder(folder: string): TrailFiles {
  const read = (path: string) => tryReadFile(join(folder, path));
  for (let tries = 1; ; tries++) {
    const checkpoint = read("checkpoint");
    const head = read("head");
    const now = new Map(Object.entries({ checkpoint, head }));
    for (const path of [...replaceablePaths(checkpoint), ...headPath(head)]) now.set(path, read(path));
    const same = String(read("checkpoint")) === String(checkpoint) && String(read("head")) === String(head);
    if (same || tries === maxAttempts) return { read: (path) => (now.has(path) ? now.get(path) : read(path)) };
  }
}

/** Files that the next publication may replace. */
function replaceablePaths(checkpoint: Buffer | undefined): readonly string[] {
  const size = Number(checkpoint?.toString("latin1").split("\n")[1] ?? 0);
  return openPaths(size);
}

function headPath(bytes: Buffer | undefined): readonly string[] {
  const head = bytes && decodeHead(bytes);
  return head && head.trail.width > 0 ? [bundlePath(head.trail.bundles, head.trail.width)] : [];
}
