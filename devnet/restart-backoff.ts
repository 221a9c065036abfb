/** Delays before a process that ended by itself is started again. */

/** Milliseconds. */
export interface Backoff {
  /** Delay after the first failure. */
  readonly initialMs: number;
  readonly maxMs: number;
  /** A process that ran this long was healthy, so the next delay is the initial one. */
  readonly healthyMs: number;
}

export const defaultBackoff: Backoff = { initialMs: 250, maxMs: 30_000, healthyMs: 10_000 };
