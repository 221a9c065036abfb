/** An audit trail in progress: takes entries and returns files. Nothing here touches a disk. */
import { hash } from "node:crypto";
import { unwrapSecret, type WrappingKey, wrappingOverhead, wrapSecret } from "../../../lib/keys/wrapping.ts";
import { computeSeal, keyFingerprint, keyLength, nextKey } from "./bundle-hmac-seal.ts";
import { countEntries, encodeEntryBundle, leafHashes } from "./entry-bundle.ts";
import { type NoteSigner, signCheckpoint } from "./signed-checkpoint.ts";
import { bundlePath, hashLength, leafHash, rootOf, rootOfTiles, tilePath, tileWidth } from "./tiled-merkle-tree.ts";

export interface Trail {
  /** Number of full bundles. */
  readonly bundles: number;
  /** Key that will seal the open bundle. */
  readonly key: Uint8Array;
  /** Open tiles from level 1 on. */
  readonly tiles: readonly Uint8Array[];
  /** Entries of the open bundle, in bundles of a few each: one buffer for each entry would keep the collector busy. */
  readonly open: readonly Uint8Array[];
  /** Number of these entries, fewer than 255: a full bundle ends with its seal. */
  readonly width: number;
}

export interface TrailFile {
  /** Path below the trail's folder. */
  readonly path: string;
  readonly bytes: Uint8Array;
}

export const newTrail = (firstKey: Uint8Array): Trail => ({ bundles: 0, key: firstKey, tiles: [], open: [], width: 0 });

/** Returns the number of entries so far. */
export const sizeOf = ({ bundles, width }: Trail) => bundles * tileWidth + width;

/** Appends a bundle of entries; returns the new trail, and the files that are now full and will never change. */
export function appendEntries(trail: Trail, bundle: Uint8Array): { trail: Trail; files: readonly TrailFile[] } {
  const files: TrailFile[] = [];
  let next = trail;
  for (let rest = bundle; ;) {
    const { count, end } = countEntries(rest, tileWidth - 1 - next.width);
    next = { ...next, open: [...next.open, rest.subarray(0, end)], width: next.width + count };
    if (next.width < tileWidth - 1) return { trail: next, files };
    next = closeBundle(next, files);
    rest = rest.subarray(end);
  }
}

function closeBundle({ bundles, key, tiles, open }: Trail, files: TrailFile[]): Trail {
  const hashes = leafHashes(Buffer.concat(open));
  const seal = computeSeal(key, hashes);
  files.push({ path: bundlePath(bundles), bytes: Buffer.concat([...open, encodeEntryBundle([seal])]) });
  const above = [...tiles];
  let full: Uint8Array = Buffer.concat([hashes, leafHash(seal)]);
  for (let level = 0, index = bundles; ; level++, index = Math.floor(index / tileWidth)) {
    files.push({ path: tilePath(level, index), bytes: full });
    const tile = Buffer.concat([above[level] ?? Buffer.alloc(0), rootOf(full)]);
    above[level] = tile.length < tileWidth * hashLength ? tile : Buffer.alloc(0);
    if (tile.length < tileWidth * hashLength) break;
    full = tile;
  }
  return { bundles: bundles + 1, key: nextKey(key), tiles: above, open: [], width: 0 };
}

/** Returns what readers need besides the full files: the open tiles, the open bundle, and a signed checkpoint. */
export function publishTrail(
  trail: Trail,
  origin: string,
  signer: NoteSigner,
): {
  readonly open: readonly TrailFile[];
  readonly checkpoint: Uint8Array;
  readonly size: number;
  readonly root: Uint8Array;
} {
  const { bundles, open, width } = trail;
  const files: TrailFile[] = [];
  const bundle = Buffer.concat(open);
  const levels = [leafHashes(bundle), ...trail.tiles];
  for (const [level, tile] of levels.entries()) {
    const index = Math.floor(bundles / tileWidth ** level);
    if (tile.length > 0) files.push({ path: tilePath(level, index, tile.length / hashLength), bytes: tile });
  }
  if (width > 0) files.push({ path: bundlePath(bundles, width), bytes: bundle });
  const size = sizeOf(trail);
  const root = rootOfTiles(levels);
  return { open: files, checkpoint: Buffer.from(signCheckpoint({ origin, size, root }, signer)), size, root };
}

/** State from which a trail continues, with the file of its open bundle. It contains the key for the next seals. */
export interface Head {
  /** A decoded head lacks the entries in `open`. */
  readonly trail: Trail;
  /** Number of entries from the validator so far, without seals and the trail's own records. */
  readonly given: number;
  /** First bundle that is still kept. */
  readonly lowest: number;
  /** Size of all kept files. */
  readonly bytes: number;
}

/** A head as anyone can read it. The fingerprint lets an auditor check the key without unwrapping it. */
export interface StoredHead extends Omit<Head, "trail"> {
  readonly trail: Omit<Trail, "key">;
  readonly keyFingerprint: string;
  readonly wrappedKey: Uint8Array;
}

const numbersLength = 40;
const wrappedKeyAt = numbersLength + hashLength;
const tilesAt = wrappedKeyAt + keyLength + wrappingOverhead;
const purpose = "trail-head";

/**
 * Encodes SHA-256 of the rest; full bundles, `width`, `given`, `lowest`, `bytes`, u64 each, big-endian; SHA-256 of
 * the key; the wrapped key; open tiles from level 1 on.
 */
export function encodeHead({ trail, given, lowest, bytes }: Head, wrapping: WrappingKey): Uint8Array {
  const numbers = Buffer.alloc(numbersLength);
  for (const [i, value] of [trail.bundles, trail.width, given, lowest, bytes].entries())
    numbers.writeBigUInt64BE(BigInt(value), 8 * i);
  const fingerprint = Buffer.from(keyFingerprint(trail.key), "hex");
  const content = Buffer.concat([numbers, fingerprint, wrapSecret(wrapping, purpose, trail.key), ...trail.tiles]);
  return Buffer.concat([hash("sha256", content, "buffer"), content]);
}

/** Returns undefined when the bytes are no head. */
export function decodeHead(source: Uint8Array): StoredHead | undefined {
  const file = Buffer.from(source).subarray(hashLength);
  let at = tilesAt;
  if (file.length < at || !hash("sha256", file, "buffer").equals(source.subarray(0, hashLength))) return undefined;
  const number = (i: number) => Number(file.readBigUInt64BE(8 * i));
  const bundles = number(0);
  const width = number(1);
  const given = number(2);
  const lowest = number(3);
  const bytes = number(4);
  const tiles: Uint8Array[] = [];
  for (let above = bundles; above > 0; above = Math.floor(above / tileWidth)) {
    const end = at + (above % tileWidth) * hashLength;
    tiles.push(file.subarray(at, end));
    at = end;
  }
  if (at !== file.length || width >= tileWidth - 1 || lowest > bundles) return undefined;
  return {
    trail: { bundles, tiles, open: [], width },
    given,
    lowest,
    bytes,
    keyFingerprint: file.toString("hex", numbersLength, wrappedKeyAt),
    wrappedKey: file.subarray(wrappedKeyAt, tilesAt),
  };
}

/** Returns undefined if the head's key was not wrapped under this one. */
export function unwrapHead(
  { trail, given, lowest, bytes, wrappedKey }: StoredHead,
  wrapping: WrappingKey,
): Head | undefined {
  const key = unwrapSecret([wrapping], purpose, wrappedKey);
  return key && { trail: { ...trail, key }, given, lowest, bytes };
}
