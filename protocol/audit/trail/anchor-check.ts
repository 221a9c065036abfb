/** Finds how far a trail is anchored in the chain: its root must match at every size that a final header names. */
import { bytesEqual, toHex } from "../../codec/binary-reader-writer.ts";
import type { AnchoredHead } from "./final-blocks.ts";
import type { TrailViolation } from "./record-reader.ts";
import { parseCheckpointSize } from "./signed-checkpoint.ts";
import { hashLength, rootOfTiles, tilePath, tileWidth } from "./tiled-merkle-tree.ts";
import type { TrailFiles } from "./verification.ts";

export interface AnchorResult {
  /** The newest matching head; undefined when the chain has none for this trail. */
  readonly by: AnchoredHead | undefined;
  /** A difference between the trail and a block. */
  readonly damage: TrailViolation | undefined;
  /** Present if the files are an archived prefix of a longer copy, which `by` anchors. */
  readonly isPrefix?: true;
}

export interface AnchorCheck {
  /** Compares the trail with a head that a block names for it. */
  addHead(head: AnchoredHead): void;
  /** Call this only after every trail was read. */
  finish(): AnchorResult;
}

/** `open` returns the trail's files as they are now: a running validator adds some while trails are read. */
export function createAnchorCheck(open: () => TrailFiles): AnchorCheck {
  let files = open();
  let size = sizeOf(files);
  let by: AnchoredHead | undefined;
  /** The smallest head that does not match. */
  let wrong: AnchoredHead | undefined;
  /** The two largest heads beyond the trail's end, ascending. */
  let beyond: readonly AnchoredHead[] = [];

  function compare(head: AnchoredHead): void {
    if (wrong && head.size >= wrong.size) return;
    const root = rootAt(files, head.size, size);
    // The trail no longer keeps the bundle in which this head ends.
    if (!root) return;
    if (toHex(root) !== head.root) wrong = head;
    else if (head.size > (by?.size ?? 0)) by = head;
  }

  return {
    addHead(head) {
      if (head.size <= size) return compare(head);
      const others = beyond.filter((other) => other.size !== head.size);
      beyond = [...others, head].sort((a, b) => a.size - b.size).slice(-2);
    },
    finish() {
      files = open();
      size = sizeOf(files);
      for (const head of beyond) if (head.size <= size) compare(head);
      if (wrong) {
        by = by && by.size < wrong.size ? by : undefined;
        return { by, damage: reportRewrite(by?.size ?? 0, wrong) };
      }
      const lacking = beyond.filter((head) => head.size > size);
      const newest = lacking.at(-1);
      // A validator's own files have everything that a block names. An archive's copy may lack what the validator
      // published while the others' trails were read.
      const isCut = newest && (lacking.length > 1 || files.read("head") !== undefined);
      return { by, damage: isCut ? reportTruncation(size, newest) : undefined };
    },
  };
}

/** Returns whether `copy` is an archive's copy of the first records of the longer trail `whole`. */
export function isArchivedPrefix(copy: TrailFiles, whole: TrailFiles): boolean {
  const size = sizeOf(copy);
  const all = sizeOf(whole);
  if (copy.read("head") !== undefined || size === 0 || size >= all) return false;
  const own = rootAt(copy, size, size);
  const expected = rootAt(whole, size, all);
  return own !== undefined && expected !== undefined && bytesEqual(own, expected);
}

const sizeOf = (files: TrailFiles): number => parseCheckpointSize(files.read("checkpoint") ?? new Uint8Array(0)) || 0;

/** Returns the root over the first `size` of `all` entries; undefined if a tile that it needs is gone. */
function rootAt(files: TrailFiles, size: number, all: number): Uint8Array | undefined {
  const tiles: Uint8Array[] = [];
  for (let [width, total] = [size, all]; width > 0; width = Math.floor(width / tileWidth)) {
    const index = Math.floor(width / tileWidth);
    const open = width % tileWidth;
    const path = tilePath(tiles.length, index, Math.min(tileWidth, total - index * tileWidth));
    const tile = open === 0 ? new Uint8Array(0) : files.read(path);
    if (!tile) return undefined;
    tiles.push(tile.subarray(0, open * hashLength));
    total = Math.floor(total / tileWidth);
  }
  return rootOfTiles(tiles);
}

const describeBlock = ({ height, time }: AnchoredHead) => `block ${height}, ${new Date(time).toISOString()}`;

function reportRewrite(entry: number, head: AnchoredHead): TrailViolation {
  const message = `they are not what the chain anchored in ${describeBlock(head)}: they were written anew after it`;
  return { kind: "changed", entry, last: head.size - 1, file: "checkpoint", message };
}

function reportTruncation(entry: number, head: AnchoredHead): TrailViolation {
  const message = `the chain anchored them in ${describeBlock(head)}: the end was cut off, or this copy is older than the others`;
  return { kind: "cut", entry, last: head.size - 1, file: "checkpoint", message };
}
