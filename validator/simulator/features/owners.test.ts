import { expect, test } from "vitest";
import { createTrace } from "../run-log.ts";
import { drawScenario } from "../scenario-generator.ts";
import { createWorld } from "../world.ts";
import { only } from "./all.ts";
import { owners } from "./owners.ts";

test("evidence submitted by an owner convicts the faulty member, like evidence that members find", async () => {
  const drawn = drawScenario(7, { ...only("owners"), strategies: ["finalize-withholding"], members: 4 });
  const world = createWorld(drawn, createTrace());
  for (const node of world.swarm.nodes.keys()) await world.start(node);
  const { round } = owners.create(world.dice);
  const accusations = () => world.recorder.facts.filter(({ kind }) => kind === "accused");
  for (let i = 0; i < 100 && accusations().length === 0; i++) await round?.(world, i);
  const [faulty] = drawn.faulty.keys();
  expect(accusations()).toMatchObject([{ of: faulty, why: "evidence" }]);
});
