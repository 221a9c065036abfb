/** Computes a world's key and plan once each. A world must not change after that. */
import { hash } from "node:crypto";
import type { Plan } from "../plan.ts";
import { planFor } from "./operator.ts";
import { canonicalForm, rolesOf, type Scenario, type World } from "./world.ts";

export interface WorldCache {
  readonly scenario: Scenario;
  /** Key that is equal for worlds which differ only by exchanging equal regions. */
  key(world: World): string;
  plan(world: World): Plan;
}

export function createWorldCache(scenario: Scenario): WorldCache {
  const roles = rolesOf(scenario);
  const memoize = <T>(compute: (world: World) => T) => {
    const known = new WeakMap<World, T>();
    return (world: World): T => {
      const before = known.get(world);
      if (before !== undefined) return before;
      const value = compute(world);
      known.set(world, value);
      return value;
    };
  };
  return {
    scenario,
    key: memoize((world) => hash("sha1", canonicalForm(world, roles), "base64")),
    plan: memoize((world) => planFor(world, scenario)),
  };
}
