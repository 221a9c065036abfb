/**
 * Checks remembered ids against a certified state, in one pass in block order. The state's history has a leaf for each
 * block, over the block's receipts root and the digest of its ids. Both are recomputed from the ids alone, which
 * include the receipts roots, and each era of leaves is compared with the history as soon as it is complete.
 */
import { concat, viewOf } from "../../codec/binary-reader-writer.ts";
import { receiptsRootKind } from "../state/remembered-ids/kinds.ts";
import { fullHeight, heightWord, placeWord, positionIn, tagOf, tagWord } from "../state/remembered-ids/layout.ts";
import { eraBlocks, type History, historyLeaf } from "../trees/receipt-history-tree.ts";
import { idListDigest, listId, openIdList, receiptsRoot } from "../trees/receipt-tree.ts";

/** Length of an exported id (`layout.ts`). */
export const exportedIdBytes = 28;
/** Number of ids in a full part of a transfer. */
export const idsPerPart = 32_768;
/** More ids than a block can have: three for each of 65,536 payments and of their resolutions, and more. */
const maxBlockIds = 2 ** 19;

/** A place among ids in block order: after the blocks up to `above`, and `skip` more ids. */
export interface IdCursor {
  readonly above: number;
  readonly skip: number;
}

export type IdsCheck =
  | {
      readonly kind: "checked";
      /** The ids of the blocks that this step completed. They are certified only with their era. */
      readonly ids: Uint8Array;
      /** The closed eras that this step certified, ascending. */
      readonly eras: readonly { readonly era: number; readonly leaves: Uint8Array }[];
    }
  | { readonly kind: "wrong"; readonly reason: string };

/** Holds one part and one block in memory. It must not be used after a result of `wrong`. */
export interface IdChecker {
  /** Where the next part begins. */
  readonly cursor: IdCursor;
  /** Takes the next ids. A part may end within a block; ids of blocks before the first wanted one are skipped. */
  add(part: Uint8Array): IdsCheck;
  /** Ends the check. Unless it returns `wrong`, no id is missing, added, changed or in another block. */
  finish(): IdsCheck;
}

const wrong = (reason: string) => ({ kind: "wrong", reason }) as const;

/** Checks the ids of the blocks above `above`. `known`: the leaves of that block's era up to it, if it ends no era. */
export function createIdChecker(history: History, above: number, known: Uint8Array = new Uint8Array(0)): IdChecker {
  const emptyLeaf = historyLeaf(receiptsRoot(new Uint8Array(0)), idListDigest(openIdList(0)));
  const leaves = new Uint8Array(32 * eraBlocks);
  leaves.set(known);
  let done = above;
  /** Ids of the next block, which may have more. */
  let pending: Uint8Array = new Uint8Array(0);
  const wrongEra = (era: number) =>
    wrong(`the ids of blocks from ${era * eraBlocks + 1} on are not those under the certified root`);

  function check(ids: Uint8Array, isLast: boolean): IdsCheck {
    const view = viewOf(ids);
    const heightAt = (at: number) => fullHeight(view.getUint32(at + 4 * heightWord, true), history.count);
    const eras: { era: number; leaves: Uint8Array }[] = [];
    let from = 0;
    while (done === above && from < ids.length && heightAt(from) > 0 && heightAt(from) <= above)
      from += exportedIdBytes;
    const first = from;
    for (let to = from; ; from = to) {
      while (to < ids.length && heightAt(to) === done + 1) to += exportedIdBytes;
      if (to - from > maxBlockIds * exportedIdBytes) return wrong("more ids than a block can have");
      if (to < ids.length && heightAt(to) <= done) return wrong("ids out of order, or of no block");
      if (done === history.count || (to === ids.length && !isLast)) break;
      const leaf = to === from ? emptyLeaf : leafOf(view, from, (to - from) / exportedIdBytes);
      if (leaf === undefined) return wrong(`the ids of block ${done + 1} make no block`);
      leaves.set(leaf, 32 * (done % eraBlocks));
      done += 1;
      if (done % eraBlocks !== 0) continue;
      const era = done / eraBlocks - 1;
      if (!history.hasEra(era, leaves)) return wrongEra(era);
      eras.push({ era, leaves: leaves.slice() });
    }
    pending = ids.subarray(from);
    const open = Math.floor(done / eraBlocks);
    if (isLast && !history.hasEra(open, leaves.subarray(0, 32 * (done % eraBlocks)))) return wrongEra(open);
    return { kind: "checked", ids: ids.subarray(first, from), eras };
  }

  return {
    get cursor() {
      return { above: done, skip: pending.length / exportedIdBytes };
    },
    add: (part) => (part.length % exportedIdBytes === 0 ? check(concat(pending, part), false) : wrong("an id is cut")),
    finish: () => check(pending, true),
  };
}

/** Returns the history leaf of a block with the ids from this byte on; undefined if no block can have them. */
function leafOf(view: DataView, start: number, count: number): Uint8Array | undefined {
  const word = (id: number, index: number) => view.getInt32(start + id * exportedIdBytes + 4 * index, true);
  const ranks = new Float64Array(count);
  for (let id = 0; id < count; id++)
    ranks[id] = (256 * positionIn(word(id, placeWord)) + 255 - (word(id, tagWord) >>> 24)) * maxBlockIds + id;
  ranks.sort();
  const list = openIdList(count);
  const halves: Uint8Array[] = [];
  for (let i = 0; i < count; i++) {
    const id = (ranks[i] as number) & (maxBlockIds - 1);
    const at = start + id * exportedIdBytes;
    const tag = word(id, tagWord);
    const place = word(id, placeWord);
    if (tag !== tagOf(receiptsRootKind, 0)) listId(list, view, at, tag, place);
    else if (place === halves.length) halves.push(new Uint8Array(view.buffer, view.byteOffset + at, 16));
    else return undefined;
  }
  if (halves.length !== 2) return undefined;
  return historyLeaf(concat(...halves), idListDigest(list));
}
