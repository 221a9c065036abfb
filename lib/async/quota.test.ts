import { expect, test } from "vitest";
import { createQuota } from "./quota.ts";

/** Takes one unit after another while it can, and returns how many it got. */
function takeAll(quota: ReturnType<typeof createQuota>, party: string): number {
  for (let taken = 0; ; taken++) if (!quota.tryAcquire(party, 1)) return taken;
}

test("a single party is capped, and capacity remains for a new party however many compete", () => {
  const shares = createQuota(1_000, 750);
  const got = ["a", "b", "c"].map((who) => takeAll(shares, who));
  expect(got).toEqual([750, 187, 47]);
  expect(takeAll(shares, "d")).toBeGreaterThan(10);
});

test("shares even out as they are released and acquired again", () => {
  const shares = createQuota(1_000, 750);
  takeAll(shares, "a");
  for (let round = 0; round < 2_000; round++) {
    shares.release("a", 1);
    takeAll(shares, "b");
    takeAll(shares, "a");
  }
  expect(takeAll(shares, "b")).toBe(0);
  shares.release("a", 700);
  expect(takeAll(shares, "b")).toBeGreaterThan(400);
});

test("the last unit is reserved for a party that has none", () => {
  const shares = createQuota(4, 3);
  expect([takeAll(shares, "a"), takeAll(shares, "b"), takeAll(shares, "c")]).toEqual([3, 1, 0]);
});
