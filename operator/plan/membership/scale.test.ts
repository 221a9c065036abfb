import { expect, test } from "vitest";
import { specOf } from "../model-checker/scenarios.ts";
import { scenarioOf, traceFrom, traceOf } from "../testing/model.ts";

test("a scale-down can be reverted at every step, although the chain refuses keys that have left", () => {
  const scenario = scenarioOf(specOf([2, 2, 2, 2], 5), specOf([2, 2, 2, 2], 4));
  const holders = traceOf(scenario).map((world) => {
    const members = traceFrom(world, scenario, 0).at(-1)?.chain?.current.members;
    return members?.find(({ id }) => id === "s-r0-1")?.blsKey;
  });
  expect([...new Set(holders)]).toEqual(["key s-r0-1-g1", "key s-r0-1-g2"]);
});

test("many seats join in several transactions, whose ids fit into the status", () => {
  const spec = { ...specOf([1_000], 4), surviveRegionLoss: false };
  const trace = traceOf(scenarioOf(spec, { ...spec, replicas: 32 }));
  const ids = trace.map(({ lock }) => lock?.id.length ?? 0);
  expect(trace.at(-1)?.chain?.current.members).toHaveLength(32);
  expect(Math.max(...ids)).toBe(253);
});
