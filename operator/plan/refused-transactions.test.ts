/** While the chain refuses one request, others wait, except for urgent ones. */
import { expect, test } from "vitest";
import { converge } from "./model-checker/converge.ts";
import { planFor } from "./model-checker/operator.ts";
import { runningWorld, scenariosOf } from "./model-checker/scenarios.ts";
import { copyWorld, editRegion, now, type Scenario, type World } from "./model-checker/world.ts";
import { createWorldCache } from "./model-checker/world-cache.ts";

function scenarioOf(name: string): Scenario {
  const scenario = scenariosOf(4).find((each) => each.name === name);
  if (!scenario) throw new Error(`there is no scenario ${name}`);
  return scenario;
}

/** Every world from this one until nothing is left to do. */
function traceFrom(scenario: Scenario, from: World): readonly World[] {
  const outcome = converge(from, createWorldCache(scenario), new Set());
  if (outcome.kind !== "converged") throw new Error(`it ends ${outcome.kind}`);
  return outcome.worlds;
}

const asksChain = (scenario: Scenario, world: World) =>
  planFor(world, scenario).actions.some((action) => action.kind === "acquire-lock" && action.claim.transaction);

/** Whether the chain is asked although it has just refused a request for this identity; "" for none. */
function asksAfter(scenario: Scenario, world: World | undefined, identity: string): boolean {
  if (!world?.memory) throw new Error("the chain is never asked");
  const request = { id: "0 set-parameters", epoch: 0, identities: [identity], reason: "it is too low" };
  const refused = { ...request, at: now, generation: world.generation };
  return asksChain(scenario, { ...world, memory: { ...world.memory, refused } });
}

test("a lost seat gets its new validator", () => {
  const scenario = scenarioOf("repair");
  const lost = copyWorld(runningWorld(scenario));
  editRegion(lost, 0).volumes = [];
  const world = traceFrom(scenario, lost).find((each) => asksChain(scenario, each));
  expect(["", "s-r0-0-g2"].map((identity) => asksAfter(scenario, world, identity))).toEqual([true, false]);
});

test("a release that goes back gives up its seats", () => {
  const scenario = scenarioOf("blue-green");
  const stageOf = ({ memory }: World) => memory?.rollout?.stage;
  const promoted = traceFrom(scenario, { ...runningWorld(scenario), spec: 1 }).findLast(
    (each) => stageOf(each) === "Promoted",
  );
  if (!promoted) throw new Error("it is promoted");
  const back = traceFrom(scenario, { ...copyWorld(promoted), spec: 0 });
  const world = back.find((each) => stageOf(each) === "RollingBack" && asksChain(scenario, each));
  expect(["", "s-r0-0-g1"].map((identity) => asksAfter(scenario, world, identity))).toEqual([true, false]);
});
