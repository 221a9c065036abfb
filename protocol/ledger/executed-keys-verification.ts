/**
 * Checks executed keys against a certified state. Its history has a leaf for each block, over the block's receipts root
 * and the digest of its keys. Both are recomputed from the keys alone, which include the receipts roots, and whole eras
 * of leaves are compared with the history.
 */
import { concat, viewOf } from "../codec/binary-reader-writer.ts";
import { receiptsRootKind } from "./executed-key-kinds.ts";
import { fullHeight, heightWord, placeWord, positionIn, tagOf, tagWord } from "./executed-key-layout.ts";
import { eraBlocks, type History, historyLeaf } from "./receipt-history-tree.ts";
import { keyListRoot, listKey, openKeyList, receiptsRoot } from "./receipt-tree.ts";

/** Length of an exported key (`executed-key-layout.ts`). */
export const exportedKeyBytes = 28;
const words = exportedKeyBytes / 4;
const maxKeys = 2 ** 22;

export type KeysCheck = { readonly kind: "certified" } | { readonly kind: "wrong"; readonly reason: string };

export interface KeysCheckOptions {
  /** History of the certified state. */
  readonly history: History;
  /** Keys of blocks up to this height (a multiple of `eraBlocks`) are absent. */
  readonly above: number;
  /** Returns all keys, in any order. Called again if they do not fit in memory. */
  readonly scan: () => AsyncIterable<Uint8Array>;
  /** Receives the leaves of each closed era once they are certified. */
  readonly closed?: ((era: number, leaves: Uint8Array) => Promise<void>) | undefined;
  /** Maximum keys in memory; more than any block has. Default and upper bound 4,194,304. */
  readonly keysInMemory?: number;
}

/** Checks the keys above `above` against the history: none is missing, added, or in another block. */
export async function checkKeys(options: KeysCheckOptions): Promise<KeysCheck> {
  const { history, above, scan, keysInMemory = maxKeys } = options;
  let leaves: Uint8Array[] = [];
  let era = above / eraBlocks;
  let next = above + 1;
  do {
    const range = await collectKeys(scan(), next, history.count + 1, keysInMemory);
    if (range === undefined) return { kind: "wrong", reason: "more keys than a block can have, or keys of no block" };
    for (; next < range.to; next++) {
      const leaf = leafOf(range, next);
      if (leaf === undefined) return { kind: "wrong", reason: `the keys of block ${next} make no block` };
      leaves.push(leaf);
      if (next % eraBlocks !== 0) continue;
      const all = concatLeaves(leaves);
      if (!history.hasEra(era, all)) return wrongEra(era);
      await options.closed?.(era, all);
      leaves = [];
      era += 1;
    }
  } while (next <= history.count);
  return history.hasEra(era, concatLeaves(leaves)) ? { kind: "certified" } : wrongEra(era);
}

function wrongEra(era: number): KeysCheck {
  const first = era * eraBlocks + 1;
  return { kind: "wrong", reason: `the keys of blocks from ${first} on are not those under the certified root` };
}

function concatLeaves(leaves: readonly Uint8Array[]): Uint8Array {
  const all = new Uint8Array(32 * leaves.length);
  for (const [i, leaf] of leaves.entries()) all.set(leaf, 32 * i);
  return all;
}

/** Keys of the blocks [from, to), sorted by block. */
interface Range {
  readonly from: number;
  readonly to: number;
  /** Their heights count from `from`. */
  readonly keys: Uint32Array;
  /** Start of each block's keys in `order`, for block `from + i`. One more entry ends the last block. */
  readonly starts: Uint32Array;
  /** Offsets in `keys`, sorted by block. */
  readonly order: Uint32Array;
}

/**
 * Collects the keys of as many whole blocks from `from` on, below `end`, as fit. Returns undefined if not even one
 * fits, or if a key is of no block.
 */
