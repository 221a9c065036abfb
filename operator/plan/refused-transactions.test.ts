/** While the chain refuses one request, others wait, except for urgent ones. */
import { expect, test } from "vitest";
import { planFor } from "./model-checker/operator.ts";
import { findScenario, runningWorld } from "./model-checker/scenarios.ts";
import { copyWorld, editRegion, now, type Scenario, type World } from "./model-checker/world.ts";
import { traceFrom, traceOf } from "./testing/model.ts";

const asksChain = (scenario: Scenario, world: World) =>
  planFor(world, scenario).actions.some((action) => action.kind === "acquire-lock" && action.claim.transaction);

/** Whether the chain is asked although it refused a request for this identity `agoMs` ago; "" for none. */
function asksAfter(scenario: Scenario, world: World | undefined, identity: string, agoMs = 0): boolean {
  if (!world?.memory) throw new Error("the chain is never asked");
  const request = { id: "0 set-parameters", epoch: 0, identities: [identity], reason: "it is too low" };
  const refused = { ...request, at: now - agoMs, generation: world.generation };
  return asksChain(scenario, { ...world, memory: { ...world.memory, refused } });
}

test("a lost seat gets its new validator", () => {
  const scenario = findScenario("repair");
  const lost = copyWorld(runningWorld(scenario));
  editRegion(lost, 0).volumes = [];
  const world = traceFrom(lost, scenario).find((each) => asksChain(scenario, each));
  expect(["", "s-r0-0-g2"].map((identity) => asksAfter(scenario, world, identity))).toEqual([true, false]);
  expect(asksAfter(scenario, world, "s-r0-0-g2", 30_000), "half a minute later").toBe(true);
});

test("a release that goes back gives up its seats", () => {
  const scenario = findScenario("blue-green");
  const stageOf = ({ memory }: World) => memory?.rollout?.stage;
  const promoted = traceOf(scenario).findLast((each) => stageOf(each) === "Promoted");
  if (!promoted) throw new Error("it is promoted");
  const back = traceFrom(promoted, scenario, 0);
  const world = back.find((each) => stageOf(each) === "RollingBack" && asksChain(scenario, each));
  expect(["", "s-r0-0-g1"].map((identity) => asksAfter(scenario, world, identity))).toEqual([true, false]);
  expect(asksAfter(scenario, world, "s-r0-0-g1", 30_000), "half a minute later").toBe(true);
});
