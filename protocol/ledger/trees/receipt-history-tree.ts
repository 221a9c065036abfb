/**
 * The history of receipts: an append-only list with one leaf for each block, under one root, in eras of 4,096 blocks.
 * So any later root proves any earlier block with 25 hashes, and memory holds only a few eras.
 */
import { hash, hashInto } from "@chainsafe/hashtree";
import { bytesEqual, concat, createReader, createWriter } from "../../codec/binary-reader-writer.ts";
import {
  buildMerkleTree,
  type MerkleTree,
  merklePath,
  merkleRoot,
  mixedRoot,
  rootFromPath,
  treeRoot,
  verifyMerklePath,
} from "../../codec/merkle.ts";
import { eraDepth } from "../state/era-length.ts";

export const eraBlocks = 2 ** eraDepth;
/** Number of eras whose leaves stay in memory for proofs, 128 KiB each. */
const erasKept = 16;

export interface History {
  /** Number of leaves. The leaf of height h has index h − 1. */
  readonly count: number;
  append(leaf: Uint8Array): void;
  /** 32 bytes. */
  root(): Uint8Array;
  /**
   * Returns the path from a block's leaf to the root of the history at `at` leaves; undefined if a needed era is no
   * longer in memory and not given.
   */
  path(index: number, at: number, given?: EraSource): HistoryPath | undefined;
  /** Returns the era's leaves so far, if they are still in memory. */
  leavesOf(era: number): Uint8Array | undefined;
  /** Returns whether these are all leaves of the era so far. */
  hasEra(era: number, leaves: Uint8Array): boolean;
  encode(): Uint8Array;
}

/** Stands in for a closed era that has left memory: its leaves, or an earlier path of the same block. */
export type EraSource = Uint8Array | HistoryPath;

export interface HistoryPath {
  /** 12 siblings within the era. */
  readonly era: Uint8Array;
  /** True if the leaf is in the current era, which is not closed yet. */
  readonly current: boolean;
  /** Siblings of the era's root among the closed eras; empty if `current`. */
  readonly eras: Uint8Array;
  /** Mixed root of the closed eras if `current`, otherwise of the current era. */
  readonly other: Uint8Array;
  readonly count: number;
}

export function createHistory(encoded?: Uint8Array): History {
  let count = 0;
  /** Roots of closed eras in one array, because an old chain has hundreds of thousands. */
  let closed: Uint8Array = new Uint8Array(0);
  let closedRoot = merkleRoot(closed);
  /** Leaves of the newest closed eras, by era. */
  const leaves = new Map<number, Uint8Array>();
  let nodes = emptyEra();

  function append(leaf: Uint8Array): void {
    const index = count % eraBlocks;
    setLeaf(nodes, index, leaf);
    count += 1;
    if (index < eraBlocks - 1) return;
    const era = count / eraBlocks - 1;
    leaves.set(era, nodes.slice(0, eraBlocks * 32));
    leaves.delete(era - erasKept);
    closed = concat(closed, currentRoot());
    closedRoot = merkleRoot(closed);
    nodes = emptyEra();
  }

  /** Returns the era's tree when the history had `at` leaves. */
  function treeOf(era: number, at: number, given?: Uint8Array): MerkleTree | undefined {
    const kept = era === closed.length / 32 ? nodes.subarray(0, eraBlocks * 32) : (leaves.get(era) ?? given);
    const present = Math.min(eraBlocks, at - era * eraBlocks);
    if (!kept || present < 0) return undefined;
    return { count: eraBlocks, width: eraBlocks, nodes: buildEraTree(kept.subarray(0, present * 32)) };
  }

  const currentRoot = () => nodes.subarray(nodes.length - 32);
  if (encoded) restore(encoded);
  return {
    get count() {
      return count;
    },
    append,
    root: () => historyRoot(closedRoot, currentRoot(), count),
    leavesOf: (era) => (era === closed.length / 32 ? nodes.slice(0, (count % eraBlocks) * 32) : leaves.get(era)),
    path(index, at, given) {
      if (index < 0 || index >= at || at > count) return undefined;
      const erasThen = Math.floor(at / eraBlocks);
      const closedThen = closed.subarray(0, 32 * erasThen);
      const era = Math.floor(index / eraBlocks);
      const eraTree = treeOf(era, at, given instanceof Uint8Array ? given : undefined);
      const openTree = era === erasThen ? eraTree : treeOf(erasThen, at);
      const inside = eraTree ? merklePath(eraTree, index % eraBlocks) : finalSiblings(given);
      if (!inside || !openTree) return undefined;
      const current = era === erasThen;
      const eras = current ? new Uint8Array(0) : merklePath(buildMerkleTree(closedThen), era);
      const other = current ? merkleRoot(closedThen) : treeRoot(openTree).slice();
      return { era: inside, current, eras, other, count: at };
    },
    hasEra(era, given) {
      if (era === closed.length / 32) return bytesEqual(given, nodes.subarray(0, (count % eraBlocks) * 32));
      if (given.length !== eraBlocks * 32) return false;
      return bytesEqual(treeRoot(buildMerkleTree(given.slice())), closed.subarray(32 * era, 32 * era + 32));
    },
    encode() {
      const out = createWriter(64 + closed.length + (count % eraBlocks) * 32);
      out.u64(count);
      out.bytes(closed);
      out.bytes(nodes.subarray(0, (count % eraBlocks) * 32));
      return out.finish();
    },
  };

  /** Restores closed eras as roots alone. Only members that kept the leaves can prove their blocks. */
  function restore(bytes: Uint8Array): void {
    const input = createReader(bytes);
    const total = input.u64();
    closed = input.bytes(32 * Math.floor(total / eraBlocks)).slice();
    closedRoot = merkleRoot(closed);
    count = (closed.length / 32) * eraBlocks;
    nodes = buildEraTree(input.bytes(32 * (total - count)));
    count = total;
  }
}