async function collectKeys(
  parts: AsyncIterable<Uint8Array>,
  from: number,
  end: number,
  capacity: number,
): Promise<Range | undefined> {
  let keys = new Uint32Array(words * 1_024);
  let count = 0;
  let to = end;
  for await (const part of parts) {
    const view = viewOf(part);
    for (let at = 0; at < part.length; at += exportedKeyBytes) {
      const height = fullHeight(view.getUint32(at + 4 * heightWord, true), end - 1);
      if (height < 0) return undefined;
      if (height < from || height >= to) continue;
      if (count === capacity) {
        to = from + medianHeight(keys, count);
        if (to <= from) return undefined;
        count = keepBelow(keys, count, to - from);
        if (height >= to) continue;
      }
      if ((count + 1) * words > keys.length) {
        const grown = new Uint32Array(2 * keys.length);
        grown.set(keys);
        keys = grown;
      }
      for (let word = 0; word < words; word++) keys[count * words + word] = view.getUint32(at + 4 * word, true);
      keys[count * words + heightWord] = height - from;
      count += 1;
    }
  }
  const starts = new Uint32Array(to - from + 1);
  const blockOf = (key: number) => keys[key * words + heightWord] as number;
  for (let key = 0; key < count; key++) starts[blockOf(key) + 1] = (starts[blockOf(key) + 1] as number) + 1;
  for (let block = 0; block < to - from; block++)
    starts[block + 1] = (starts[block + 1] as number) + (starts[block] as number);
  const free = starts.slice();
  const order = new Uint32Array(count);
  for (let key = 0; key < count; key++) {
    const block = blockOf(key);
    const slot = free[block] as number;
    order[slot] = key * words;
    free[block] = slot + 1;
  }
  return { from, to, keys, starts, order };
}

/** Returns a height with about half of the keys below it; 0 if all keys are of the first block. */
function medianHeight(keys: Uint32Array, count: number): number {
  const heights = new Uint32Array(count);
  for (let key = 0; key < count; key++) heights[key] = keys[key * words + heightWord] as number;
  heights.sort();
  const middle = heights[count >> 1] as number;
  if (middle > 0) return middle;
  return (heights.at(-1) as number) > 0 ? 1 : 0;
}

function keepBelow(keys: Uint32Array, count: number, to: number): number {
  let kept = 0;
  for (let key = 0; key < count; key++) {
    if ((keys[key * words + heightWord] as number) >= to) continue;
    keys.copyWithin(kept * words, key * words, (key + 1) * words);
    kept += 1;
  }
  return kept;
}

/** Returns the history leaf of a block with these keys; undefined if no block can have them. */
function leafOf({ from, keys, starts, order }: Range, height: number): Uint8Array | undefined {
  const slots = order.subarray(starts[height - from], starts[height - from + 1]);
  const sorted = new Float64Array(slots.length);
  for (const [i, slot] of slots.entries()) {
    const kind = (keys[slot + tagWord] as number) >>> 24;
    // Such a key could pass for the padding of the list.
    if (kind === 0) return undefined;
    sorted[i] = (256 * positionIn(keys[slot + placeWord] as number) + 255 - kind) * maxKeys + i;
  }
  const view = new DataView(keys.buffer);
  const list = openKeyList(slots.length);
  const halves: Uint8Array[] = [];
  for (const rank of sorted.sort()) {
    const slot = slots[rank % maxKeys] as number;
    const tag = keys[slot + tagWord] as number;
    const place = keys[slot + placeWord] as number;
    if (tag !== tagOf(receiptsRootKind, 0)) listKey(list, view, 4 * slot, tag, place);
    else if (place === halves.length) halves.push(new Uint8Array(keys.buffer, 4 * slot, 16));
    else return undefined;
  }
  if (slots.length > 0 && halves.length !== 2) return undefined;
  return historyLeaf(slots.length > 0 ? concat(...halves) : receiptsRoot(new Uint8Array(0)), keyListRoot(list));
}
