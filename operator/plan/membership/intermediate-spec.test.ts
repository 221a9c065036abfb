/** The suggested intermediate spec does lead to a spec that no single step reaches. */
import { expect, test } from "vitest";
import type { Desired } from "../desired-state.ts";
import { converge, diffFromSpec } from "../model-checker/convergence-check.ts";
import { runningWorld, specOf } from "../model-checker/scenarios.ts";
import { copyWorld, type World } from "../model-checker/world.ts";
import { createWorldCache } from "../model-checker/world-cache.ts";
import { scenarioOf } from "../testing/model.ts";

const relaxed = { surviveRegionLoss: false };

/** The world after the operator has done what it can for the spec, and the reason why it is stuck, if it is. */
function convergeTo(from: World, specs: readonly Desired[], spec: number) {
  const start = { ...copyWorld(from), spec, generation: from.generation + 1 };
  const outcome = converge(start, createWorldCache(scenarioOf(...specs)), new Set());
  const world = "worlds" in outcome ? outcome.worlds.at(-1) : undefined;
  const reason = outcome.kind === "stuck" ? outcome.reason : "";
  return { world: world ?? from, reason };
}

test("five seats of the least power: the region that gets the second one is enough", () => {
  const specs = [specOf([1, 1, 1, 1], 4, relaxed), specOf([2, 1, 1, 1], 5, relaxed)];
  const { world, reason } = convergeTo(runningWorld(scenarioOf(...specs)), specs, 1);
  expect([reason, diffFromSpec(world, scenarioOf(...specs))]).toEqual(["", undefined]);
});

test.each([
  ["every region has more", [2, 2, 2, 2], 5, relaxed, "Set replicas to 6 first, and to 5 once all of them vote."],
  [
    "and must be survived",
    [2, 2, 2, 2],
    5,
    {},
    "Set placement.surviveRegionLoss to false until the change is done. Set replicas",
  ],
] as const)("%s: the suggested path reaches the spec", (_, weights, replicas, change, way) => {
  const start = specOf([1, 1, 1, 1], 4, change);
  const wanted = specOf(weights, replicas, change);
  const first = convergeTo(runningWorld(scenarioOf(start)), [start, wanted], 1);
  expect(first.reason).toContain(way);
  const more = Number(/replicas to (\d+) first/.exec(first.reason)?.[1]);
  const between = { ...wanted, ...relaxed, replicas: more };
  const specs = [start, between, { ...wanted, ...relaxed }];
  const second = convergeTo(runningWorld(scenarioOf(start)), specs, 1);
  expect(second.reason).toBe("");
  const third = convergeTo({ ...second.world, spec: 1 }, specs, 2);
  expect([third.reason, diffFromSpec({ ...third.world, spec: 2 }, scenarioOf(...specs))]).toEqual(["", undefined]);
});
