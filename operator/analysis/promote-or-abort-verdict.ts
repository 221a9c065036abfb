/**
 * Evaluates whether changed seats perform as well as the others. Both verdicts need evidence: `Promote` that no metric
 * is worse than its margin allows, `Abort` that one is; anything else, especially missing data, is `Inconclusive`. The
 * test is valid after every window. The probability of a wrong `Abort` is at most 5 % over the whole comparison, shared
 * among the metrics; that of a wrong `Promote` is at most 5 %, because every metric has to pass.
 */

import {
  compareWindow,
  type Difference,
  type GroupStats,
  isProportion,
  marginFactor,
  minLagMarginBlocks,
  minProportionMargin,
} from "./canary-baseline-metric-difference.ts";
import type { Analysis, Metric, Window } from "./measurement-window-types.ts";
import {
  type Moments,
  minWindows,
  noMoments,
  runSequentialTTest,
  type TTestResult,
  type VarianceBounds,
  withValue,
} from "./sequential-t-test.ts";

/** Statistics of all windows so far, for one metric. */
export interface Tally {
  readonly metric: Metric;
  /** Moments of the differences after subtracting the margin. */
  readonly moments: Moments;
  /** Sums over the windows. */
  readonly changed: GroupStats;
  readonly others: GroupStats;
}

export interface Finding {
  readonly metric: Metric;
  readonly verdict: "NotWorse" | "Worse" | "Unclear";
  readonly windows: number;
  readonly changedSamples: number;
  readonly othersSamples: number;
  /** A proportion, the 95 % latency quantile in seconds, or blocks. */
  readonly changedValue: number;
  readonly othersValue: number;
  /** Mean by which the changed seats exceed the margin; below zero when they are not worse. */
  readonly excess: number;
  /** Student's t of that mean. */
  readonly t: number;
  /** Always-valid p for the side that `t` points to. */
  readonly p: number;
  readonly message: string;
}

export interface Verdict {
  readonly kind: "Promote" | "Abort" | "Inconclusive";
  /** Comparisons, in the order of the metrics in the analysis. */
  readonly findings: readonly Finding[];
  /** Human-readable summary. */
  readonly message: string;
}

/** Highest probability of a wrong `Promote`, and of a wrong `Abort`. */
export const errorRate = 0.05;
/** Minimum standard deviation of one lag measurement, blocks; lags are integers. */
const lagDeviation = 0.5;

/** Fewest windows that can promote; fewer may miss an occasional bad stretch. */
const minWindowsToPromote = 15;
/** Number of events above which a share shows its own variance. */
const fewEvents = 3;

const none: GroupStats = { samples: 0, value: 0 };

/**
 * Adds a window to the tallies, one for each analysis. A window in which a metric was not observed does not count for
 * it.
 */
export function withWindow(
  tallies: readonly Tally[],
  analysis: readonly Analysis[],
  window: Window,
  changed: ReadonlySet<string>,
): readonly Tally[] {
  return analysis.map((each) => {
    const { metric } = each;
    const before = tallies.find((tally) => tally.metric === metric) ?? {
      metric,
      moments: noMoments,
      changed: none,
      others: none,
    };
    const difference = compareWindow(window, each, changed);
    return difference ? addDifference(before, difference) : before;
  });
}

function addDifference({ metric, moments, changed, others }: Tally, difference: Difference): Tally {
  const plus = (a: GroupStats, b: GroupStats): GroupStats => ({
    samples: a.samples + b.samples,
    value: a.value + b.value,
  });
  return {
    metric,
    moments: withValue(moments, difference.value),
    changed: plus(changed, difference.changed),
    others: plus(others, difference.others),
  };
}

/** Gives a verdict for any tallies. */
export function evaluateAnalysis(analysis: readonly Analysis[], tallies: readonly Tally[]): Verdict {
  const findings = analysis.map((each) =>
    evaluateMetric(
      each,
      tallies.find(({ metric }) => metric === each.metric),
      errorRate / analysis.length,
    ),
  );
  const worse = findings.find(({ verdict }) => verdict === "Worse");
  if (worse) return { kind: "Abort", findings, message: worse.message };
  const unclear = findings.find(({ verdict }) => verdict === "Unclear");
  if (unclear) return { kind: "Inconclusive", findings, message: unclear.message };
  if (findings.length === 0)
    return { kind: "Inconclusive", findings, message: "No metric is analysed, so nothing can be proven." };
  return { kind: "Promote", findings, message: findings.map(({ message }) => message).join(" ") };
}

