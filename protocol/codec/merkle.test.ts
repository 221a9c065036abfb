import { createHash } from "node:crypto";
import * as fc from "fast-check";
import { describe, expect, test } from "vitest";
import { concat } from "./binary-reader-writer.ts";
import {
  buildMerkleTree,
  chunksRoot,
  hashChunks,
  merklePath,
  merkleRoot,
  mixedRoot,
  treeRoot,
  verifyMerklePath,
} from "./merkle.ts";
import { bytesOf } from "./testing/arbitraries.ts";

const sha256 = (...parts: readonly Uint8Array[]) =>
  new Uint8Array(createHash("sha256").update(Buffer.concat(parts)).digest());
const zero = new Uint8Array(32);

/** Computes the root exactly as docs/reference/formats.md, Merkle trees, describes it, one node at a time. */
function slowRoot(leaves: readonly Uint8Array[]): Uint8Array {
  let level = [...leaves];
  while (level.length === 0 || (level.length & (level.length - 1)) !== 0) level.push(zero);
  while (level.length > 1) {
    level = Array.from({ length: level.length / 2 }, (_, i) => sha256(level[2 * i] ?? zero, level[2 * i + 1] ?? zero));
  }
  const count = Buffer.alloc(32);
  count.writeBigUInt64LE(BigInt(leaves.length));
  return sha256(level[0] ?? zero, count);
}

const leafLists = fc.array(bytesOf(32), { maxLength: 40 });
const someLeaf = fc
  .array(bytesOf(32), { minLength: 1, maxLength: 40 })
  .chain((leaves) => fc.record({ leaves: fc.constant(leaves), index: fc.nat(leaves.length - 1) }));

describe("roots", () => {
  test("are those of the definition", async () => {
    const property = fc.property(leafLists, (leaves) => {
      expect(merkleRoot(concat(...leaves))).toEqual(slowRoot(leaves));
    });
    await fc.assert(property);
  });

  test.each([8_000, 8_193])("of large trees too: %d leaves", (length) => {
    const leaves = Array.from({ length }, (_, i) => sha256(Uint8Array.of(i & 0xff, i >> 8)));
    expect(merkleRoot(concat(...leaves))).toEqual(slowRoot(leaves));
  });

  test("an extra zero leaf changes the root", async () => {
    const property = fc.property(leafLists, (leaves) => {
      expect(merkleRoot(concat(...leaves, zero))).not.toEqual(merkleRoot(concat(...leaves)));
    });
    await fc.assert(property);
  });

  test("leaves of records are their plain hashes", async () => {
    const property = fc.property(fc.array(bytesOf(64), { maxLength: 20 }), (chunks) => {
      const leaves = chunks.map((chunk) => sha256(chunk));
      expect(hashChunks(concat(...chunks))).toEqual(concat(...leaves));
      expect(chunksRoot(concat(...chunks))).toEqual(slowRoot(leaves));
    });
    await fc.assert(property);
  });
});

describe("proofs", () => {
  const proofOf = (leaves: readonly Uint8Array[], index: number) => {
    const tree = buildMerkleTree(concat(...leaves));
    return { path: merklePath(tree, index), root: mixedRoot(treeRoot(tree), leaves.length) };
  };

  test("prove each leaf at its index, and no other leaf or index", async () => {
    const property = fc.property(someLeaf, bytesOf(32), fc.nat(63), ({ leaves, index }, other, elsewhere) => {
      const { path, root } = proofOf(leaves, index);
      const leaf = leaves[index] ?? zero;
      const same = (at: number) => Buffer.compare(leaves[at] ?? zero, leaf) === 0;
      expect(verifyMerklePath(root, leaves.length, leaf, index, path)).toBe(true);
      expect(verifyMerklePath(root, leaves.length, other, index, path)).toBe(Buffer.compare(other, leaf) === 0);
      if (elsewhere !== index && !same(elsewhere))
        expect(verifyMerklePath(root, leaves.length, leaf, elsewhere, path)).toBe(false);
    });
    await fc.assert(property);
  });

  test("every byte of path, leaf and root counts, and so does the count", () => {
    const leaves = Array.from({ length: 5 }, (_, i) => sha256(Uint8Array.of(i)));
    const { path, root } = proofOf(leaves, 3);
    const leaf = leaves[3] ?? zero;
    const flips = (bytes: Uint8Array) =>
      Array.from(bytes, (_, i) => bytes.map((byte, j) => (i === j ? byte ^ (1 << (i % 8)) : byte)));
    const verdicts = [
      ...flips(path).map((bad) => verifyMerklePath(root, 5, leaf, 3, bad)),
      ...flips(leaf).map((bad) => verifyMerklePath(root, 5, bad, 3, path)),
      ...flips(root).map((bad) => verifyMerklePath(bad, 5, leaf, 3, path)),
      ...[0, 3, 4, 6, 8, Number.NaN, Number.POSITIVE_INFINITY].map((count) =>
        verifyMerklePath(root, count, leaf, 3, path),
      ),
      ...[-1, 2.5, 11, Number.NaN].map((index) => verifyMerklePath(root, 5, leaf, index, path)),
      verifyMerklePath(root, 5, concat(leaf, zero), 3, path),
      verifyMerklePath(concat(root, zero), 5, leaf, 3, path),
      verifyMerklePath(root, 5, leaf, 3, concat(path, zero)),
      verifyMerklePath(root, 5, leaf, 3, path.subarray(32)),
    ];
    expect(verdicts).toEqual(verdicts.map(() => false));
  });
});
