import { expect, test } from "vitest";
import { evidenceAgainst } from "../driver/testing/governance-transactions.ts";
import { only } from "./features/all.ts";
import { createTrace } from "./run-log.ts";
import { drawScenario } from "./scenario-generator.ts";
import { createWorld } from "./world.ts";

async function startedWorld() {
  const world = createWorld(
    drawScenario(7, { ...only("zones"), strategies: ["stale-volume"], members: 4 }),
    createTrace(),
  );
  for (const node of world.swarm.nodes.keys()) await world.start(node);
  return world;
}

test("members that pass on or commit evidence have proof, also when a faulty member found it", async () => {
  const world = await startedWorld();
  const { scenario, swarm, recorder } = world;
  const [faulty = -1] = scenario.faulty.keys();
  const [witness] = world.correct;
  const events = () =>
    recorder.facts.flatMap((fact) => {
      if (fact.kind === "accused" && fact.node === witness) return [`${fact.why} against ${fact.of}`];
      return fact.kind === "final" && fact.node === witness ? ["commits"] : [];
    });

  await swarm.driver(faulty).services.submitGovernance(evidenceAgainst(swarm, faulty, 0).bytes);
  await world.until(() => events().includes("commits"), 5_000);
  expect(events()).toEqual([`evidence against ${faulty}`, "commits", `evidence against ${faulty}`]);
});

test("every settled block is recorded, also one in which no message has an outcome", async () => {
  const world = await startedWorld();
  const [witness] = world.correct;
  const heights = () =>
    world.recorder.facts.flatMap((fact) => (fact.kind === "settled" && fact.node === witness ? [fact.height] : []));

  await world.until(() => heights().length >= 2, 10_000);
  expect(heights().slice(0, 2)).toEqual([1, 2]);
});

test("a member's settled blocks are still recorded after it restarted itself for a later epoch", async () => {
  const drawn = drawScenario(7, { ...only("zones"), strategies: ["stale-volume"], members: 4 });
  const parameters = { epochBlocks: 12, checkpointInterval: 5, idleInterval: 50 };
  const scenario = { ...drawn, parameters, newcomer: 0, segmentBytes: 1 << 12 };
  const world = createWorld(scenario, createTrace());
  const { swarm, recorder, newcomer = -1 } = world;
  for (const node of scenario.powers.keys()) await world.start(node);
  const isOld = () => swarm.nodes.every(({ store }) => !store || store.lowestHeight > 15);
  expect(await world.until(isOld, 60_000)).toBe(true);

  world.cancelPendingCrashes();
  await world.start(newcomer);
  const first = swarm.nodes[newcomer]?.driver;
  const hasSettled = () => recorder.facts.some((fact) => fact.kind === "settled" && fact.node === newcomer);
  expect(await world.until(hasSettled, 3_000)).toBe(true);
  expect(swarm.driver(newcomer) === first).toBe(false);
});
