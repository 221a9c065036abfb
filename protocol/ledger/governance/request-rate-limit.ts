/**
 * Limits how often one key's requests execute: a token bucket in block time, kept as one number, the earliest time of
 * the next request.
 */

interface Rate {
  readonly intervalMs: number;
  readonly burst: number;
}

export const requestRates = {
  owner: { intervalMs: 10_000, burst: 1 },
  // A rollout rotates all seats one after the other.
  operator: { intervalMs: 10_000, burst: 8 },
  soleOperator: { intervalMs: 2_000, burst: 8 },
  institution: { intervalMs: 10_000, burst: 16 },
} as const;

/** Returns the earliest block time of the request after one that executed at `time`, ms. `notBefore`: that one's. */
export function nextRequestTime({ intervalMs, burst }: Rate, time: number, notBefore = 0): number {
  return Math.max(notBefore, time - (burst - 1) * intervalMs) + intervalMs;
}
