/** Bundles of up to 256 entries, each preceded by its length in two bytes, big-endian (C2SP tlog-tiles). */
import { hashInto, hashLength } from "./tiled-merkle-tree.ts";

/** Longest entry in bytes. */
export const maxEntryLength = 65_535;

export function encodeEntryBundle(entries: readonly Uint8Array[]): Uint8Array {
  const bytes = Buffer.allocUnsafe(entries.reduce((sum, entry) => sum + 2 + entry.length, 0));
  let at = 0;
  for (const entry of entries) {
    bytes.writeUInt16BE(entry.length, at);
    bytes.set(entry, at + 2);
    at += 2 + entry.length;
  }
  return bytes;
}

/** Returns where the entry ends that begins at `at`. */
const endOf = (bytes: Uint8Array, at: number): number => at + 2 + ((bytes[at] ?? 0) << 8) + (bytes[at + 1] ?? 0);

/** Counts the complete entries at the start of these bytes, up to `max`, and returns where the last one ends. */
export function countEntries(bytes: Uint8Array, max = Number.POSITIVE_INFINITY): { count: number; end: number } {
  let count = 0;
  let end = 0;
  for (; count < max && end + 2 <= bytes.length && endOf(bytes, end) <= bytes.length; count++) end = endOf(bytes, end);
  return { count, end };
}

/** Returns the hashes of a bundle's entries, as leaves of the tree. */
export function leafHashes(bundle: Uint8Array): Uint8Array {
  const { count } = countEntries(bundle);
  const hashes = Buffer.allocUnsafe(count * hashLength);
  // In this copy the prefix of a leaf replaces the last byte of its length: both have to be in one piece.
  const bytes = Buffer.from(bundle);
  for (let i = 0, at = 0; i < count; i++) {
    const end = endOf(bytes, at);
    bytes[at + 1] = 0;
    hashInto(hashes, i, bytes.subarray(at + 1, end));
    at = end;
  }
  return hashes;
}

/** Returns the entries, and the remaining bytes that are no complete entry. */
export function decodeEntryBundle(bytes: Uint8Array): {
  readonly entries: readonly Uint8Array[];
  readonly rest: Uint8Array;
} {
  const entries: Uint8Array[] = [];
  let at = 0;
  while (at + 2 <= bytes.length) {
    const end = endOf(bytes, at);
    if (end > bytes.length) break;
    entries.push(bytes.subarray(at + 2, end));
    at = end;
  }
  return { entries, rest: bytes.subarray(at) };
}
