/**
 * Binary Merkle trees in one flat array, hashed level by level (docs/reference/formats.md, Merkle trees). Leaves have 32 bytes
 * and are padded with zero leaves to a power of two. A published root is mixed with the number of leaves.
 */
import { hash, hashInto } from "@chainsafe/hashtree";
import { bytesEqual, concat, writeU64 } from "./binary-reader-writer.ts";

export interface MerkleTree {
  readonly count: number;
  /** Number of leaves including padding, a power of two. */
  readonly width: number;
  /** All levels, leaves first, the root last: 64·width − 32 bytes. Padding is set only beside a node that needs it. */
  readonly nodes: Uint8Array;
}

/** Root of a subtree that is all padding, by its height. */
const padding: Uint8Array[] = [new Uint8Array(32)];
for (let height = 1; height < 32; height++) padding.push(hash(concat(padding[height - 1]!, padding[height - 1]!)));

function widthOf(count: number): number {
  let width = 1;
  while (width < count) width *= 2;
  return width;
}

/** Builds the tree over concatenated leaves. */
export function buildMerkleTree(leaves: Uint8Array): MerkleTree {
  return buildTreeIn(undefined, leaves.length / 32, (nodes) => nodes.set(leaves));
}

/**
 * Builds the tree in `memory` if it fits, whatever was there before, and otherwise in new memory. `write` writes the
 * leaves to its beginning.
 */
function buildTreeIn(memory: Uint8Array | undefined, count: number, write: (nodes: Uint8Array) => void): MerkleTree {
  const width = widthOf(count);
  const size = (2 * width - 1) * 32;
  const nodes = memory && size <= memory.length ? memory.subarray(0, size) : new Uint8Array(size);
  if (count === 0) nodes.set(padding[0]!);
  else write(nodes);
  let from = 0;
  let used = count;
  for (let height = 0; width >> height > 1; height++) {
    const next = from + (width >> height) * 32;
    if (used % 2 === 1) nodes.set(padding[height]!, from + used * 32);
    used = Math.ceil(used / 2);
    hashInto(nodes.subarray(from, from + used * 64), nodes.subarray(next, next + used * 32));
    from = next;
  }
  return { count, width, nodes };
}

/** Returns the unmixed root, 32 bytes, as a view into the tree. */
export function treeRoot({ nodes }: MerkleTree): Uint8Array {
  return nodes.subarray(nodes.length - 32);
}

/** Returns the root as published: `sha256(root ‖ count u64 ‖ zero 24)`. */
export function mixedRoot(root: Uint8Array, count: number): Uint8Array {
  const input = new Uint8Array(64);
  input.set(root, 0);
  writeU64(new DataView(input.buffer), 32, count);
  return hashChunks(input);
}

/**
 * Memory for one tree of at most 8,192 leaves, of which only the root is needed: allocating for each would take a
 * quarter of the time. No other code runs between building the tree and copying its root. `hashEntries` uses it
 * likewise.
 */
const scratch = new Uint8Array(2 * 8_192 * 32);

/** Returns the published root of concatenated leaves. */
export function merkleRoot(leaves: Uint8Array): Uint8Array {
  return mixedRoot(unmixedRoot(leaves), leaves.length / 32);
}

/** Returns the unmixed root of concatenated leaves, to be copied at once: the next root takes the same memory. */
export function unmixedRoot(leaves: Uint8Array): Uint8Array {
  return treeRoot(buildTreeIn(scratch, leaves.length / 32, (nodes) => nodes.set(leaves)));
}

/** Returns the published root over the hashes of concatenated 64-byte chunks, without new memory for the hashes. */
export function chunksRoot(chunks: Uint8Array): Uint8Array {
  const tree = buildTreeIn(scratch, chunks.length / 64, (nodes) => hashChunks(chunks, nodes));
  return mixedRoot(treeRoot(tree), tree.count);
}

/**
 * Returns the hashes of concatenated 64-byte chunks. They are written to the beginning
 * of `into` if it is given, which must not overlap the chunks.
 */
