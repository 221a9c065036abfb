/** Exports the audit trail files that an archive lacks, and tracks the archive's position. */

import type { TrailFile } from "../../../protocol/audit/trail/builder.ts";
import { parseCheckpointSize } from "../../../protocol/audit/trail/signed-checkpoint.ts";
import { openPaths, tilePath, tileWidth } from "../../../protocol/audit/trail/tiled-merkle-tree.ts";
import type { Disk } from "../disk-interface.ts";
import { readFile, replaceFile } from "../file-helpers.ts";
import { fullPaths, listTrails } from "./files.ts";

/** What an archive has: all earlier trails, and the full bundles below `from` of the trail `trail`. */
export interface ArchiveCursor {
  readonly trail: string;
  readonly from: number;
}

export interface ExportedFile extends TrailFile {
  readonly trail: string;
  /** Sent with the last file of a trail: number of the first bundle that is not full yet. 0 with other files. */
  readonly next: number;
}

/** The files of a trail that change, as of one moment. */
interface Published {
  /** Number of full bundles. */
  readonly bundles: number;
  readonly open: readonly TrailFile[];
  readonly checkpoint: Uint8Array;
}

/**
 * Yields the trail's files from this bundle on, the checkpoint last. Of bundles below `kept` only the hashes above them
 * are left, which are needed to verify the others. A reader that has none gets the keys too.
 */
export async function* exportTrailFiles(
  disk: Disk,
  folder: string,
  { from, kept }: { readonly from: number; readonly kept: number },
  { bundles, open, checkpoint }: Published,
): AsyncGenerator<ExportedFile> {
  const trail = folder.slice(folder.lastIndexOf("/") + 1);
  for (const path of [...(from === 0 ? ["verifier", "first-key.sealed"] : []), ...fullPaths(from, bundles, kept)]) {
    const bytes = await readFile(disk, `${folder}/${path}`);
    // The file was removed meanwhile, or never existed.
    if (bytes) yield { trail, path, bytes, next: 0 };
  }
  for (const file of open) yield { trail, ...file, next: 0 };
  yield { trail, path: "checkpoint", bytes: checkpoint, next: bundles };
}

/** Yields what an archive lacks of the trails that ended before the trail `until`. */
export async function* exportEndedTrails(
  disk: Disk,
  directory: string,
  known: ArchiveCursor,
  until: string,
): AsyncGenerator<ExportedFile> {
  for (const trail of await listTrails(disk, directory)) {
    if (trail < known.trail || trail >= until) continue;
    const folder = `${directory}/${trail}`;
    const checkpoint = await readFile(disk, `${folder}/checkpoint`);
    if (!checkpoint) continue;
    const size = parseCheckpointSize(checkpoint);
    const bundles = Math.floor(size / tileWidth);
    // A damaged trail may claim any size.
    if (bundles !== 0 && !(await disk.exists(`${folder}/${tilePath(0, bundles - 1)}`))) continue;
    const open: TrailFile[] = [];
    for (const path of openPaths(size)) {
      const bytes = await readFile(disk, `${folder}/${path}`);
      if (bytes) open.push({ path, bytes });
    }
    const from = trail === known.trail ? known.from : 0;
    yield* exportTrailFiles(disk, folder, { from, kept: 0 }, { bundles, open, checkpoint });
  }
}

const archivedFile = (directory: string) => `${directory}/archived`;

/** Returns undefined if no archive ever read a trail of this volume. */
export async function readArchiveCursor(disk: Disk, directory: string): Promise<ArchiveCursor | undefined> {
  const bytes = await readFile(disk, archivedFile(directory));
  const [, trail, from] = /^(\d{6}) (\d{1,15})\n$/.exec(Buffer.from(bytes ?? []).toString("latin1")) ?? [];
  return trail === undefined ? undefined : { trail, from: Number(from) };
}

export const writeArchiveCursor = (disk: Disk, directory: string, { trail, from }: ArchiveCursor): Promise<void> =>
  replaceFile(disk, archivedFile(directory), [Buffer.from(`${trail} ${from}\n`)]);
