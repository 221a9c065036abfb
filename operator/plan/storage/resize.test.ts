import { expect, test } from "vitest";
import { formatSize, type ObservedClaim, parseSize, planResize, type WantedClaims } from "./resize.ts";

const gi = 2 ** 30;
const claim = (requested: number, capacity: number | undefined, more: Partial<ObservedClaim> = {}): ObservedClaim => ({
  name: "data",
  storageClass: "slow",
  requested: requested * gi,
  capacity: capacity && capacity * gi,
  isOwnRequest: true,
  resizeError: "",
  ...more,
});

function resize(claims: readonly ObservedClaim[], size: number, more: Partial<WantedClaims> = {}) {
  const wanted = { size: size * gi, storageClass: undefined, howToReplace: "Do this.", ...more };
  const { requests, obstacles } = planResize(claims, wanted);
  return [...[...requests.values()].map(formatSize), ...obstacles];
}

test("a bound claim grows, and an unbound one waits for its volume", () => {
  expect(resize([claim(1, 1)], 2)).toEqual(["2Gi"]);
  expect(resize([claim(1, undefined)], 2)).toEqual([]);
  // The driver has rounded up.
  expect(resize([claim(1, 10)], 1)).toEqual([]);
});

test("a failed expansion is quoted, and is withdrawn as far as the API server allows", () => {
  const failed = claim(900, 1, { resizeError: "The pool is full." });
  expect(resize([failed], 900)).toEqual([
    "data has not grown to 900Gi: The pool is full. To withdraw the size, set it back to 1Gi.",
  ]);
  expect(resize([failed], 5)).toEqual(["5Gi"]);
  expect(resize([failed], 1)).toEqual(["1025Mi"]);
  const withdrawn = { ...failed, requested: gi + 2 ** 20 };
  expect([resize([withdrawn], 1), resize([{ ...withdrawn, capacity: 2 * gi }], 1)]).toEqual([[], []]);
});

test("a person's own request is not lowered", () => {
  expect(resize([claim(9, 1, { isOwnRequest: false }), claim(1, 1)], 1)).toEqual([]);
});

test("a shrink and another class are answered with the way there, unless only a default has changed", () => {
  expect(resize([claim(2, 2)], 1)).toEqual([
    "data cannot shrink to 1Gi. Set the size back to 2Gi or more, or replace the volume. Do this.",
  ]);
  expect(resize([claim(1, 1)], 1, { storageClass: "fast" })).toEqual([
    'data keeps its StorageClass "slow". Set the class back, or replace the volume. Do this.',
  ]);
  const defaults = { size: true, storageClass: true };
  expect(resize([claim(2, 2)], 1, { storageClass: "fast", defaults })).toEqual([]);
  expect(resize([claim(900, undefined)], 1, { defaults })).toEqual([expect.stringContaining("has no volume yet")]);
});

test("only an unbound claim that named a class is in the way of the default class", () => {
  const typo = { storageClass: "typo", askedClass: "typo" };
  expect(resize([claim(1, undefined, typo)], 1)).toEqual([expect.stringContaining("has no volume yet")]);
  expect([resize([claim(1, 1, typo)], 1), resize([claim(1, undefined)], 1)]).toEqual([[], []]);
});

test("sizes are read in every form that a claim can have", () => {
  expect(["1.5Gi", "1073741824", "5243928k", "2T", "1x", ""].map(parseSize)).toEqual([
    1.5 * gi,
    gi,
    5_243_928_000,
    2e12,
    undefined,
    undefined,
  ]);
});
