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

/**
 * Returns the delay after a number of failures in a row: it doubles from `initialMs` up to `maxMs`. Zero failures (the
 * process had been healthy) count as one.
 */
export function backoffDelayMs({ initialMs, maxMs }: Backoff, failures: number): number {
  // The exponent is bounded, so that years of failures do not overflow into Infinity.
  return Math.min(maxMs, initialMs * 2 ** Math.min(30, Math.max(0, failures - 1)));
}
