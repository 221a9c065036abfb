/** Percentiles of samples, and the spread of a figure over its runs. */

/** The values of a figure over its runs. */
export interface Spread {
  readonly min: number;
  readonly median: number;
  readonly max: number;
  /** Values in the order of the runs. */
  readonly runs: readonly number[];
}

/** Percentiles of `count` samples, in their unit. */
export interface Percentiles {
  readonly count: number;
  readonly p50: number;
  readonly p90: number;
  readonly p99: number;
  readonly max: number;
}

/** The sample of rank ⌈q·n⌉ (nearest rank), so always a measured value; NaN without samples. */
export function quantile(sorted: ArrayLike<number>, q: number): number {
  const rank = Math.min(sorted.length, Math.max(1, Math.ceil(q * sorted.length)));
  return sorted[rank - 1] ?? Number.NaN;
}

/** Exact percentiles: the samples are sorted, so the tail has no bucket error. */
export function percentiles(samples: readonly number[]): Percentiles {
  const sorted = new Float64Array(samples).sort();
  return {
    count: sorted.length,
    p50: quantile(sorted, 0.5),
    p90: quantile(sorted, 0.9),
    p99: quantile(sorted, 0.99),
    max: sorted.at(-1) ?? Number.NaN,
  };
}

/** Least-squares slope of y over x; 0 for fewer than two points. */
export function slope(points: readonly (readonly [x: number, y: number])[]): number {
  const mean = (of: (point: readonly [number, number]) => number) =>
    points.reduce((sum, point) => sum + of(point), 0) / points.length;
  const [x, y] = [mean(([at]) => at), mean(([, value]) => value)];
  const spreadOfX = points.reduce((sum, [at]) => sum + (at - x) ** 2, 0);
  return spreadOfX === 0 ? 0 : points.reduce((sum, [at, value]) => sum + (at - x) * (value - y), 0) / spreadOfX;
}

/** Minimum, median and maximum of the runs; for an even number the median is the mean of the middle two. */
export function spread(runs: readonly number[]): Spread {
  const sorted = [...runs].sort((a, b) => a - b);
  const half = sorted.length >> 1;
  const upper = sorted[half] ?? Number.NaN;
  const median = sorted.length % 2 === 1 ? upper : ((sorted[half - 1] ?? Number.NaN) + upper) / 2;
  return { min: sorted[0] ?? Number.NaN, median, max: sorted.at(-1) ?? Number.NaN, runs };
}

/** Probability that the true median lies outside `medianBounds`. */
const significanceLevel = 0.01;

/**
 * Two values of the runs between which the true median lies, whatever the distribution: the outermost two for fewer
 * than twelve runs, inner ones for more. Undefined for fewer than eight, which are not enough.
 */
export function medianBounds({ runs }: Spread): readonly [low: number, high: number] | undefined {
  const sorted = [...runs].sort((a, b) => a - b);
  const count = sorted.length;
  // Probability that at most `at` runs lie on one side of the median, for both sides together: binomial.
  let chance = 2 * 0.5 ** count;
  let missed = chance;
  let at = 0;
  for (; missed <= significanceLevel; at++) {
    chance *= (count - at) / (at + 1);
    missed += chance;
  }
  const [low, high] = [sorted[at - 1], sorted[count - at]];
  return at === 0 || low === undefined || high === undefined ? undefined : [low, high];
}
