/** PodDisruptionBudgets let drains proceed, whether or not nodes are cordoned or the operator may read them. */
import { describe, expect, test } from "vitest";
import type { Desired } from "../desired-state.ts";
import { explainPlan } from "../explain.ts";
import { planFor } from "../model-checker/operator.ts";
import { createScenario, runningWorld, specOf } from "../model-checker/scenarios.ts";
import { copyWorld, editRegion, type Scenario, type World } from "../model-checker/world.ts";
import { conditionIn, traceFrom } from "../testing/model.ts";

const scenarioOf = (spec: Desired, namespaced = false) => createScenario("drain", [spec], { nodes: 3, namespaced });
const four = specOf([2, 2, 2, 2], 4);
const covered = { requiredRegions: { r0: 1, r1: 1, r2: 1, r3: 1 }, allowSettlementPause: false };

/** The same with the first regions, up to this one, in a residency zone. */
const inZone = (spec: Desired, last = 1): Desired => ({
  ...spec,
  regions: spec.regions.map((region, i) => ({ ...region, zones: i <= last ? ["EU"] : [] })),
});

const reported = (world: World, scenario: Scenario) => conditionIn(planFor(world, scenario), "EvictionAllowed");

describe("a drain", () => {
  test.each([
    ["of cordoned nodes", true, false],
    ["by an autoscaler that cordons none", false, false],
    ["where the operator may not read nodes", true, true],
  ])("%s ends, one region after the other", (_, cordoned, namespaced) => {
    const scenario = scenarioOf(specOf([2, 2, 2, 2], 8), namespaced);
    const world = copyWorld(runningWorld(scenario));
    for (const i of world.regions.keys())
      for (const node of editRegion(world, i).nodes.slice(0, 2)) Object.assign(node, { cordoned, drained: true });
    const last = traceFrom(world, scenario).at(-1);
    const nodes = last?.regions.flatMap(({ pods }) => pods.map(({ node }) => node));
    expect(nodes).toEqual(["r0-n2", "r0-n2", "r1-n2", "r1-n2", "r2-n2", "r2-n2", "r3-n2", "r3-n2"]);
  });
});

describe("as many seats may be evicted as the protocol can lose", () => {
  test.each<[string, Desired, readonly number[]]>([
    ["one of four", four, [3]],
    ["two of seven", specOf([7], 7, { surviveRegionLoss: false }), [5]],
    ["one where two could be of one region", specOf([2, 2, 2, 2], 8, covered), [7]],
    ["one where two could be of one zone", inZone(specOf([3, 3, 3, 3], 12, covered)), [11]],
    ["two where a zone can never spare one", inZone(specOf([3, 3, 3, 3], 12, covered), 0), [10]],
    ["none of regions with one seat", specOf([2, 2, 2, 2], 4, covered), [0, 4]],
    ["none beside the one that is heavier than F", specOf([4, 1, 1, 1, 1], 5, { surviveRegionLoss: false }), [2, 1]],
  ])("%s", (_, spec, minAvailable) => {
    expect(runningWorld(scenarioOf(spec)).budgets.map((budget) => budget.minAvailable)).toEqual(minAvailable);
  });

  test("and none while one is down, which the status reports", () => {
    const scenario = scenarioOf(four);
    const world = copyWorld(runningWorld(scenario));
    for (const pod of editRegion(world, 2).pods) pod.healthy = false;
    expect(reported(world, scenario)).toMatchObject({
      status: "False",
      message: "s-r2-0 does not vote. The next seat may be evicted when it votes again.",
    });
    expect(explainPlan(planFor(world, scenario))).toContain("Eviction, InsufficientSeats\n    s-r2-0 does not vote");
  });

  test("an indispensable seat is named, with a remedy", () => {
    const scenario = scenarioOf(specOf([2, 2, 2, 2], 5, covered));
    const { status, message } = reported(runningWorld(scenario), scenario) ?? {};
    expect(status).toBe("True");
    expect(message).toContain("1 seat may be evicted now. Settlement waits for region r1");
    expect(message).toContain("disruption.allowSettlementPause");
  });
});

test.each([
  ["region", specOf([2, 2, 2, 2], 8, covered)],
  ["zone", inZone(specOf([3, 3, 3, 3], 12, covered))],
])("a ready seat that does not vote uses up what its %s can spare", (_, spec) => {
  const scenario = scenarioOf(spec);
  const world = copyWorld(runningWorld(scenario));
  expect(reported(world, scenario)?.status).toBe("True");
  editRegion(world, 0).volumes[0]!.verdict = "retired";
  expect(reported(world, scenario)?.status).toBe("False");
});
