/**
 * The parts of `npm run explore`: all scenarios with four seats, the same with more, bootstrap, and walks beyond the
 * bounds.
 */
import type { Part } from "./explore-one-scenario.ts";
import { scenariosOf } from "./scenarios.ts";

const part = (scenario: string, seats: number, faults: number, changes: number, more: Partial<Part> = {}): Part => ({
  scenario,
  seats,
  faults,
  changes,
  start: "running",
  maxStates: 50_000,
  walks: 100,
  length: 120,
  seed: 1,
  safety: false,
  ...more,
});

/** Returns the part with a share of its states and walks. */
export const shrink = (whole: Part, percent: number): Part => ({
  ...whole,
  maxStates: Math.ceil((whole.maxStates * percent) / 100),
  walks: Math.ceil((whole.walks * percent) / 100),
});

const names = scenariosOf(4).map(({ name }) => name);

/** The longest parts come first, so that the cores finish together. */
export const defaultSuite: readonly Part[] = [
  ...names.map((name) => part(name, 4, 1, 1)),
  part("repair", 4, 2, 0),
  part("repair", 4, 1, 0, { start: "empty" }),
  ...[5, 6, 7].flatMap((seats) =>
    names.map((name) => part(name, seats, 1, 1, { maxStates: 5_000, walks: 50, seed: 1_000 * seats })),
  ),
];
