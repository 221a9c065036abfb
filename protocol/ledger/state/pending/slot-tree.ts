/** A Merkle tree of fixed depth whose unused leaves are zeros. A root costs one path for each changed leaf. */
import { concat } from "../../../codec/binary-reader-writer.ts";
import { hashChunks } from "../../../codec/merkle.ts";

const depth = 20;
export const maxSlots = 2 ** depth;

/** Roots of empty subtrees by height. */
const empty: Uint8Array[] = [new Uint8Array(32)];
for (let i = 0; i < depth; i++) empty.push(hashChunks(concat(empty[i]!, empty[i]!)).slice());

export function createSlotTree() {
  /** Nodes by height, as far to the right as leaves were used. */
  const levels = empty.map((node) => concat(node, node));
  const changed = new Set<number>();

  function write(height: number, index: number, node: Uint8Array): void {
    while (levels[height]!.length <= 32 * index) {
      const { length } = levels[height]!;
      const grown = concat(levels[height]!, new Uint8Array(length));
      for (let at = length; at < grown.length; at += 32) grown.set(empty[height]!, at);
      levels[height] = grown;
    }
    levels[height]!.set(node, 32 * index);
  }

  return {
    set(slot: number, leaf: Uint8Array = empty[0]!): void {
      write(0, slot, leaf);
      changed.add(slot);
    },
    root(): Uint8Array {
      let indexes = [...changed].sort((a, b) => a - b);
      changed.clear();
      for (let height = 0; height < depth && indexes.length > 0; height++) {
        indexes = indexes.map((index) => index >> 1).filter((parent, i, all) => i === 0 || parent !== all[i - 1]);
        const pairs = new Uint8Array(64 * indexes.length);
        for (const [i, at] of indexes.entries()) pairs.set(levels[height]!.subarray(64 * at, 64 * at + 64), 64 * i);
        const hashes = hashChunks(pairs);
        for (const [i, at] of indexes.entries()) write(height + 1, at, hashes.subarray(32 * i, 32 * i + 32));
      }
      return levels[depth]!.slice(0, 32);
    },
  };
}
