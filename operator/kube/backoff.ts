/** Exponential backoff for requests to an API server. */
import { backoffDelayMs } from "../../lib/async/backoff.ts";

/** Limits of the waits, in ms. */
export interface Backoff {
  /** Upper bound of the first wait. */
  readonly initialMs: number;
  /** Upper bound of every wait, apart from what the server asks for. */
  readonly maxMs: number;
  /** Lower bound of every wait. Full jitter can draw a wait near zero, which would make a busy loop. */
  readonly floorMs: number;
}

/** Limits one watch of an unreachable server to about two requests a minute. */
export const defaultBackoff: Backoff = { initialMs: 500, maxMs: 60_000, floorMs: 50 };

/**
 * Returns the wait in ms after the given number of consecutive failures (1 for the first). It is uniform between the
 * floor and a bound that doubles each time (full jitter), so that watches that failed together do not all come back
 * together. `retryAfterMs`, the wait that the server asked for, is added on top.
 */
export function backoffDelay(backoff: Backoff, failures: number, random: () => number, retryAfterMs = 0): number {
  return retryAfterMs + Math.max(backoff.floorMs, random() * backoffDelayMs(backoff, failures));
}
