/**
 * Keeps the plans that delay payments most, and varies them. A climb begins with plans drawn at random and ends when
 * varying gains no more; the next one begins afresh.
 */
import { createRandom } from "../../../lib/random.ts";
import { createDice } from "../dice.ts";
import type { LayoutName } from "./layouts.ts";
import { drawPlan, type Plan, varyPlan } from "./plan.ts";
import type { Trial } from "./trial.ts";
import { type Outcome, severityOf } from "./waits.ts";

export interface Finding extends Trial {
  readonly outcome: Outcome;
}

/**
 * What the search tries to increase. Time alone favours faulty leaders that are merely slow. An attack on correct
 * leaders gains little time at first, but shows in the views that they lose and in the blocks that pass a payment by.
 */
export const aims = {
  "closest to its bound": severityOf,
  "longest wait": ({ longest }) => longest.ms,
  "most lost views": ({ lostViews }) => lostViews,
  "most blocks that passed one payment by": ({ overtakingBlocks }) => overtakingBlocks,
} as const satisfies Record<string, (outcome: Outcome) => number>;

export type Aim = keyof typeof aims;
const aimNames = Object.keys(aims) as readonly Aim[];

export interface Search {
  next(): Trial;
  record(finding: Finding): void;
  /** The worst finding so far for each aim; empty before the first. */
  readonly worst: ReadonlyMap<Aim, Finding>;
  readonly trials: number;
}

/** Plans that a climb keeps for each aim. */
const keptPlans = 4;
/** Trials that begin a climb with plans drawn at random. */
const drawnPlans = 30;
/** Trials without a worse outcome after which a climb ends. One kind of attack would otherwise crowd out all others. */
const maxTrialsWithoutGain = 150;

export function createSearch(layout: LayoutName, seed: number): Search {
  const dice = createDice(createRandom(seed));
  const kept = new Map<Aim, readonly Finding[]>();
  const worst = new Map<Aim, Finding>();
  let [trials, climbFrom, improvedAt] = [0, 0, 0];

  function nextPlan(): Plan {
    if (trials - climbFrom < drawnPlans || dice.chance(0.1)) return drawPlan(dice);
    let { plan } = dice.pick(kept.get(dice.pick(aimNames))!);
    // An attack may need several changes before the first has any effect.
    do plan = varyPlan(plan, dice);
    while (dice.chance(0.5));
    return plan;
  }

  function rank(aim: Aim, finding: Finding): void {
    const score = (each: Finding | undefined) => (each ? aims[aim](each.outcome) : -1);
    const others = kept.get(aim) ?? [];
    if (score(finding) > score(worst.get(aim))) worst.set(aim, finding);
    if (score(finding) > score(others[0])) improvedAt = trials;
    // The newer of two equal plans goes first, so that the search drifts across a plateau.
    kept.set(aim, [finding, ...others].sort((a, b) => score(b) - score(a)).slice(0, keptPlans));
  }

  return {
    next: () => ({ layout, plan: nextPlan() }),
    record(finding) {
      trials += 1;
      for (const aim of aimNames) rank(aim, finding);
      if (trials - improvedAt < maxTrialsWithoutGain) return;
      kept.clear();
      climbFrom = trials;
    },
    worst,
    get trials() {
      return trials;
    },
  };
}
