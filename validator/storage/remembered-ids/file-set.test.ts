import { expect, test } from "vitest";
import { type IdFileSet, listForScrubbing } from "./file-set.ts";

const holding = (...numbers: number[]) => ({ segments: numbers.map((number) => ({ number, count: 1 })) });

test("a file is scrubbed once, and only while a run or a retained checkpoint has it", () => {
  const all = [holding(2), holding(3)];
  const pinned = new Map<number | "staged", object>([
    [10, holding(1, 2)],
    ["staged", holding(3, 4)],
  ]);
  const listed = listForScrubbing({ all, files: { pinned, path: String } } as unknown as IdFileSet);
  const needed = () => listed.filter(({ isNeeded }) => isNeeded()).map(({ path }) => path);
  expect(needed()).toEqual(["3", "2", "1"]);
  all.length = 0;
  expect(needed()).toEqual(["2", "1"]);
  pinned.delete(10);
  expect(needed()).toEqual([]);
});
