import { expect, test } from "vitest";
import { SortedList } from "./sorted-list.ts";

test("equals a sorted array while chunks split and join", () => {
  const [list, items] = [new SortedList<number>((a, b) => a - b), new Set<number>()];
  for (const [change, step] of [
    ["add", 7],
    ["delete", 611],
    ["add", 2_002],
    ["delete", 1],
  ] as const)
    for (let i = 0; i < 2_003; i++) {
      for (const each of [list, items]) each[change]((i * step) % 2_003);
      if (i % 91 !== 0) continue;
      const sorted = [...items].sort((a, b) => a - b);
      expect([list.size, list.first, list.rank(900)]).toEqual([
        items.size,
        sorted[0],
        sorted.filter((item) => item < 900).length,
      ]);
      expect(list.take(i % 700, 600)).toEqual(sorted.slice(i % 700).slice(0, 600));
    }
});
