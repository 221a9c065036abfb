import { expect, test } from "vitest";
import { createAttackTally, minWorlds } from "./attack-tally.ts";

test("a strategy is idle once it has played in enough worlds without one attack", () => {
  const tally = createAttackTally();
  for (let i = 1; i < minWorlds; i++) tally.add({ strategies: ["rare", "never", "never"], attacked: [] });
  expect(tally.idle()).toEqual([]);
  tally.add({ strategies: ["rare", "never"], attacked: ["rare"] });
  expect(tally.idle()).toEqual(["never"]);
  expect(tally.describe()).toBe(`never 0/${minWorlds}, rare 1/${minWorlds}`);
});
