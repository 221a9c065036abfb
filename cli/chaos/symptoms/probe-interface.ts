import type { Reading } from "./evaluation.ts";

/** Observes one measure, or log events. It never rejects: what it cannot read is a `problem` of its readings. */
export interface Probe {
  /** Looks at the swarm. Called once before the first period, and then every second, one call at a time. */
  readonly poll: () => Promise<void>;
  /** Returns the readings of the period by name, and begins the next. */
  readonly endPeriod: () => readonly (readonly [name: string, reading: Reading])[];
}
