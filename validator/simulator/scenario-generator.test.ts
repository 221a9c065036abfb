import { expect, test } from "vitest";
import { featureNames, only } from "./features/all.ts";
import { createPairTally, minSeeds } from "./pair-tally.ts";
import { drawScenario } from "./scenario-generator.ts";

test.each([1, 4_000_000_000])("a long search from seed %i draws every pair of features often enough", (first) => {
  const tally = createPairTally(featureNames);
  for (let i = 0; i < minSeeds; i++) tally.add(drawScenario(first + i).features);
  expect(tally.rare()).toEqual([]);
});

test("forcing one feature leaves the others as they were drawn", () => {
  const others = drawScenario(3, { without: ["restore"] }).features;
  expect(drawScenario(3, { with: ["restore"] }).features).toEqual([...others, "restore"]);
  expect(drawScenario(3, only("theft")).features).toEqual(["theft"]);
});
