import { expect, test } from "vitest";
import { recordBound } from "../../../../testkit/bounds.ts";
import { createMemoryIds } from "./in-memory.ts";

const count = 8_000;

/** Returns the least of three times that it takes to add the UETRs, ms. */
function timeToAdd(uetrs: readonly Uint8Array[]): number {
  const times = Array.from({ length: 3 }, () => {
    const ids = createMemoryIds();
    const began = performance.now();
    const added = uetrs.filter((uetr) => ids.add(1, 1, uetr, 0, 1, 0));
    const ms = performance.now() - began;
    expect(added).toHaveLength(count);
    return ms;
  });
  return Math.min(...times);
}

const mix = (hash: number, word: number) => {
  const product = Math.imul(hash ^ word, 0x85ebca6b);
  return product ^ (product >>> 15);
};

test("UETRs that collide under publicly known factors are told apart", () => {
  const uetrOf = (words: readonly number[]) => new Uint8Array(Uint32Array.from(words).buffer);
  const plain = Array.from({ length: count }, (_, i) => [i, i * 7, i * 13, i]);
  // The last word cancels what the words before it did to the hash.
  const chosen = plain.map(([a = 0, b = 0, c = 0]) => [a, b, c, [a, b, c].reduce(mix, 0x9e3779b9)]);
  recordBound("components/colliding-uetrs", timeToAdd(chosen.map(uetrOf)) / timeToAdd(plain.map(uetrOf)));
});
