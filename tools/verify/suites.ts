/** The suites, in the order in which they run, and the gate. */

/** A program with its arguments, run in the repository's root. */
export type Command = readonly [program: string, ...args: string[]];

export interface Suite {
  readonly name: string;
  readonly about: string;
  /** Time budget on the idle reference machine (lib/testing/cpu-speed.ts), without `--long` and first installations. */
  readonly minutes: number;
  /** Runs before the tests, unless only some of them are selected. */
  readonly checks?: Command;
  /** Ends with a count of its tests. */
  readonly tests: Command;
}

const unit: Suite = {
  name: "unit",
  about: "types, lint, generated files and unit tests",
  minutes: 4,
  checks: ["npm", "run", "check"],
  tests: ["npm", "test", "--"],
};

const integration: Suite = {
  name: "integration",
  about: "every *.slow.test.ts: real processes, fuzzing, npm start",
  minutes: 10,
  tests: ["vitest", "run", "--project=integration"],
};

const endToEnd = (name: string, minutes: number, about: string): Suite => ({
  name,
  about,
  minutes,
  tests: ["vitest", "run", "--config=vitest.e2e.config.ts", `--project=${name}`],
});

export const suites: readonly Suite[] = [
  unit,
  integration,
  endToEnd("models", 10, "simulator, planner's model checker, mutants, TLA+ and Coq"),
  endToEnd("payments", 14, "schemes, resends, webhooks, schemas, other banks' clients"),
  endToEnd("clients", 8, "generated clients, the sample banks, a bank's proxy"),
  endToEnd("faults", 18, "crashes, lost volumes, chaos, rollouts, attacks"),
  endToEnd("sites", 10, "several banks, each with its own cluster"),
  endToEnd("retention", 12, "an old chain, the audit trail, object stores"),
  endToEnd("extensions", 15, "exports, netting, post-quantum, hardware keys, large swarms"),
  endToEnd("kubernetes", 24, "a real control plane and nodes, the chart, monitoring"),
  endToEnd("docs", 3, "documented commands, the console, the hosted workflows"),
];

/** What every change must pass. It needs nothing but npm. */
export const gate: readonly Suite[] = [
  unit,
  integration,
  { name: "seeds", about: "20 simulated worlds", minutes: 1, tests: ["npm", "run", "simulate", "--", "--seeds", "20"] },
];
