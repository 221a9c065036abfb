import { sha256 as pure } from "@noble/hashes/sha2.js";
import { expect, test, vi } from "vitest";
import { memoizeByBytes } from "./memoize.ts";
import { sha256 } from "./signatures/sha2.ts";

test("the result for equal bytes is computed once", () => {
  const compute = vi.fn((bytes: Uint8Array) => `${bytes}`);
  const remembered = memoizeByBytes(compute);
  for (let i = 0; i < 3; i++) expect(remembered(Uint8Array.of(1, 200))).toBe("1,200");
  expect(compute).toHaveBeenCalledTimes(1);
  expect(remembered(Uint8Array.of(1, 201))).toBe("1,201");
  expect(remembered(Uint8Array.of(1))).toBe("1");
});

test("Node's sha256 gives what the pure one gives, in memory of its own", () => {
  for (const length of [0, 1, 64, 1_000]) {
    const bytes = Uint8Array.from({ length }, (_, i) => i);
    expect(sha256(bytes)).toEqual(pure(bytes));
    expect(sha256(bytes).buffer.byteLength).toBe(32);
  }
});
