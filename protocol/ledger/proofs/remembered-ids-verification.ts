/**
 * Checks remembered ids against a certified state, in one pass in block order. The state's history has a leaf for each
 * block, over the block's receipts root and the digest of its ids. Both are recomputed from the ids alone, which
 * include the receipts roots, and each era of leaves is compared with the history as soon as it is complete.
 */
import { bytesEqual, concat, copyWords, viewOf } from "../../codec/binary-reader-writer.ts";
import { receiptsRootKind } from "../state/remembered-ids/kinds.ts";
import { fullHeight, heightWord, placeWord, positionIn, tagOf, tagWord } from "../state/remembered-ids/layout.ts";
import { eraBlocks, type History, historyLeaf } from "../trees/receipt-history-tree.ts";
import { idListDigest, listId, openIdList, receiptsRoot } from "../trees/receipt-tree.ts";

/** Length of an exported id (`layout.ts`). */
export const exportedIdBytes = 28;
/** Number of ids in a full part of a transfer. */
export const idsPerPart = 32_768;
/** More ids than a block can have: three for each of 65,536 payments and of their resolutions, and more. */
export const maxBlockIds = 2 ** 19;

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
  /** Takes the last ids, if any. Unless it returns `wrong`, no id is missing, added, changed or in another block. */
  finish(part?: Uint8Array): IdsCheck;
}

const wrong = (reason: string) => ({ kind: "wrong", reason }) as const;

/** Checks the ids of the blocks above `above`. `known`: the leaves of that block's era up to it, if it ends no era. */
export function createIdChecker(
  history: Pick<History, "count" | "hasEra">,
  above: number,
  known: Uint8Array = new Uint8Array(0),
): IdChecker {
  const emptyLeaf = historyLeaf(receiptsRoot(new Uint8Array(0)), idListDigest(openIdList(0)));
  const leaves = new Uint8Array(32 * eraBlocks);
  leaves.set(known);
  let done = above;
  /** Ids of the next block, which may have more. */
  let pending: Uint8Array = new Uint8Array(0);
  const wrongEra = (era: number) =>
    wrong(`the ids of blocks from ${era * eraBlocks + 1} on are not those under the certified root`);

  function check(part: Uint8Array, isLast: boolean): IdsCheck {
    if (part.length % exportedIdBytes !== 0) return wrong("an id is cut");
    const ids = pending.length === 0 ? part : concat(pending, part);
    const view = viewOf(ids);
    const heightAt = (at: number) => fullHeight(view.getUint32(at + 4 * heightWord, true), history.count);
    const eras: { era: number; leaves: Uint8Array }[] = [];
    let from = 0;
    while (done === above && from < ids.length && heightAt(from) > 0 && heightAt(from) <= above)
      from += exportedIdBytes;
    const first = from;
    for (let to = from; ; from = to) {
      to = endOfBlock(view, from, done + 1);
      if (to - from > maxBlockIds * exportedIdBytes) return wrong("more ids than a block can have");
      if (to < ids.length && heightAt(to) <= done) return wrong("ids out of order, or of no block");
      if (done === history.count || (to === ids.length && !isLast)) break;
      const leaf = to === from ? emptyLeaf : leafOf(view, from, (to - from) / exportedIdBytes);
      // An empty block has no ids. Its root's halves would give the same leaf, and crowd the index with equal ids.
      if (leaf === undefined || (to > from && bytesEqual(leaf, emptyLeaf)))
        return wrong(`the ids of block ${done + 1} make no block`);
      leaves.set(leaf, 32 * (done % eraBlocks));
      done += 1;
      if (done % eraBlocks !== 0) continue;
      const era = done / eraBlocks - 1;
      if (!history.hasEra(era, leaves)) return wrongEra(era);
      eras.push({ era, leaves: leaves.slice() });
    }
    pending = ids.subarray(from);
    const open = Math.floor(done / eraBlocks);
    const openLeaves = leaves.subarray(0, 32 * (done % eraBlocks));
    if (isLast && openLeaves.length > 0 && !history.hasEra(open, openLeaves)) return wrongEra(open);
    return { kind: "checked", ids: ids.subarray(first, from), eras };
  }

  return {
    get cursor() {
      return { above: done, skip: pending.length / exportedIdBytes };
    },
    add: (part) => check(part, false),
    finish: (part = new Uint8Array(0)) => check(part, true),
  };
}

