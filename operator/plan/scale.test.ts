import { expect, test } from "vitest";
import { specOf } from "./model-checker/scenarios.ts";
import { scenarioOf, traceFrom, traceOf } from "./testing/model.ts";

test("a scale-down can be reverted at every step, although the chain refuses keys that have left", () => {
  const scenario = scenarioOf(specOf([2, 2, 2, 2], 5), specOf([2, 2, 2, 2], 4));
  const holders = traceOf(scenario).map((world) => {
    const members = traceFrom(world, scenario, 0).at(-1)?.chain?.current.members;
    return members?.find(({ id }) => id === "s-r0-1")?.blsKey;
  });
  expect([...new Set(holders)]).toEqual(["key s-r0-1-g1", "key s-r0-1-g2"]);
});
