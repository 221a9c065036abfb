/**
 * The Merkle tree over a trail's entries, in tiles of 256 hashes (RFC 6962 §2.1; C2SP tlog-tiles). Hashes are
 * concatenated, 32 bytes each, as in the files.
 */
import { hash } from "node:crypto";

export const hashLength = 32;
/** Number of hashes in a full tile, and of entries in a full bundle. */
export const tileWidth = 256;

const leafPrefix = Buffer.of(0);

export function leafHash(entry: Uint8Array): Uint8Array {
  return hash("sha256", Buffer.concat([leafPrefix, entry]), "buffer");
}

/** Writes the hash of `bytes` as number `index` of `hashes`. */
export function hashInto(hashes: Buffer, index: number, bytes: Uint8Array): void {
  // The hash comes as a string, because a buffer would get memory of its own, which takes longer than hashing.
  hashes.write(hash("sha256", bytes, "binary"), index * hashLength, "binary");
}

/** Returns the root over these hashes, each of a full subtree of equal size; the last may be of a smaller one. */
export function rootOf(hashes: Uint8Array): Uint8Array {
  if (hashes.length === 0) return hash("sha256", hashes, "buffer");
  // Each level replaces the one below it. The tree is full except for its right edge, whose last hash moves up unchanged.
  const level = Buffer.from(hashes);
  const node = Buffer.alloc(1 + 2 * hashLength, 1);
  for (let width = hashes.length / hashLength; width > 1; width = Math.ceil(width / 2)) {
    for (let i = 0; i < width; i += 2) {
      level.copy(node, 1, i * hashLength, (i + 2) * hashLength);
      if (i + 1 < width) hashInto(level, i / 2, node);
      else level.copyWithin((i / 2) * hashLength, i * hashLength, (i + 1) * hashLength);
    }
  }
  return Buffer.from(level.subarray(0, hashLength));
}

/**
 * Returns the root of a tree from its open tiles, beginning with the leaves. The tile of a level has the roots of those
 * full tiles below it that are not yet in a full tile of that level.
 */
export function rootOfTiles(tiles: readonly Uint8Array[]): Uint8Array {
  let right: Uint8Array = Buffer.alloc(0);
  for (const tile of tiles) if (tile.length + right.length > 0) right = rootOf(Buffer.concat([tile, right]));
  return right.length > 0 ? right : rootOf(right);
}

/** Returns `067` for 67 and `x001/x234/067` for 1,234,067; the name of an open tile ends with `.p/` and its width. */
function tileName(index: number, width: number): string {
  const thousands = [String(index % 1_000).padStart(3, "0")];
  for (let rest = Math.floor(index / 1_000); rest > 0; rest = Math.floor(rest / 1_000))
    thousands.unshift(`x${String(rest % 1_000).padStart(3, "0")}`);
  return `${thousands.join("/")}${width === tileWidth ? "" : `.p/${width}`}`;
}

export const tilePath = (level: number, index: number, width: number = tileWidth) =>
  `tile/${level}/${tileName(index, width)}`;
export const bundlePath = (index: number, width: number = tileWidth) => `tile/entries/${tileName(index, width)}`;

/** Returns the paths of the partly filled files of a trail with this many entries. */
export function openPaths(size: number): readonly string[] {
  const paths: string[] = [];
  for (let level = 0, width = size; width > 0; level++, width = Math.floor(width / tileWidth)) {
    const index = Math.floor(width / tileWidth);
    const open = width % tileWidth;
    if (open > 0) paths.push(tilePath(level, index, open), ...(level === 0 ? [bundlePath(index, open)] : []));
  }
  return paths;
}
