import { expect, test } from "vitest";
import { converge } from "../model-checker/convergence-check.ts";
import { planFor } from "../model-checker/operator.ts";
import { specOf } from "../model-checker/scenarios.ts";
import { votingPower } from "../model-checker/voting.ts";
import { emptyWorld, missingClass, type Scenario, type World } from "../model-checker/world.ts";
import { createWorldCache } from "../model-checker/world-cache.ts";
import { afterSpecChange, scenarioOf, traceFrom, traceOf } from "../testing/model.ts";

const on = (storageClass: string | undefined) => specOf([2, 2, 2, 2], 4, { storage: { storageClass, size: 1 } });
const volumesOf = ({ regions }: World) => regions.flatMap(({ volumes }) => volumes);
const namesOf = (world: World | undefined) => volumesOf(world!).map((each) => `${each.name} ${each.storageClass}`);

function stuckFrom(world: World, scenario: Scenario): World {
  const outcome = converge(world, createWorldCache(scenario), new Set());
  return outcome.kind === "lost" ? outcome.worlds.at(-1)! : expect.fail(outcome.kind);
}

test("seats move one at a time while all but one vote, and the status counts them", () => {
  const scenario = scenarioOf(on("slow"), on("fast"));
  const worlds = traceOf(scenario);
  expect(namesOf(worlds.at(-1))).toEqual([0, 1, 2, 3].map((r) => `s-r${r}-0-g2 fast`));
  for (const world of worlds) {
    expect(world.chain?.current.learners.length).toBeLessThanOrEqual(1);
    expect(votingPower(world, false)).toBeGreaterThanOrEqual(6);
  }
  const counts = worlds.map((world) => planFor(world, scenario).status.storageMove?.moved);
  expect([...new Set(counts)]).toEqual([0, 1, 2, 3, undefined]);
});

test("a class that gives no volume takes no seat, and can be taken back or corrected", () => {
  const scenario = scenarioOf(on("slow"), on(missingClass), on("fast"));
  const stuck = stuckFrom(afterSpecChange(scenario), scenario);
  expect([votingPower(stuck, false), volumesOf(stuck).length]).toEqual([8, 5]);
  expect(namesOf(traceFrom(stuck, scenario, 0).at(-1))).toEqual([0, 1, 2, 3].map((r) => `s-r${r}-0-g1 slow`));
  expect(namesOf(traceFrom(stuck, scenario, 2).at(-1))).toContain("s-r0-0-g3 fast");
});

test("a new swarm whose claims were never bound starts once its class is corrected", () => {
  const scenario = scenarioOf(on(missingClass), on("fast"));
  const stuck = stuckFrom(emptyWorld(scenario), scenario);
  expect(namesOf(traceFrom(stuck, scenario, 1).at(-1))).toEqual([0, 1, 2, 3].map((r) => `s-r${r}-0-g2 fast`));
});

test("it also starts once the class is removed from the spec, but running seats keep theirs", () => {
  const scenario = scenarioOf(on(missingClass), on(undefined));
  const stuck = stuckFrom(emptyWorld(scenario), scenario);
  expect(namesOf(traceFrom(stuck, scenario, 1).at(-1))).toEqual([0, 1, 2, 3].map((r) => `s-r${r}-0-g2 undefined`));
  const kept = traceOf(scenarioOf(on("slow"), on(undefined))).at(-1);
  expect(namesOf(kept)).toEqual([0, 1, 2, 3].map((r) => `s-r${r}-0-g1 slow`));
});
