import { expect, test } from "vitest";
import { costOfLinks, formatComparisons } from "./tables.ts";

const unlinked = { all: 10, blocks: 20 };
const linked = { all: 15, hub: 3, relayers: 1, blocks: 20 };

test("links that add half at 20 documents a second would add a quarter at 40", () => {
  expect(costOfLinks(linked, unlinked, 4, 20)).toMatchObject({ ratio: 1.5, fixed: 400, targetRate: 40 });
});

test("fuller blocks do not hide what hub and relayers cost, and bring a warning", () => {
  const starved = { ...linked, all: 9, blocks: 8 };
  expect(costOfLinks(starved, unlinked, 4, 20).fixed).toBe(320);
  const comparisons = [
    { count: 2, linked: [linked], unlinked: [unlinked] },
    { count: 4, linked: [starved], unlinked: [unlinked] },
  ];
  expect(formatComparisons(comparisons, 20).match(/Do not trust[^:]*/g)).toEqual([
    "Do not trust the ratio of 4 shards",
  ]);
});
