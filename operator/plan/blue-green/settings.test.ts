/** A setting is no release: it begins no rollout, ends no rollback window, and deletes no volume. */
import { describe, expect, test } from "vitest";
import type { Desired, DesiredRollout, RolloutCommand } from "../desired-state.ts";
import { planFor } from "../model-checker/operator.ts";
import { createScenario, runningWorld, specOf } from "../model-checker/scenarios.ts";
import { copyWorld, editRegion, now, type Scenario, type World } from "../model-checker/world.ts";
import { observe } from "../model-checker/world-to-snapshot.ts";
import { plan } from "../plan.ts";
import { runRounds } from "../testing/model.ts";

const four = specOf([2, 2, 2, 2], 4);
const asking = (podRevision: string, more: Partial<DesiredRollout> = {}): Desired => ({
  ...four,
  podRevision,
  rollout: { ...four.rollout, strategy: "BlueGreen", ...more },
});
const ordering = (word: RolloutCommand["word"]) => ({ order: { word, revision: "b", at: "" } });

const podsOf = ({ regions }: World) => regions.flatMap(({ pods }) => pods);
const volumesOf = ({ regions }: World) => regions.flatMap(({ volumes }) => volumes.map(({ name }) => name));
const revisionsOf = (world: World) => [...new Set(podsOf(world).map(({ revision }) => revision))].sort();
const stageOf = ({ memory }: World) => memory?.rollout?.stage;

/** A swarm of release `a` that is given one spec after the other. */
function createSwarm(releases: Scenario["releases"] = {}) {
  const specs = [asking("a")];
  const scenario = createScenario("test", specs, { releases });
  let world = runningWorld(scenario);
  return {
    /** Runs until the condition holds, or long enough for all that can happen. Returns every world on the way. */
    run(spec: Desired, until: (world: World) => boolean = () => false): readonly World[] {
      world = { ...world, spec: specs.push(spec) - 1 };
      const worlds = [world];
      while (worlds.length < 120 && !until(world)) {
        world = runRounds(1, world, scenario);
        worlds.push(world);
      }
      return worlds;
    },
    edit(change: (world: World) => void): void {
      world = copyWorld(world);
      change(world);
    },
    now: () => world,
    observe: () => observe(world, scenario),
    status: () => planFor(world, scenario).status.rollout,
  };
}

test("a setting restarts one seat at a time on its own volume, although the strategy is BlueGreen", () => {
  const swarm = createSwarm();
  const volumes = volumesOf(swarm.now());
  for (const world of swarm.run(asking("a.s"))) {
    expect([stageOf(world), volumesOf(world)]).toEqual([undefined, volumes]);
    expect(podsOf(world).filter(({ deleting }) => !deleting).length).toBeGreaterThanOrEqual(3);
  }
  expect(revisionsOf(swarm.now())).toEqual(["a.s"]);
});

test.each(["Starting", "Shadowing", "Promoting", "Promoted"])(
  "a setting that changes in the stage %s reaches both fleets, and a rollback restores the former release",
  (stage) => {
    const swarm = createSwarm();
    swarm.run(asking("b"), (world) => stageOf(world) === stage);
    const volumes = volumesOf(swarm.now());
    for (const world of swarm.run(asking("b.s"))) expect(volumesOf(world)).toEqual(expect.arrayContaining(volumes));
    expect([stageOf(swarm.now()), revisionsOf(swarm.now())]).toEqual(["Promoted", ["a.s", "b.s"]]);
    swarm.run(asking("b.s", ordering("rollback")));
    expect(revisionsOf(swarm.now())).toEqual(["a.s"]);
    expect(swarm.status()).toMatchObject({ stage: "Idle", revision: "a", rejected: "b", waitingReason: undefined });
  },
);

describe("a setting with which no validator can run", () => {
  function halted() {
    const swarm = createSwarm({ "a.bad": "crashes", "b.bad": "crashes" });
    swarm.run(asking("b"));
    swarm.run(asking("b.bad"));
    return swarm;
  }

  test("stops at the first seat, reaches no blue, and is not blamed on the release", () => {
    const world = halted().now();
    expect(podsOf(world).filter(({ crashed }) => crashed)).toMatchObject([{ revision: "b.bad" }]);
    expect([stageOf(world), revisionsOf(world)]).toEqual(["Promoted", ["a", "b", "b.bad"]]);
  });

  test("does not reach a blue whose pod is made anew", () => {
    const swarm = halted();
    swarm.edit((world) => {
      const region = editRegion(world, 3);
      region.pods = region.pods.filter(({ revision }) => revision !== "a");
      region.processes = region.processes.filter(({ podUid }) => region.pods.some(({ uid }) => uid === podUid));
    });
    swarm.run(asking("b.bad"));
    expect(podsOf(swarm.now()).filter(({ revision }) => revision === "a")).toHaveLength(4);
  });

  test("that has reached every seat in a hibernation stops the chain only until it is taken back", () => {
    const swarm = createSwarm({ "a.bad": "crashes", "b.bad": "crashes" });
    swarm.run(asking("b"));
    swarm.run({ ...asking("b"), hibernate: true });
    swarm.run(asking("b.bad"));
    expect(podsOf(swarm.now()).filter(({ crashed }) => crashed).length).toBeGreaterThan(1);
    swarm.run(asking("b"));
    swarm.run(asking("b"));
    expect(podsOf(swarm.now()).filter(({ crashed }) => crashed)).toEqual([]);
    expect(swarm.status()).toMatchObject({ stage: "Promoted", revision: "b" });
  });

  test("can be taken back with the window still open", () => {
    const swarm = halted();
    swarm.run(asking("b"));
    expect([stageOf(swarm.now()), revisionsOf(swarm.now())]).toEqual(["Promoted", ["a", "b"]]);
  });
});

