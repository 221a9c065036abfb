/** Computes a world's key and plan once each. A world must not change after that. */
import { hash } from "node:crypto";
import { memoizeWeakly } from "../../../lib/memoize.ts";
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
  return {
    scenario,
    key: memoizeWeakly((world) => hash("sha1", canonicalForm(world, roles), "base64")),
    plan: memoizeWeakly((world) => planFor(world, scenario)),
  };
}
