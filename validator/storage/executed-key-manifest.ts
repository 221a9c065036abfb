/**
 * Names the files that hold the executed keys as of a checkpoint. The manifest is stored inside the checkpoint, whose
 * checksum covers it.
 */
import { type HashSeed, seedWords } from "./executed-key-hash-table.ts";

export interface KeyManifest {
  readonly height: number;
  /** Keys of blocks up to this height may be missing. */
  readonly forgotten: number;
  readonly seed: HashSeed;
  readonly segments: readonly {
    readonly number: number;
    readonly run: number;
    readonly count: number;
    readonly minHeight: number;
    readonly maxHeight: number;
    readonly ceiling: number;
  }[];
}

const headWords = 3 + seedWords;
const rowWords = 6;
const version = 0x314d4b56; // "VKM1"

/** Encodes every number as a double, which holds any height. */
export function encodeManifest({ height, forgotten, seed, segments }: KeyManifest): Uint8Array {
  const words = new Float64Array(headWords + segments.length * rowWords);
  words.set([version, height, forgotten, ...seed]);
  for (const [i, row] of segments.entries()) {
    words.set([row.number, row.run, row.count, row.minHeight, row.maxHeight, row.ceiling], headWords + i * rowWords);
  }
  return new Uint8Array(words.buffer);
}

/** Returns undefined if the bytes are no manifest. */
export function decodeManifest(bytes: Uint8Array): KeyManifest | undefined {
  if (bytes.length % 8 !== 0) return undefined;
  const words = new Float64Array(Uint8Array.from(bytes).buffer);
  if (words.length < headWords || (words.length - headWords) % rowWords !== 0 || words[0] !== version) return undefined;
  const segments: KeyManifest["segments"][number][] = [];
  for (let at = headWords; at < words.length; at += rowWords) {
    const row = words.subarray(at, at + rowWords);
    const [number = 0, run = 0, count = 0, minHeight = 0, maxHeight = 0, ceiling = 0] = row;
    segments.push({ number, run, count, minHeight, maxHeight, ceiling });
  }
  return { height: words[1]!, forgotten: words[2]!, seed: Uint32Array.from(words.subarray(3, headWords)), segments };
}
