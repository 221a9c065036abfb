import { expect, test } from "vitest";
import { findScenario, runningWorld, specOf } from "./model-checker/scenarios.ts";
import { copyWorld, editRegion, now, type Scenario, type World } from "./model-checker/world.ts";
import { observe } from "./model-checker/world-to-snapshot.ts";
import { plan } from "./plan.ts";
import { scenarioOf, traceFrom, traceOf } from "./testing/model.ts";

/** Finds the last plan with an action of this reason. Returns a function that repeats it while some seats lack a seal. */
function replan(reason: string, scenario: Scenario, worlds = traceOf(scenario)) {
  function planAt(world: World, lacking?: RegExp) {
    const snapshot = observe(world, scenario);
    const reports = snapshot.reports.map((each) => ({ ...each, awaitsSeal: lacking?.test(each.identity) ?? false }));
    const planned = plan(scenario.specs[world.spec]!, { ...snapshot, reports }, now);
    const acts = planned.actions.some((each) => each.reason === reason && /acquire-lock|delete-pod/.test(each.kind));
    return acts ? "acts" : planned.decisions.find((each) => each.kind === "wait")?.reason;
  }
  const world = worlds.findLast((each) => planAt(each) === "acts");
  if (!world) throw new Error(`no action has the reason ${reason}`);
  return (lacking: RegExp) => planAt(world, lacking);
}

const blueGreen = findScenario("blue-green");
const shrinking = scenarioOf(specOf([2, 2, 2, 2], 5), specOf([2, 2, 2, 2], 4));

test.each([
  ["GreenProven", blueGreen],
  ["SeatsChanged", shrinking],
  ["IdentityRetired", shrinking],
])("%s waits for the seal and says so, whatever a single member reports", (reason, scenario) => {
  const whileLacking = replan(reason, scenario);
  expect(whileLacking(/r[012]/)).toBe("AwaitingSignatures");
  expect(whileLacking(/r3/)).toBe("acts");
});

test("a lost seat is replaced without a seal", () => {
  const scenario = scenarioOf(specOf([2, 2, 2, 2], 4));
  const world = copyWorld(runningWorld(scenario));
  Object.assign(editRegion(world, 0), { volumes: [], pods: [], processes: [] });
  expect(replan("SuccessorCaughtUp", scenario, traceFrom(world, scenario))(/./)).toBe("acts");
});

test("a rollout goes back without a seal, because its release may be what keeps members from sealing", () => {
  const promoting = traceOf(blueGreen).findLast(({ memory }) => memory?.rollout?.stage === "Promoting")!;
  const worlds = traceFrom(promoting, blueGreen, 0);
  const [failure] = worlds.flatMap(({ memory }) => memory?.rollout?.failure ?? []);
  expect(replan(failure!.reason, blueGreen, worlds)(/./)).toBe("acts");
});
