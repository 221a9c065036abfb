/** Keeps the plans that delay payments most, and breeds the next ones from them. */
import { createRandom } from "../../../lib/random.ts";
import { createDice } from "../dice.ts";
import type { LayoutName } from "./layouts.ts";
import { drawPlan, type Plan, varyPlan } from "./plan.ts";
import { type Outcome, severityOf, type Trial } from "./trial.ts";

export interface Finding extends Trial {
  readonly outcome: Outcome;
}

export interface Search {
  next(): Trial;
  record(finding: Finding): void;
  /** The most severe finding so far; undefined before the first. */
  readonly worst: Finding | undefined;
  /** Longest wait for finality in any trial, ms. */
  readonly longestMs: number;
  readonly trials: number;
}

const keptPlans = 6;
/** Trials that begin a climb with plans drawn at random. */
const drawnPlans = 24;
/** Trials without a worse outcome after which a climb ends. One kind of attack would otherwise crowd out all others. */
const patience = 120;

const bySeverity = (a: Finding, b: Finding) => severityOf(b.outcome) - severityOf(a.outcome);

export function createSearch(layout: LayoutName, seed: number): Search {
  const dice = createDice(createRandom(seed));
  let kept: readonly Finding[] = [];
  let worst: Finding | undefined;
  let [trials, climbFrom, improvedAt, longestMs] = [0, 0, 0, 0];

  function nextPlan(): Plan {
    if (trials - climbFrom < drawnPlans || dice.chance(0.1)) return drawPlan(dice);
    let { plan } = dice.pick(kept);
    // An attack may need several changes before the first has any effect.
    do plan = varyPlan(plan, dice);
    while (dice.chance(0.5));
    return plan;
  }

  return {
    next: () => ({ layout, plan: nextPlan() }),
    record(finding) {
      trials += 1;
      longestMs = Math.max(longestMs, finding.outcome.longestMs);
      if (!worst || bySeverity(finding, worst) < 0) worst = finding;
      if (!kept[0] || bySeverity(finding, kept[0]) < 0) improvedAt = trials;
      // The newer of two equal plans goes first, so that the search drifts across a plateau.
      kept = [finding, ...kept].sort(bySeverity).slice(0, keptPlans);
      if (trials - improvedAt >= patience) [kept, climbFrom] = [[], trials];
    },
    get worst() {
      return worst;
    },
    get longestMs() {
      return longestMs;
    },
    get trials() {
      return trials;
    },
  };
}
