import { expect, test } from "vitest";
import { canMeet, featureNames, features, only } from "./features/all.ts";
import { createPairTally, minMeetings, minSeeds } from "./pair-tally.ts";
import { drawScenario } from "./scenario-generator.ts";

test.each([1, 4_000_000_000])("a long search from seed %i draws every pair of features often enough", (first) => {
  const tally = createPairTally(featureNames);
  for (let i = 0; i < minSeeds; i++) tally.add(drawScenario(first + i).features);
  expect(tally.rare()).toEqual([]);
});

test("wherever a search starts, no two features avoid each other for long", () => {
  const drawn = Array.from({ length: 5 * minSeeds }, (_, seed) => drawScenario(seed).features);
  // A drawn feature does not always take effect.
  const wanted = 1.5 * minMeetings;
  for (const [i, one] of features.entries())
    for (const other of features.slice(0, i).filter(({ name }) => canMeet(one.name, name))) {
      const met = drawn.flatMap((names, seed) => (names.includes(one.name) && names.includes(other.name) ? seed : []));
      const longestWaitFor = (count: number) => Math.max(...met.slice(count).map((seed, k) => seed - met[k]!));
      const meanWait = 1 / (one.probability * other.probability);
      const pair = `${one.name} and ${other.name}`;
      expect(met.length, pair).toBeGreaterThan(5 * wanted);
      expect(longestWaitFor(1), pair).toBeLessThan(8 * meanWait);
      expect(longestWaitFor(wanted), pair).toBeLessThanOrEqual(minSeeds);
    }
});

test("forcing one feature leaves the others as they were drawn", () => {
  const others = drawScenario(3, { without: ["restore"] }).features;
  expect(drawScenario(3, { with: ["restore"] }).features).toEqual([...others, "restore"]);
  expect(drawScenario(3, only("theft")).features).toEqual(["theft"]);
});

test("links and netting never meet, and either can be forced", () => {
  for (const [forced, other] of [
    ["links", "netting"],
    ["netting", "links"],
  ] as const)
    for (let seed = 0; seed < 30; seed++) {
      const drawn = drawScenario(seed, { with: [forced] }).features;
      expect([drawn.includes(forced), drawn.includes(other)]).toEqual([true, false]);
    }
});
