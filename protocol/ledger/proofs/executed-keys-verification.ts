/**
 * Checks executed keys against a certified state, in one pass in block order. The state's history has a leaf for each
 * block, over the block's receipts root and the digest of its keys. Both are recomputed from the keys alone, which
 * include the receipts roots, and each era of leaves is compared with the history as soon as it is complete.
 */
import { concat, viewOf } from "../../codec/binary-reader-writer.ts";
import { receiptsRootKind } from "../state/executed-keys/kinds.ts";
import { fullHeight, heightWord, placeWord, positionIn, tagOf, tagWord } from "../state/executed-keys/layout.ts";
import { eraBlocks, type History, historyLeaf } from "../trees/receipt-history-tree.ts";
import { keyListDigest, listKey, openKeyList, receiptsRoot } from "../trees/receipt-tree.ts";

/** Length of an exported key (`layout.ts`). */
export const exportedKeyBytes = 28;
/** Number of keys in a full part of a transfer. */
export const keysPerPart = 32_768;
/** More keys than a block can have: three for each of 65,536 payments and of their resolutions, and more. */
const maxBlockKeys = 2 ** 19;

/** A place among keys in block order: after the blocks up to `above`, and `skip` more keys. */
export interface KeyCursor {
  readonly above: number;
  readonly skip: number;
}

export type KeysCheck =
  | {
      readonly kind: "checked";
      /** The keys of the blocks that this step completed. They are certified only with their era. */
      readonly keys: Uint8Array;
      /** The closed eras that this step certified, ascending. */
      readonly eras: readonly { readonly era: number; readonly leaves: Uint8Array }[];
    }
  | { readonly kind: "wrong"; readonly reason: string };

/** Holds one part and one block in memory. It must not be used after a result of `wrong`. */
export interface KeyChecker {
  /** Where the next part begins. */
  readonly cursor: KeyCursor;
  /** Takes the next keys. A part may end within a block; keys of blocks before the first wanted one are skipped. */
  add(part: Uint8Array): KeysCheck;
  /** Ends the check. Unless it returns `wrong`, no key is missing, added, changed or in another block. */
  finish(): KeysCheck;
}

const wrong = (reason: string) => ({ kind: "wrong", reason }) as const;

/** Checks the keys of the blocks above `above`. `known`: the leaves of that block's era up to it, if it ends no era. */
export function createKeyChecker(history: History, above: number, known: Uint8Array = new Uint8Array(0)): KeyChecker {
  const emptyLeaf = historyLeaf(receiptsRoot(new Uint8Array(0)), keyListDigest(openKeyList(0)));
  const leaves = new Uint8Array(32 * eraBlocks);
  leaves.set(known);
  let done = above;
  /** Keys of the next block, which may have more. */
  let pending: Uint8Array = new Uint8Array(0);
  const wrongEra = (era: number) =>
    wrong(`the keys of blocks from ${era * eraBlocks + 1} on are not those under the certified root`);

  function check(keys: Uint8Array, isLast: boolean): KeysCheck {
    const view = viewOf(keys);
    const heightAt = (at: number) => fullHeight(view.getUint32(at + 4 * heightWord, true), history.count);
    const eras: { era: number; leaves: Uint8Array }[] = [];
    let from = 0;
    while (done === above && from < keys.length && heightAt(from) > 0 && heightAt(from) <= above)
      from += exportedKeyBytes;
    const first = from;
    for (let to = from; ; from = to) {
      while (to < keys.length && heightAt(to) === done + 1) to += exportedKeyBytes;
      if (to - from > maxBlockKeys * exportedKeyBytes) return wrong("more keys than a block can have");
      if (to < keys.length && heightAt(to) <= done) return wrong("keys out of order, or of no block");
      if (done === history.count || (to === keys.length && !isLast)) break;
      const leaf = to === from ? emptyLeaf : leafOf(view, from, (to - from) / exportedKeyBytes);
      if (leaf === undefined) return wrong(`the keys of block ${done + 1} make no block`);
      leaves.set(leaf, 32 * (done % eraBlocks));
      done += 1;
      if (done % eraBlocks !== 0) continue;
      const era = done / eraBlocks - 1;
      if (!history.hasEra(era, leaves)) return wrongEra(era);
      eras.push({ era, leaves: leaves.slice() });
    }
    pending = keys.subarray(from);
    const open = Math.floor(done / eraBlocks);
    if (isLast && !history.hasEra(open, leaves.subarray(0, 32 * (done % eraBlocks)))) return wrongEra(open);
    return { kind: "checked", keys: keys.subarray(first, from), eras };
  }

  return {
    get cursor() {
      return { above: done, skip: pending.length / exportedKeyBytes };
    },
    add: (part) => (part.length % exportedKeyBytes === 0 ? check(concat(pending, part), false) : wrong("a key is cut")),
    finish: () => check(pending, true),
  };
}

/** Returns the history leaf of a block with the keys from this byte on; undefined if no block can have them. */
function leafOf(view: DataView, start: number, count: number): Uint8Array | undefined {
  const word = (key: number, index: number) => view.getInt32(start + key * exportedKeyBytes + 4 * index, true);
  const ranks = new Float64Array(count);
  for (let key = 0; key < count; key++)
    ranks[key] = (256 * positionIn(word(key, placeWord)) + 255 - (word(key, tagWord) >>> 24)) * maxBlockKeys + key;
  ranks.sort();
  const list = openKeyList(count);
  const halves: Uint8Array[] = [];
  for (let i = 0; i < count; i++) {
    const key = (ranks[i] as number) & (maxBlockKeys - 1);
    const at = start + key * exportedKeyBytes;
    const tag = word(key, tagWord);
    const place = word(key, placeWord);
    if (tag !== tagOf(receiptsRootKind, 0)) listKey(list, view, at, tag, place);
    else if (place === halves.length) halves.push(new Uint8Array(view.buffer, view.byteOffset + at, 16));
    else return undefined;
  }
  if (halves.length !== 2) return undefined;
  return historyLeaf(concat(...halves), keyListDigest(list));
}
