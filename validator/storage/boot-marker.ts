/**
 * The boot marker: how often the log was opened, and which segments it must have. It is rewritten beside the log at
 * every opening, new segment and pruning. So the next start notices a log that was removed, lost a segment or was
 * restored from an old copy (internals/consensus.md: a record older than its boot marker never signs again).
 */

import { crc32 } from "node:zlib";
import type { Disk } from "./disk-interface.ts";
import { readAt, replaceFile } from "./file-helpers.ts";

export interface BootMarker {
  readonly boot: number;
  /** Lowest and newest segment that must exist, with all between. */
  readonly lowest: number;
  readonly newest: number;
  /** Minimum height of the newest checkpoint that must exist; 0 if none must. */
  readonly checkpoint: number;
}

const magic = Buffer.from("VSBOOTM1");
const markerBytes = 48;

export type MarkerRead =
  { readonly kind: "ok"; readonly marker: BootMarker } | { readonly kind: "absent" } | { readonly kind: "corrupt" };

export async function readBootMarker(disk: Disk, path: string): Promise<MarkerRead> {
  if (!(await disk.exists(path))) return { kind: "absent" };
  const bytes = Buffer.from(await readAt(disk, path, 0, markerBytes + 1));
  const whole = bytes.length === markerBytes && bytes.subarray(0, 8).equals(magic);
  if (!whole || crc32(bytes.subarray(0, 40)) !== bytes.readUInt32LE(40)) return { kind: "corrupt" };
  const number = (at: number) => Number(bytes.readBigUInt64LE(at));
  return { kind: "ok", marker: { boot: number(8), lowest: number(16), newest: number(24), checkpoint: number(32) } };
}

export async function writeBootMarker(disk: Disk, path: string, marker: BootMarker): Promise<void> {
  const bytes = Buffer.alloc(markerBytes);
  magic.copy(bytes, 0);
  bytes.writeBigUInt64LE(BigInt(marker.boot), 8);
  bytes.writeBigUInt64LE(BigInt(marker.lowest), 16);
  bytes.writeBigUInt64LE(BigInt(marker.newest), 24);
  bytes.writeBigUInt64LE(BigInt(marker.checkpoint), 32);
  bytes.writeUInt32LE(crc32(bytes.subarray(0, 40)), 40);
  bytes.writeUInt32LE(0xffffffff, 44);
  await replaceFile(disk, path, [bytes]);
}
