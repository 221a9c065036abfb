import { expect, test } from "vitest";
import { createShares } from "./quota.ts";

/** Takes one unit after another while it can, and returns how many it got. */
function takeAll(shares: ReturnType<typeof createShares>, who: string): number {
  for (let taken = 0; ; taken++) if (!shares.take(who, 1)) return taken;
}

test("one alone has its bound, and however many take what they can, there is something for the next", () => {
  const shares = createShares(1_000, 750);
  const got = ["a", "b", "c"].map((who) => takeAll(shares, who));
  expect(got).toEqual([750, 187, 47]);
  expect(takeAll(shares, "d")).toBeGreaterThan(10);
});

test("parts become alike as they are given back and taken again", () => {
  const shares = createShares(1_000, 750);
  takeAll(shares, "a");
  for (let round = 0; round < 2_000; round++) {
    shares.give("a", 1);
    takeAll(shares, "b");
    takeAll(shares, "a");
  }
  expect(takeAll(shares, "b")).toBe(0);
  shares.give("a", 700);
  expect(takeAll(shares, "b")).toBeGreaterThan(400);
});

test("the last one is for who has none", () => {
  const shares = createShares(4, 3);
  expect([takeAll(shares, "a"), takeAll(shares, "b"), takeAll(shares, "c")]).toEqual([3, 1, 0]);
});
