/** Returns the delay after consecutive failures: it doubles from `initialMs` up to `maxMs`. Zero counts as one. */
export function backoffDelayMs({ initialMs, maxMs }: { initialMs: number; maxMs: number }, failures: number): number {
  // The exponent is bounded, so that years of failures do not overflow into Infinity.
  return Math.min(maxMs, initialMs * 2 ** Math.min(30, Math.max(0, failures - 1)));
}
