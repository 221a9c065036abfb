/** Reads and replaces whole files on a `Disk`. */
import { crc32 } from "node:zlib";
import type { Disk, DiskFile } from "./disk-interface.ts";

/** Opens an existing file, and closes it after the work. */
export async function withFile<T>(disk: Disk, path: string, work: (file: DiskFile) => Promise<T>): Promise<T> {
  const file = await disk.open(path, { create: false });
  try {
    return await work(file);
  } finally {
    await file.close();
  }
}

/** Reads `length` bytes, or fewer if the file ends first. Without a length it reads to the end. */
export const readAt = (disk: Disk, path: string, offset: number, length?: number): Promise<Uint8Array> =>
  withFile(disk, path, async (file) => file.read(offset, length ?? (await file.size())));

/** Returns the whole file; undefined if it does not exist. */
export async function readFile(disk: Disk, path: string): Promise<Uint8Array | undefined> {
  if (!(await disk.exists(path))) return undefined;
  return readAt(disk, path, 0);
}

/**
 * Replaces a whole file durably: a crash leaves the old content or the new, never a mixture. `mode`: its permissions,
 * 0640 if absent.
 */
export async function replaceFile(
  disk: Disk,
  path: string,
  chunks: readonly Uint8Array[],
  mode?: number,
): Promise<void> {
  const temporary = `${path}.tmp`;
  if (await disk.exists(temporary)) await disk.remove(temporary);
  const file = await disk.open(temporary, { create: true, ...(mode !== undefined && { mode }) });
  try {
    await file.append(chunks);
    await file.sync();
  } finally {
    await file.close();
  }
  await disk.rename(temporary, path);
  await disk.syncDirectory(path.slice(0, path.lastIndexOf("/")));
}

/**
 * Returns the seed of a checksum from a number of its file and a position in it. With it, valid bytes that were written
 * to the wrong place count as damage.
 */
export const placeSeed = (file: number, position: number): number => (Math.imul(file, 0x9e3779b1) ^ position) >>> 0;

/** Replaces a file durably with a CRC-32 and the content. `mode`: as for `replaceFile`. */
export function writeChecksummed(disk: Disk, path: string, content: Uint8Array, mode?: number): Promise<void> {
  const checksum = Buffer.alloc(4);
  checksum.writeUInt32LE(crc32(content));
  return replaceFile(disk, path, [checksum, content], mode);
}

/** Returns the content of such a file; undefined if it is damaged. */
export async function readChecksummed(disk: Disk, path: string): Promise<Uint8Array | undefined> {
  const bytes = Buffer.from(await readAt(disk, path, 0));
  const content = new Uint8Array(bytes.subarray(4));
  return bytes.length >= 4 && crc32(content) === bytes.readUInt32LE(0) ? content : undefined;
}
