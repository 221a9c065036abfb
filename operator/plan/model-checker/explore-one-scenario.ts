/**
 * Runs one part of an exploration: a scenario within its bounds, up to the state limit, then random walks beyond them.
 */
import type { UncoveredRanges } from "./coverage.ts";
import type { Bounds } from "./events.ts";
import { explore, type Result, type Violation } from "./explore.ts";
import { runRandomWalk } from "./random-walks.ts";
import { findScenario, runningWorld } from "./scenarios.ts";
import { emptyWorld } from "./world.ts";
import { createWorldCache } from "./world-cache.ts";

export interface Part extends Bounds {
  readonly scenario: string;
  /** 4 to 7. */
  readonly seats: number;
  /** `empty` begins with no objects, so that it includes bootstrap. */
  readonly start: "running" | "empty";
  readonly maxStates: number;
  /** Number of random walks. */
  readonly walks: number;
  /** Steps per walk. */
  readonly length: number;
  /** Seed of the first walk. */
  readonly seed: number;
  /** Checks safety rules only, without convergence and walks. */
  readonly safety: boolean;
}

/** Result of a part; child processes print it as one line of JSON. */
export interface PartResult extends Omit<Result, "reasons"> {
  readonly kind: "held" | "violated";
  readonly finding: (Violation & { readonly where: string }) | undefined;
  /** Ranges of the planner that never ran. */
  readonly cold: UncoveredRanges;
}

/** Explores the part. `tick` receives the numbers of states done and open, every thousand states. */
export function runPart(part: Part, tick: (states: number, open: number) => void): Omit<PartResult, "cold"> {
  const scenario = findScenario(part.scenario, part.seats);
  const start = part.start === "empty" ? emptyWorld(scenario) : runningWorld(scenario);
  const { faults, changes, maxStates, safety } = part;
  const result = explore(scenario, start, { faults, changes, maxStates, safetyOnly: safety, progress: tick });
  const { states, transitions, lost, complete } = result;
  const end = (finding: Violation | undefined, where: string) => ({
    kind: finding ? ("violated" as const) : ("held" as const),
    states,
    transitions,
    lost,
    complete,
    finding: finding && { ...finding, where },
  });
  if (result.finding) return end(result.finding, scenario.name);
  const view = createWorldCache(scenario);
  for (let n = 0; n < part.walks && !safety; n += 1) {
    const { finding } = runRandomWalk(view, start, part.seed + n, part.length);
    if (finding) return end(finding, `${scenario.name}, walk ${part.seed + n}`);
  }
  return end(undefined, scenario.name);
}
