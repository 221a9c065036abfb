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

/** Minimum, median and maximum of the runs; for an even number the median is the mean of the middle two. */
export function spread(runs: readonly number[]): Spread {
  const sorted = [...runs].sort((a, b) => a - b);
  const half = sorted.length >> 1;
  const upper = sorted[half] ?? Number.NaN;
  const median = sorted.length % 2 === 1 ? upper : ((sorted[half - 1] ?? Number.NaN) + upper) / 2;
  return { min: sorted[0] ?? Number.NaN, median, max: sorted.at(-1) ?? Number.NaN, runs };
}
