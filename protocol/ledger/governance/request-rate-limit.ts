/**
 * Limits how often one key's requests execute: a token bucket in block time, kept as one number, the earliest time of
 * the next request.
 */

const rates = {
  owner: { intervalMs: 10_000, burst: 1 },
  // A rollout rotates all seats one after the other.
  operator: { intervalMs: 10_000, burst: 8 },
  soleOperator: { intervalMs: 2_000, burst: 8 },
  institution: { intervalMs: 10_000, burst: 16 },
  // Each start of a netting writer voids its group's cycle in progress.
  writer: { intervalMs: 300_000, burst: 16 },
  agent: { intervalMs: 1_000, burst: 8 },
  proofCheck: { intervalMs: 250, burst: 4 },
} as const;

/** Returns the earliest block time of the request after one that executed at `time`, ms. `notBefore`: that one's. */
export function nextRequestTime(authority: keyof typeof rates, time: number, notBefore = 0): number {
  const { intervalMs, burst } = rates[authority];
  return Math.max(notBefore, time - (burst - 1) * intervalMs) + intervalMs;
}