test("a setting that only the former release cannot run with does not reach every blue", () => {
  const swarm = createSwarm({ "a.new": "crashes" });
  swarm.run(asking("b"));
  swarm.run(asking("b.new"));
  // A modelled pod is ready for a moment before it crashes, so the next one has its turn.
  expect(podsOf(swarm.now()).filter(({ crashed }) => crashed)).toHaveLength(2);
  swarm.run(asking("b", ordering("rollback")));
  swarm.run(asking("b", ordering("rollback")));
  expect(revisionsOf(swarm.now())).toEqual(["a"]);
});

test("the blue of a seat that was removed holds up no other", () => {
  const swarm = createSwarm();
  const withSeats = (revision: string, replicas: number) => ({ ...asking(revision), replicas });
  swarm.run(withSeats("a", 5));
  swarm.run(withSeats("b", 5));
  swarm.run(withSeats("b", 4));
  swarm.run(withSeats("b.s", 4));
  expect(revisionsOf(swarm.now())).toEqual(["a.s", "b.s"]);
  expect(swarm.status()?.seats?.map(({ holder }) => holder)).toEqual(Array(4).fill("green"));
});

test("an image and a bad setting in one change do not condemn the release", () => {
  const swarm = createSwarm({ "a.bad": "crashes", "b.bad": "crashes" });
  swarm.run(asking("b.bad"));
  swarm.run(asking("b"));
  expect(swarm.status()).toMatchObject({ stage: "Promoted", revision: "b" });
});

test("only the value 0 shortens a rollback window that is open", () => {
  const swarm = createSwarm();
  swarm.run(asking("b", { rollbackWindow: 7_000 }));
  const lengthWith = (rollbackWindow: number) => {
    swarm.run(asking("b", { rollbackWindow }));
    const { since, until } = swarm.status()!;
    return until && until - since!;
  };
  expect([1_000, 9_000, 0].map(lengthWith)).toEqual([7_000, 9_000, undefined]);
});

test.each([
  ["the release's fault", four.resources, "RollingBack"],
  ["no reason to go back once the resources have changed", "less", "Promoted"],
])("a green that runs out of memory is %s", (_, resources, stage) => {
  const swarm = createSwarm();
  swarm.run(asking("b"));
  const seen = swarm.observe();
  const lastEnd = { exitCode: 137, reason: "OOMKilled" };
  const pods = seen.pods.map((pod) => (pod.revision === "b" ? { ...pod, lastEnd } : pod));
  expect(plan({ ...asking("b"), resources }, { ...seen, pods }, now).status.rollout?.stage).toBe(stage);
});

test("an operator without its records rolls the spec's release out like any new one", () => {
  const swarm = createSwarm();
  swarm.edit((world) => {
    world.memory = undefined;
  });
  swarm.run(asking("b"), (world) => stageOf(world) !== undefined);
  expect([stageOf(swarm.now()), revisionsOf(swarm.now())]).toEqual(["Starting", ["a"]]);
});

describe("a release that was rolled back", () => {
  function rolledBack(more: Partial<DesiredRollout> = {}) {
    const swarm = createSwarm();
    swarm.run(asking("b"));
    swarm.run(asking("b", { ...more, ...ordering("rollback") }));
    return swarm;
  }

  test("does not come back with a setting", () => {
    const swarm = rolledBack();
    swarm.run(asking("b.s", ordering("rollback")));
    expect(revisionsOf(swarm.now())).toEqual(["a.s"]);
  });

  test("does not come back because the strategy has changed in its window", () => {
    expect(revisionsOf(rolledBack({ strategy: "Rolling" }).now())).toEqual(["a"]);
  });

  test.each([
    ["BlueGreen", ["a", "b"]],
    ["Rolling", ["b"]],
  ] as const)("is tried again on request, by the strategy %s", (strategy, revisions) => {
    const swarm = rolledBack();
    swarm.run(asking("b", { strategy, ...ordering("retry") }));
    expect(revisionsOf(swarm.now())).toEqual(revisions);
  });

  test("is tried once for each request", () => {
    const swarm = createSwarm({ b: "differs" });
    swarm.run(asking("b"));
    const starts = swarm
      .run(asking("b", ordering("retry")))
      .filter((world, i, all) => i > 0 && stageOf(world) && !stageOf(all[i - 1]!));
    expect([starts.length, swarm.status()?.rejected]).toEqual([1, "b"]);
  });
});
