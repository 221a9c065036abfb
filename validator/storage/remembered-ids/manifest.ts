/**
 * Names the files that hold the remembered ids as of a checkpoint. The manifest is stored inside the checkpoint, whose
 * checksum covers it.
 */
import { type HashSeed, seedWords } from "./hash-table.ts";

export interface IdManifest {
  readonly height: number;
  /** Ids of blocks up to this height may be missing. */
  readonly forgotten: number;
  readonly seed: HashSeed;
  /** The duplicate window, ms. It sizes the table before the ledger is open. */
  readonly window: number;
  /** In block order. */
  readonly segments: readonly SegmentRow[];
}

export interface SegmentRow {
  readonly number: number;
  readonly count: number;
  /** Bounds of the entries' heights. */
  readonly minHeight: number;
  readonly maxHeight: number;
  /** Entries of higher blocks are ignored: they came after the checkpoint, or were never certified. */
  readonly ceiling: number;
}

const headWords = 4 + seedWords;
const rowWords = 5;
const version = 0x324d4b56; // "VKM2"

/** Encodes every number as a double, which holds any height. */
export function encodeManifest({ height, forgotten, window, seed, segments }: IdManifest): Uint8Array {
  const words = new Float64Array(headWords + segments.length * rowWords);
  words.set([version, height, forgotten, window, ...seed]);
  for (const [i, row] of segments.entries()) {
    words.set([row.number, row.count, row.minHeight, row.maxHeight, row.ceiling], headWords + i * rowWords);
  }
  return new Uint8Array(words.buffer);
}

/** Returns undefined if the bytes are no manifest. */
export function decodeManifest(bytes: Uint8Array): IdManifest | undefined {
  if (bytes.length % 8 !== 0) return undefined;
  const words = new Float64Array(Uint8Array.from(bytes).buffer);
  if (words.length < headWords || (words.length - headWords) % rowWords !== 0 || words[0] !== version) return undefined;
  const segments: SegmentRow[] = [];
  for (let at = headWords; at < words.length; at += rowWords) {
    const row = words.subarray(at, at + rowWords);
    const [number = 0, count = 0, minHeight = 0, maxHeight = 0, ceiling = 0] = row;
    segments.push({ number, count, minHeight, maxHeight, ceiling });
  }
  return {
    height: words[1]!,
    forgotten: words[2]!,
    window: words[3]!,
    seed: Uint32Array.from(words.subarray(4, headWords)),
    segments,
  };
}
