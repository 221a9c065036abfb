import { expect, test } from "vitest";
import { createPairTally, minMeetings, minSeeds } from "./pair-tally.ts";

test("a long search names the pairs that met too seldom", () => {
  const tally = createPairTally(["a", "b", "c"]);
  for (let i = 1; i < minSeeds; i++) tally.add(i < minMeetings ? ["a", "b", "c"] : ["a", "b"]);
  expect(tally.rare()).toEqual([]);
  tally.add(["a", "c"]);
  expect(tally.rare()).toEqual(["b and c met in only 9 worlds"]);
  expect(tally.describe()).toBe(" 2000 a\n 1999 1999 b\n   10    9   10 c");
});
