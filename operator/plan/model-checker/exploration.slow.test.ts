/** A small part of `npm run explore`, and checks of the search itself. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, test } from "vitest";
import { patch } from "../../../lib/testing/source-text-patch.ts";
import { converge, diffFromSpec } from "./convergence-check.ts";
import { explore } from "./explore.ts";
import { mutants } from "./mutants/mutants.ts";
import { runRandomWalk } from "./random-walks.ts";
import { findScenario, runningWorld, scenariosOf } from "./scenarios.ts";
import { copyWorld, editRegion, emptyWorld } from "./world.ts";
import { createWorldCache } from "./world-cache.ts";

const scenarios = scenariosOf(4);

describe("every reachable state of four seats", () => {
  test.each(scenarios)("$name: starts, and holds the rules", (scenario) => {
    const world = runningWorld(scenario);
    expect(diffFromSpec(world, scenario)).toBeUndefined();
    const { finding, states } = explore(scenario, world, { faults: 1, changes: 1, maxStates: 200 });
    expect(finding).toBeUndefined();
    expect(states).toBeGreaterThan(50);
  });

  test("from nothing", () => {
    const scenario = findScenario("repair");
    const { finding, states } = explore(scenario, emptyWorld(scenario), { faults: 0, changes: 0, maxStates: 800 });
    expect(finding).toBeUndefined();
    expect(states).toBeGreaterThan(50);
  });

  test.each(scenarios)("$name: random walks", (scenario) => {
    const world = runningWorld(scenario);
    const view = createWorldCache(scenario);
    for (let seed = 1; seed <= 3; seed += 1) expect(runRandomWalk(view, world, seed, 60).finding).toBeUndefined();
  });
});

test.each([
  // The lock for a broken pod's restart was acquired and released forever, because only that lock named the identity.
  ["consortium", 4, 83],
  ["crash model", 4, 94],
  // A dropped successor's pod was released without a confirmed end, and a second one was made on the same volume.
  ["parameters and sleep", 5, 5009],
  // A refusal was recorded anew in every reconcile of a paused swarm.
  ["paused, and deleted with volumes kept", 5, 200_146],
  // A rollback waited for ever for a former identity that was retired, or whose node was dead.
  ["blue-green", 5, 5010],
  ["blue-green", 6, 6025],
  // A green whose state differs took the seat of a lost volume after its rollout had ended.
  ["blue-green that computes another state", 4, 133],
  // The quorum was lost because a green had crashed in its seat and a volume was gone, and no plan started the green
  // with the former revision.
  ["blue-green that dies of a seat", 4, 160],
  // A rollout waited for the green of a seat that the spec no longer asks for.
  ["blue-green and scale", 5, 5015],
  // A seat that was removed and wanted again at once asked for its former key forever.
  ["weights and regions", 5, 5040],
  ["weights and regions", 6, 6033],
  ["weights and regions", 7, 7007],
  ["scale", 6, 6021],
  // A budget allowed the eviction of a region's last voter, because its other seat was ready but did not vote.
  ["settlement kept", 7, 7003],
  // The status called a successor whose image does not exist "catching up".
  ["an image that does not exist", 5, 5041],
] as const)("regression: %s, %i seats, walk %i", (name, seats, seed) => {
  const scenario = findScenario(name, seats);
  expect(runRandomWalk(createWorldCache(scenario), runningWorld(scenario), seed, 120).finding).toBeUndefined();
});

describe("the search itself", () => {
  const scenario = findScenario("repair");
  const view = createWorldCache(scenario);

  test("worlds that differ only by a permutation of regions are equal", () => {
    const up = runningWorld(scenario);
    const keys = [0, 1, 2, 3].map((r) => {
      const world = copyWorld(up);
      for (const pod of editRegion(world, r).pods) pod.healthy = false;
      return view.key(world);
    });
    expect(new Set(keys).size).toBe(1);
    expect(keys[0]).not.toBe(view.key(up));
  });

  test("a world that cannot converge is found", () => {
    const world = copyWorld(runningWorld(scenario));
    if (world.chain) world.chain.current = { ...world.chain.current, learners: [{ id: "x", peerKey: "x" }] };
    expect(converge(world, view, new Set()).kind).toBe("stuck");
  });

  test.each(mutants)("mutant $name still fits the source", ({ edits, scenario: name }) => {
    const read = (file: string) => readFileSync(join(import.meta.dirname, "../../..", file), "utf8");
    expect(patch(edits, read)).toMatchObject({ kind: "patched" });
    expect(scenarios.map((each) => each.name)).toContain(name);
  });
});
