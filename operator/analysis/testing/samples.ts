/** Seeded random samples for tests of error rates. */
import type { Histogram } from "../measurement-window-types.ts";

export type Random = () => number;

/** Standard normal (Box and Muller 1958). */
export const sampleNormal = (random: Random): number =>
  Math.sqrt(-2 * Math.log(1 - random())) * Math.cos(2 * Math.PI * random());

/** Number of successes in `count` trials. */
export function sampleBinomial(random: Random, count: number, probability: number): number {
  let sum = 0;
  for (let i = 0; i < count; i += 1) if (random() < probability) sum += 1;
  return sum;
}

/** Bucket bounds of a validator's latencies, seconds. */
export const bounds: readonly number[] = [
  0.0005, 0.001, 0.002, 0.004, 0.006, 0.008, 0.012, 0.016, 0.024, 0.032, 0.05, 0.075, 0.1, 0.15, 0.25, 0.5, 1, 2.5, 5,
  10,
];

/** Log-normal values with this median in seconds, as a histogram. */
export function sampleLatencies(random: Random, count: number, median: number, deviation = 0.4): Histogram {
  const counts = Array.from({ length: bounds.length + 1 }, () => 0);
  for (let i = 0; i < count; i += 1) {
    const value = median * Math.exp(deviation * sampleNormal(random));
    const at = bounds.findIndex((bound) => value <= bound);
    const bucket = at < 0 ? bounds.length : at;
    counts[bucket] = (counts[bucket] ?? 0) + 1;
  }
  return { bounds, counts };
}
