/**
 * The format of a volume: a number in the file `format` that says what a release must know to read the volume. It is
 * checked before anything else, so that a volume of another format is left alone and not taken for damaged.
 *
 * A release writes only formats that the release before it can read: a new format is read one release before it is
 * written.
 */

import type { Disk } from "./disk-interface.ts";
import { readAt, replaceFile } from "./file-helpers.ts";

/** This release reads the formats from `oldest` to `reads`. */
export const volumeFormats = { oldest: 4, reads: 4, writes: 4 };

/**
 * Returns why this release must not touch the volume, as a sentence; "" if it may. The file then names the format that
 * this release writes.
 */
export async function checkVolumeFormat(disk: Disk, directory: string, formats = volumeFormats): Promise<string> {
  const path = `${directory}/format`;
  const found = (await disk.exists(path)) ? await readFormat(disk, path) : 0;
  if (found === undefined) return `${path} names no format`;
  if (found === 0 && (await disk.list(`${directory}/log`)).length > 0)
    return `the volume has data, but ${path} is missing`;
  if (found > 0 && found < formats.oldest)
    return `the volume has format ${found}, this release reads ${formats.oldest} and converts nothing: start the build that wrote it, or begin a new chain on empty volumes`;
  if (found > formats.reads)
    return `the volume has format ${found}, this release reads up to ${formats.reads}: start the release that wrote it, or one after it`;
  // The number is never lowered, because what a later release wrote stays on the volume.
  if (found < formats.writes) await replaceFile(disk, path, [Buffer.from(`${formats.writes}\n`)]);
  return "";
}

async function readFormat(disk: Disk, path: string): Promise<number | undefined> {
  const text = Buffer.from(await readAt(disk, path, 0, 16)).toString("utf8");
  return /^[1-9][0-9]{0,5}\n$/.test(text) ? Number(text) : undefined;
}
