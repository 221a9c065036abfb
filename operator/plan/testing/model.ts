/** Helpers for tests that run the planner against the model checker's world. */
import type { Desired } from "../desired-state.ts";
import { converge } from "../model-checker/convergence-check.ts";
import { progressEvents } from "../model-checker/events.ts";
import { performPrefix, planFor } from "../model-checker/operator.ts";
import { createScenario, runningWorld } from "../model-checker/scenarios.ts";
import { copyWorld, editRegion, type ModelPod, type Scenario, type World } from "../model-checker/world.ts";
import { createWorldCache } from "../model-checker/world-cache.ts";
import type { ConditionType } from "../observed-state-types.ts";
import type { Plan } from "../plan.ts";

export const scenarioOf = (...specs: readonly Desired[]): Scenario => createScenario("test", specs);

/** A swarm that runs with the scenario's first spec, and has just been given the second. */
export const afterSpecChange = (scenario: Scenario): World => ({ ...copyWorld(runningWorld(scenario)), spec: 1 });

/** Every world from this one, under the spec at this index, until nothing is left to do. Throws unless it converges. */
export function traceFrom(world: World, scenario: Scenario, spec = world.spec): readonly World[] {
  const outcome = converge({ ...copyWorld(world), spec }, createWorldCache(scenario), new Set());
  if (outcome.kind === "converged") return outcome.worlds;
  throw new Error(`it ends ${outcome.kind}${"reason" in outcome ? `: ${outcome.reason}` : ""}`);
}

/** Every world from the change to the second spec until nothing is left to do. */
export const traceOf = (scenario: Scenario): readonly World[] => traceFrom(afterSpecChange(scenario), scenario);

/** The world after this many rounds, each of one reconcile and one step of the cluster. */
export function runRounds(rounds: number, from: World, scenario: Scenario): World {
  let world = from;
  for (let round = 0; round < rounds; round += 1) {
    const planned = planFor(world, scenario);
    world = performPrefix(world, planned, planned.actions.length, scenario, true).next;
    world = progressEvents(world, scenario)[0]?.next ?? world;
  }
  return world;
}

/** A copy of the world in which an identity of the first region has no process, and its pod has this change. */
export function withoutProcess(before: World, identity: string, change: Partial<ModelPod>): World {
  const world = copyWorld(before);
  const region = editRegion(world, 0);
  region.processes = region.processes.filter((each) => each.identity !== identity);
  for (const pod of region.pods) if (pod.name === identity) Object.assign(pod, change);
  return world;
}

export const conditionIn = ({ status }: Plan, type: ConditionType) =>
  status.conditions.find((each) => each.type === type);