/**
 * Returns why these are not exactly the ids of the blocks above `above`, up to `upTo`; undefined if they are. The blocks
 * must be of one era. `leaves`: its certified leaves, at least up to `upTo`.
 */
export function checkBlocks(ids: Uint8Array, above: number, upTo: number, leaves: Uint8Array): string | undefined {
  const hasEra = (_: number, given: Uint8Array) => bytesEqual(given, leaves.subarray(0, given.length));
  const known = leaves.subarray(0, 32 * (above % eraBlocks));
  const checked = createIdChecker({ count: upTo, hasEra }, above, known).finish(ids);
  if (checked.kind === "wrong") return checked.reason;
  return checked.ids.length === ids.length ? undefined : "ids of blocks that were not asked for";
}

/** Returns the height of the last of these ids, of which there must be one. It is at most `newest`. */
export const lastHeightOf = (ids: Uint8Array, newest: number): number =>
  fullHeight(viewOf(ids).getUint32(ids.length - exportedIdBytes + 4 * heightWord, true), newest);

/** Returns the offset after the ids of this height that begin at `from`. */
function endOfBlock(view: DataView, from: number, height: number): number {
  const { byteLength } = view;
  const low = height | 0;
  let to = from;
  while (to < byteLength && view.getInt32(to + 4 * heightWord, true) === low) to += exportedIdBytes;
  return to;
}

const rootTag = tagOf(receiptsRootKind, 0);
/** Memory for the ranks of most blocks' ids, and for a block's receipts root. */
const rankScratch = new Float64Array(1 << 15);
const root = new Uint8Array(32);
const rootView = viewOf(root);

/** Returns the history leaf of a block with the ids from this byte on; undefined if no block can have them. */
function leafOf(view: DataView, start: number, count: number): Uint8Array | undefined {
  const ranks = count <= rankScratch.length ? rankScratch : new Float64Array(count);
  let listed = 0;
  /** A bit for each half of the root that has come. */
  let halves = 0;
  for (let id = 0, at = start; id < count; id++, at += exportedIdBytes) {
    const tag = view.getInt32(at + 4 * tagWord, true);
    const place = view.getInt32(at + 4 * placeWord, true);
    if (tag !== rootTag) ranks[listed++] = (256 * positionIn(place) + 255 - (tag >>> 24)) * maxBlockIds + id;
    else if (place === 0 || place === 1) {
      copyWords(view, at, rootView, 16 * place, 4);
      halves |= 1 << place;
    }
  }
  if (halves !== 0b11 || listed !== count - 2) return undefined;
  sortNearlySorted(ranks, listed);
  const list = openIdList(listed);
  for (let i = 0; i < listed; i++) {
    const at = start + (ranks[i]! & (maxBlockIds - 1)) * exportedIdBytes;
    listId(list, view, at, view.getInt32(at + 4 * tagWord, true), view.getInt32(at + 4 * placeWord, true));
  }
  return historyLeaf(root, idListDigest(list));
}

/**
 * Sorts the first `count` numbers. Execution leaves ids almost in their digest's order, for which an insertion sort is
 * the fastest. It gives up after a few moves for each number, because a peer can send any order.
 */
function sortNearlySorted(numbers: Float64Array, count: number): void {
  let movesLeft = 8 * count;
  for (let i = 1; i < count && movesLeft >= 0; i++) {
    const number = numbers[i]!;
    let to = i;
    for (; to > 0 && numbers[to - 1]! > number; to--) numbers[to] = numbers[to - 1]!;
    numbers[to] = number;
    movesLeft -= i - to;
  }
  if (movesLeft < 0) numbers.subarray(0, count).sort();
}