function evaluateMetric(analysis: Analysis, tally: Tally | undefined, abortRate: number): Finding {
  const { metric, minSamples } = analysis;
  if (!tally || tally.moments.count === 0)
    return { ...emptyFinding, metric, message: `${metric}: there are no samples of both sides yet.` };
  const { moments, changed, others } = tally;
  const evidence = runSequentialTTest(moments, varianceBoundsOf(analysis, tally));
  const enough = moments.count >= minWindows && Math.min(changed.samples, others.samples) >= minSamples;
  const verdict =
    enough && moments.count >= minWindowsToPromote && evidence.t < 0 && evidence.p <= errorRate
      ? "NotWorse"
      : enough && evidence.t > 0 && evidence.p <= abortRate
        ? "Worse"
        : "Unclear";
  const figures = {
    metric,
    verdict,
    windows: moments.count,
    changedSamples: changed.samples,
    othersSamples: others.samples,
    changedValue: groupValue(tally, changed),
    othersValue: groupValue(tally, others),
    excess: moments.mean,
    ...evidence,
  } as const;
  return { ...figures, message: formatFinding(figures, analysis, enough) };
}

const emptyFinding = {
  verdict: "Unclear",
  windows: 0,
  changedSamples: 0,
  othersSamples: 0,
  changedValue: 0,
  othersValue: 0,
  excess: 0,
  t: 0,
  p: 1,
} as const;

/** Share of all trials; for other metrics, the mean of the windows' figures. */
const groupValue = ({ metric, moments }: Tally, { samples, value }: GroupStats) =>
  isProportion(metric) ? value / Math.max(1, samples) : value / moments.count;

/**
 * Bounds the variance of a metric's windows, which may be similar by chance. A proportion's variance is at least that
 * of independent trials, with one event added while few were seen, so that no event in few trials does not count as
 * zero probability. Because variance grows with the rate, the test against the margin uses the variance at the allowed
 * rate (the score test of Farrington and Manning, Statistics in Medicine 9, 1990); any overdispersion is kept.
 */
function varianceBoundsOf(analysis: Analysis, { metric, moments, changed, others }: Tally): VarianceBounds {
  if (metric === "ExecutionLag") return { min: lagDeviation ** 2, atZero: 1 };
  // Variance of the Mann-Whitney estimate for identical distributions, without its small term.
  if (metric === "FinalityLatency")
    return { min: (moments.count / 12) * (1 / changed.samples + 1 / others.samples), atZero: 1 };
  const variance = ({ samples, value }: GroupStats) => (Math.min(value, fewEvents) + 1) / samples / (samples + 2);
  const min = moments.count * (variance(changed) + marginFactor(analysis) ** 2 * variance(others));
  const share = changed.value / Math.max(1, changed.samples);
  const limit = (marginFactor(analysis) * others.value) / Math.max(1, others.samples) + minProportionMargin;
  return { min, atZero: share > limit ? Math.min(1, (limit * (1 - limit)) / (share * (1 - share))) : 1 };
}

type Figures = Omit<Finding, "message"> & TTestResult;

function formatFinding(figures: Figures, analysis: Analysis, enough: boolean): string {
  const { metric, verdict, changedSamples, othersSamples, windows, t, p } = figures;
  const shown = `${metric}: ${formatValue(metric, figures.changedValue)} against ${formatValue(metric, figures.othersValue)} (n = ${changedSamples} and ${othersSamples} in ${windows} windows)`;
  const margin = `+${analysis.maxIncreasePercent} %${formatMinMargin(metric)}`;
  const numbers = `t = ${t.toFixed(2)}, p ${p < 0.0001 ? "< 0.0001" : `= ${p.toFixed(4)}`}`;
  if (!enough)
    return `${shown}: too few samples; at least ${analysis.minSamples} on each side and ${minWindows} windows are needed.`;
  if (verdict === "NotWorse") return `${shown}, not worse than ${margin}: ${numbers}.`;
  if (verdict === "Worse") return `${shown}, worse than ${margin}: ${numbers}.`;
  return `${shown}, not proven to be worse than ${margin}, nor the opposite: ${numbers}.`;
}

function formatValue(metric: Metric, value: number): string {
  if (isProportion(metric)) return `${(value * 100).toFixed(2)} %`;
  return metric === "FinalityLatency" ? `${(value * 1_000).toFixed(1)} ms` : `${value.toFixed(1)} blocks`;
}

function formatMinMargin(metric: Metric): string {
  if (isProportion(metric)) return ` and ${minProportionMargin * 100} point`;
  return metric === "ExecutionLag" ? ` and ${minLagMarginBlocks} block` : "";
}
