import { expect, test } from "vitest";
import { createGroupedQuota, createQuota } from "./quota.ts";

/** Takes one unit after another while it can, and returns how many it got. */
function acquireAll(quota: ReturnType<typeof createQuota>, party: string): number {
  for (let taken = 0; ; taken++) if (!quota.tryAcquire(party, 1)) return taken;
}

test("a single party is capped, and capacity remains for a new party however many compete", () => {
  const quota = createQuota(1_000, 750);
  const got = ["a", "b", "c"].map((party) => acquireAll(quota, party));
  expect(got).toEqual([750, 187, 47]);
  expect(acquireAll(quota, "d")).toBeGreaterThan(10);
});

test("shares even out as they are released and acquired again", () => {
  const quota = createQuota(1_000, 750);
  acquireAll(quota, "a");
  for (let round = 0; round < 2_000; round++) {
    quota.release("a", 1);
    acquireAll(quota, "b");
    acquireAll(quota, "a");
  }
  expect(acquireAll(quota, "b")).toBe(0);
  quota.release("a", 700);
  expect(acquireAll(quota, "b")).toBeGreaterThan(400);
});

test("the last unit is reserved for a party that has none", () => {
  const quota = createQuota(4, 3);
  expect([acquireAll(quota, "a"), acquireAll(quota, "b"), acquireAll(quota, "c")]).toEqual([3, 1, 0]);
});

test("a group of any number of parties leaves an eighth, and gets its share back on release", () => {
  const quota = createGroupedQuota(80, 60);
  const parties = Array.from({ length: 100 }, (_, i) => `bank ${i}`);
  const fill = () => parties.filter((party) => quota.tryAcquire(party, 1, "EU"));
  const admitted = fill();
  expect([admitted.length, quota.used]).toEqual([70, 70]);
  expect(quota.tryAcquire("outsider", 10)).toBe(true);
  for (const party of admitted) quota.release(party, 1, "EU");
  expect(fill()).toHaveLength(70);
});

test("a party alone gets as much in a group as outside, and leaves room in it", () => {
  const quota = createGroupedQuota(80, 60);
  while (quota.tryAcquire("first", 1, "EU"));
  expect(quota.used).toBe(60);
  expect(quota.tryAcquire("second", 10, "EU")).toBe(true);
});

test("groups that are stuck together still leave room", () => {
  const quota = createGroupedQuota(640, 480);
  for (const group of ["EU", "DE"]) for (let i = 0; i < 640; i++) quota.tryAcquire(`${group} ${i}`, 1, group);
  expect(quota.used).toBe(560 + 70);
});