export function hashChunks(chunks: Uint8Array, into?: Uint8Array): Uint8Array {
  const length = chunks.length / 2;
  const leaves = into?.length === length ? into : (into?.subarray(0, length) ?? new Uint8Array(length));
  if (length > 0) hashInto(chunks, leaves);
  return leaves;
}

/** Returns the leaves of concatenated 128-byte bundle entries: the hash of both halves' hashes. `into`: as above. */
export function hashEntries(entries: Uint8Array, into?: Uint8Array): Uint8Array {
  return hashChunks(hashChunks(entries, entries.length / 2 <= scratch.length ? scratch : undefined), into);
}

/** Returns the siblings from a leaf to the root, 32 bytes each, lowest first. */
export function merklePath(tree: MerkleTree, index: number): Uint8Array {
  const depth = Math.log2(tree.width);
  const path = new Uint8Array(32 * depth);
  let from = 0;
  let at = index;
  for (let level = 0; level < depth; level++) {
    const sibling = from + (at ^ 1) * 32;
    path.set(tree.nodes.subarray(sibling, sibling + 32), 32 * level);
    from += (tree.width >> level) * 32;
    at >>= 1;
  }
  return path;
}

/** Returns the unmixed root that follows from a leaf and its path. */
export function rootFromPath(leaf: Uint8Array, index: number, path: Uint8Array): Uint8Array {
  let node = leaf;
  const pair = new Uint8Array(64);
  for (let level = 0; level * 32 < path.length; level++) {
    const sibling = path.subarray(32 * level, 32 * level + 32);
    const right = (Math.floor(index / 2 ** level) & 1) === 1;
    pair.set(right ? sibling : node, 0);
    pair.set(right ? node : sibling, 32);
    node = hash(pair);
  }
  return node;
}

/** Returns whether the path proves that `leaf` is at `index` of `count` leaves under the published root. */
export function verifyMerklePath(
  root: Uint8Array,
  count: number,
  leaf: Uint8Array,
  index: number,
  path: Uint8Array,
): boolean {
  if (!Number.isSafeInteger(count) || !Number.isSafeInteger(index) || index < 0 || index >= count) return false;
  if (leaf.length !== 32 || path.length !== 32 * Math.log2(widthOf(count))) return false;
  return bytesEqual(mixedRoot(rootFromPath(leaf, index, path), count), root);
}

/** Returns the path that the leaf at `index` has while it is the tree's last, from its path in any larger tree. */
export function pathAsLastLeaf(index: number, path: Uint8Array): Uint8Array {
  const levels = padding.slice(0, Math.log2(widthOf(index + 1)));
  return concat(...levels.map((zero, level) => ((index >> level) & 1 ? nodeAt(path, level) : zero)));
}

/** Returns one of concatenated 32-byte nodes, as a view. */
export const nodeAt = (nodes: Uint8Array, index: number): Uint8Array => nodes.subarray(32 * index, 32 * index + 32);

/**
 * Builds the part of a tree above consecutive leaves that begin at index `first`. It uses the left siblings of
 * `firstPath` and the right ones of `lastPath`, which must have the same length. Returns a function from the index of
 * one of these leaves to its path.
 */
export function spanPaths(leaves: Uint8Array, first: number, firstPath: Uint8Array, lastPath: Uint8Array) {
  const last = first + leaves.length / 32 - 1;
  const levels: Uint8Array[] = [];
  for (let [level, nodes] = [0, leaves]; 32 * level < lastPath.length; level++) {
    const left = (first >> level) & 1 ? [nodeAt(firstPath, level)] : [];
    const right = (last >> level) & 1 ? [] : [nodeAt(lastPath, level)];
    const pairs = concat(...left, nodes, ...right);
    levels.push(pairs);
    nodes = hashChunks(pairs);
  }
  return (index: number): Uint8Array =>
    concat(...levels.map((pairs, level) => nodeAt(pairs, ((index >> level) ^ 1) - ((first >> level) & ~1))));
}