/** Returns an earlier path's siblings within its era, if the era was closed by then: they never change again. */
function finalSiblings(given: EraSource | undefined): Uint8Array | undefined {
  return given && !(given instanceof Uint8Array) && !given.current ? given.era : undefined;
}

const emptyNodes = buildMerkleTree(new Uint8Array(eraBlocks * 32)).nodes;

function emptyEra(): Uint8Array {
  return emptyNodes.slice();
}

/** Returns the nodes of an era with these first leaves. Only nodes above them are hashed: most eras are mostly empty. */
function buildEraTree(leaves: Uint8Array): Uint8Array {
  const nodes = emptyEra();
  nodes.set(leaves);
  let from = 0;
  let pairs = Math.ceil(leaves.length / 64);
  for (let width = eraBlocks; width > 1 && pairs > 0; width /= 2) {
    const above = from + width * 32;
    hashInto(nodes.subarray(from, from + pairs * 64), nodes.subarray(above, above + pairs * 32));
    from = above;
    pairs = Math.ceil(pairs / 2);
  }
  return nodes;
}

/** Decodes a history written by `encode`; undefined if the bytes are none. */
export function decodeHistory(bytes: Uint8Array): History | undefined {
  const input = createReader(bytes);
  const count = input.u64();
  const closed = Math.floor(count / eraBlocks);
  const current = count % eraBlocks;
  if (input.failed || input.remaining !== 32 * (closed + current)) return undefined;
  return createHistory(bytes);
}

function setLeaf(nodes: Uint8Array, index: number, leaf: Uint8Array): void {
  nodes.set(leaf, index * 32);
  let from = 0;
  let at = index;
  for (let width = eraBlocks; width > 1; width /= 2) {
    const pair = from + (at & ~1) * 32;
    from += width * 32;
    at >>= 1;
    nodes.set(hash(nodes.subarray(pair, pair + 64)), from + at * 32);
  }
}

function historyRoot(closedRoot: Uint8Array, currentRoot: Uint8Array, count: number): Uint8Array {
  return mixedRoot(hash(concat(closedRoot, currentRoot)), count);
}

/** A join hashes a leaf for every block, and new memory for the library would take most of that time. */
const leafInput = new Uint8Array(64);
const leafOutput = new Uint8Array(32);

/** Returns a block's leaf, over the root of its receipts and the digest of its ids, 32 bytes each. */
export function historyLeaf(receipts: Uint8Array, ids: Uint8Array): Uint8Array {
  leafInput.set(receipts);
  leafInput.set(ids, 32);
  hashInto(leafInput, leafOutput);
  return leafOutput.slice();
}

/** Returns the root that follows from a leaf and its path; undefined if the path does not fit the index. */
export function historyRootOf(leaf: Uint8Array, index: number, path: HistoryPath): Uint8Array | undefined {
  if (path.era.length !== 32 * eraDepth || index < 0 || index >= path.count) return undefined;
  const era = Math.floor(index / eraBlocks);
  const closedCount = Math.floor(path.count / eraBlocks);
  if (path.current !== (era === closedCount)) return undefined;
  const eraRoot = rootFromPath(leaf, index % eraBlocks, path.era);
  if (path.current) return path.eras.length === 0 ? historyRoot(path.other, eraRoot, path.count) : undefined;
  const closedRoot = mixedRoot(rootFromPath(eraRoot, era, path.eras), closedCount);
  return verifyMerklePath(closedRoot, closedCount, eraRoot, era, path.eras)
    ? historyRoot(closedRoot, path.other, path.count)
    : undefined;
}

/** Returns the last height of the era that has this height. */
export const eraEndOf = (height: number): number => Math.ceil(height / eraBlocks) * eraBlocks;

/** Returns the index of a height's leaf within its era. */
export const indexInEra = (height: number): number => (height - 1) % eraBlocks;
