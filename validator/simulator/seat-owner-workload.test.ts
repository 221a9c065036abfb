import { expect, test } from "vitest";
import { createTrace } from "./run-log.ts";
import { drawScenario } from "./scenario-generator.ts";
import { createOwnerWorkload } from "./seat-owner-workload.ts";
import { createWorld } from "./world.ts";

test("evidence submitted by an owner convicts the faulty member, like evidence that members find", async () => {
  const drawn = drawScenario(7, { strategies: ["finalize-withholding"], members: 4 });
  const world = createWorld({ ...drawn, owned: true }, createTrace(), () => {});
  for (const node of world.swarm.nodes.keys()) await world.start(node);
  const work = createOwnerWorkload(world);
  const accusations = () => world.recorder.facts.filter(({ kind }) => kind === "accused");
  for (let i = 0; i < 100 && accusations().length === 0; i++) await work();
  const [faulty] = drawn.faulty.keys();
  expect(accusations()).toMatchObject([{ of: faulty, why: "evidence" }]);
});
