/**
 * An always-valid t-test: evidence against the hypothesis that the mean difference is zero or has the other sign, which
 * may be examined any number of times. The e-value is the Bayes factor of normal data, with a normal prior on the
 * effect size and the right Haar prior on the scale. Whatever the scale, the probability that it ever exceeds 1/a is at
 * most a (Lai 1976; Pérez-Ortiz, Lardy, de Heide and Grünwald, Annals of Statistics 52(4), 2024; Wang and Ramdas,
 * Sequential Analysis 44(1), 2025). Windows are means over many views, and therefore nearly normal.
 */

/** Count, mean and sum of squared deviations of all windows (Welford 1962). */
export interface Moments {
  readonly count: number;
  readonly mean: number;
  readonly squares: number;
}

export const noMoments: Moments = { count: 0, mean: 0, squares: 0 };

export function withValue({ count, mean, squares }: Moments, value: number): Moments {
  const next = mean + (value - mean) / (count + 1);
  return { count: count + 1, mean: next, squares: squares + (value - mean) * (value - next) };
}

export interface TTestResult {
  /** Student's t of the mean difference. */
  readonly t: number;
  /** Always-valid p-value for the side that `t` points to; at most 1. */
  readonly p: number;
}

/** Fewest windows that give evidence; the e-value has to estimate the scale first. */
export const minWindows = 5;
/** Precision of the prior, in windows; 1 makes the test most sensitive to a mean of about one standard deviation. */
const priorWindows = 1;

/** Knowledge about the variance of one window's difference, beyond the windows themselves. */
export interface VarianceBounds {
  /** Lower bound from the number of samples; the observed variance may be smaller by chance. */
  readonly min: number;
  /** Factor that turns the observed variance into that of a difference of zero. */
  readonly atZero: number;
}

export function runSequentialTTest({ count, mean, squares }: Moments, { min, atZero }: VarianceBounds): TTestResult {
  if (count < minWindows) return { t: 0, p: 1 };
  // Equal values would otherwise give an infinite t.
  const variance = Math.max((squares / (count - 1)) * atZero, min, (mean / 1_000) ** 2);
  if (variance === 0) return { t: 0, p: 1 };
  const t = (Math.sqrt(count) * mean) / Math.sqrt(variance);
  const x = (t * t) / (count - 1);
  const shrunk = priorWindows / (count + priorWindows);
  const logE = 0.5 * Math.log(shrunk) + (count / 2) * (Math.log1p(x) - Math.log1p(x * shrunk));
  return { t, p: Math.min(1, Math.exp(-logE)) };
}
