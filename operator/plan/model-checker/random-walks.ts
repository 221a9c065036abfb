/**
 * Random walks beyond the bounds of the search: faults keep coming while others pass, specs keep changing, and caches
 * lag further.
 */
import { createRandom } from "../../../lib/random.ts";
import type { Plan } from "../plan.ts";
import { converge } from "./convergence-check.ts";
import { possibleEvents } from "./events.ts";
import { ruleBrokenBy, ruleOf, type Violation } from "./explore.ts";
import { performPrefix } from "./operator.ts";
import type { World } from "./world.ts";
import type { WorldCache } from "./world-cache.ts";

export interface WalkResult {
  readonly steps: number;
  readonly finding: Violation | undefined;
}

/** Number of faults that persist in a world. */
function countActiveFaults({ regions, silent }: World): number {
  return regions.reduce(
    (sum, { nodes, pods, mute }) =>
      sum +
      nodes.filter(({ state, cordoned, drained }) => state !== "up" || cordoned || drained).length +
      pods.filter(({ healthy }) => !healthy).length +
      mute.length,
    silent.length,
  );
}

export function runRandomWalk(view: WorldCache, start: World, seed: number, length: number): WalkResult {
  const chance = createRandom(seed);
  const pick = <T>(list: readonly T[]): T | undefined => list[Math.floor(chance() * list.length)];
  const { scenario } = view;
  const path: string[] = [];
  let world = start;
  /**
   * Plans made for earlier worlds, since the operator last acted. `surprised` is set once a fault or change has
   * happened since.
   */
  let plans: { readonly plan: Plan; surprised: boolean }[] = [];

  for (let step = 0; step < length && !world.gone; step += 1) {
    const calm = countActiveFaults(world) < 2;
    const faults = chance() < 0.15 && calm ? 1 : 0;
    const changes = chance() < 0.03 && scenario.specs.length > 1 ? 1 : 0;
    const tame = { ...world, faults: 0, changes: 0 };
    const possible = possibleEvents(tame, { ...scenario, deletes: false }, { faults, changes });
    const wanted =
      faults + changes > 0 ? possible.filter(({ kind }) => kind === "fault" || kind === "change") : possible;
    const event = pick(wanted.length > 0 ? wanted : possible);
    const operates = chance() < 0.5 || !event;
    let breach: string | undefined;
    if (operates) {
      const late = chance() < 0.2 ? pick(plans) : undefined;
      const plan = late?.plan ?? view.plan(world);
      const count = chance() < 0.2 ? Math.floor(chance() * (plan.actions.length + 1)) : plan.actions.length;
      const act = performPrefix(world, plan, count, scenario, late?.surprised === true);
      path.push(late ? `late ${act.label}` : act.label);
      breach = act.breach;
      world = act.next;
      // An operator always sees its own writes, so older plans end here.
      plans = [];
    } else {
      plans.push({ plan: view.plan(world), surprised: false });
      if (event.kind === "fault" || event.kind === "change") for (const each of plans) each.surprised = true;
      path.push(event.label);
      breach = event.breach;
      world = { ...event.next, faults: 0, changes: 0 };
    }
    if (breach) return { steps: step, finding: { rule: ruleOf(breach), detail: breach, path } };
  }
  const outcome = converge(world, view, new Set());
  if ("reason" in outcome) {
    const rule = ruleBrokenBy(outcome);
    return { steps: length, finding: { rule, detail: outcome.reason, path: [...path, ...outcome.path] } };
  }
  return { steps: length, finding: undefined };
}
