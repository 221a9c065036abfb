/**
 * Reduces one window to one number per metric: by how much the changed seats are worse than the others plus the margin;
 * below zero they are not worse. All seats went through the same views, so that disturbances common to all of them
 * cancel out.
 */
import { mergeHistograms, probabilityAbove, quantile, sizeOf } from "./histogram-rank-comparison.ts";
import type { Analysis, Histogram, Metric, Proportion, SeatWindow, Window } from "./measurement-window-types.ts";

/** One side of a comparison. */
export interface GroupStats {
  readonly samples: number;
  /** Number of events for a proportion; for other metrics, the window's own value. */
  readonly value: number;
}

export interface Difference {
  readonly value: number;
  readonly changed: GroupStats;
  readonly others: GroupStats;
}

/** Minimum margin for a proportion: near zero a relative increase is meaningless. */
export const minProportionMargin = 0.01;
/** Minimum margin for execution lag. */
export const minLagMarginBlocks = 1;
/** Latency quantile reported in the status. */
const reportedQuantile = 0.95;

/** Metrics whose samples are trials that succeed or fail. */
export type ProportionMetric = Extract<Metric, "ViewTimeouts" | "MissedVotes" | "Rejections">;

const proportionOf: Readonly<Record<ProportionMetric, (seat: SeatWindow) => Proportion | undefined>> = {
  ViewTimeouts: ({ timeouts }) => timeouts,
  MissedVotes: ({ missed }) => missed,
  Rejections: ({ rejections }) => rejections,
};

export const isProportion = (metric: Metric): metric is ProportionMetric => metric in proportionOf;

/** Factor on the others' figure that the margin allows. */
export const marginFactor = ({ maxIncreasePercent }: Analysis): number => 1 + maxIncreasePercent / 100;

/**
 * Compares both sides in a window; undefined when one was not fully observed. A changed seat without data must not
 * count as a good one.
 */
export function compareWindow(
  window: Window,
  analysis: Analysis,
  changed: ReadonlySet<string>,
): Difference | undefined {
  const seats = (isChanged: boolean) => window.seats.filter(({ seat }) => changed.has(seat) === isChanged);
  const candidates = seats(true);
  const others = seats(false);
  if (candidates.length < changed.size || others.length === 0) return undefined;
  const { metric } = analysis;
  if (isProportion(metric))
    return proportionDifference(candidates.map(proportionOf[metric]), others.map(proportionOf[metric]), analysis);
  if (metric === "FinalityLatency")
    return latencyDifference(
      candidates.map(({ finality }) => finality),
      others.map(({ finality }) => finality),
      analysis,
    );
  return lagDifference(candidates.map(lagOf), others.map(lagOf), analysis);
}

type Maybe<T> = readonly (T | undefined)[];

/** The known values of both sides; undefined when a changed seat has none, or all others have none. */
function knownValues<T>(candidates: Maybe<T>, others: Maybe<T>): readonly [readonly T[], readonly T[]] | undefined {
  const known = (values: Maybe<T>) => values.flatMap((value) => (value === undefined ? [] : [value]));
  const a = known(candidates);
  const b = known(others);
  return a.length < candidates.length || b.length === 0 ? undefined : [a, b];
}

function proportionDifference(
  candidates: Maybe<Proportion>,
  others: Maybe<Proportion>,
  analysis: Analysis,
): Difference | undefined {
  const [a, b] = knownValues(candidates, others)?.map(sumProportions) ?? [];
  if (!a || !b || a.trials === 0 || b.trials === 0) return undefined;
  const limit = (marginFactor(analysis) * b.events) / b.trials + minProportionMargin;
  const side = ({ trials, events }: Proportion): GroupStats => ({ samples: trials, value: events });
  return { value: a.events / a.trials - limit, changed: side(a), others: side(b) };
}

const sumProportions = (shares: readonly Proportion[]): Proportion =>
  shares.reduce(
    (sum, { trials, events }) => ({ trials: sum.trials + trials, events: sum.events + Math.min(events, trials) }),
    { trials: 0, events: 0 },
  );

/**
 * Compares latencies: the probability that a changed seat's value exceeds another's by more than the margin, minus one
 * half.
 */
function latencyDifference(candidates: Maybe<Histogram>, others: Maybe<Histogram>, analysis: Analysis) {
  const [a, b] = knownValues(candidates, others)?.map(sumHistograms) ?? [];
  const above = a && b && probabilityAbove(a, b, marginFactor(analysis));
  if (!a || !b || above === undefined) return undefined;
  const side = (of: Histogram): GroupStats => ({ samples: sizeOf(of), value: quantile(of, reportedQuantile) ?? 0 });
  return { value: above - 0.5, changed: side(a), others: side(b) };
}

function sumHistograms(all: readonly Histogram[]): Histogram | undefined {
  const [first, ...rest] = all;
  return rest.reduce<Histogram | undefined>((sum, each) => sum && mergeHistograms(sum, each), first);
}

interface Lag {
  readonly blocks: number;
  /** Views that passed meanwhile, as the number of samples. */
  readonly views: number;
}

const lagOf = ({ lag, timeouts }: SeatWindow): Lag | undefined =>
  lag === undefined || timeouts === undefined ? undefined : { blocks: lag, views: timeouts.trials };

function lagDifference(candidates: Maybe<Lag>, others: Maybe<Lag>, analysis: Analysis): Difference | undefined {
  const [a, b] = knownValues(candidates, others)?.map(meanLag) ?? [];
  if (!a || !b) return undefined;
  return { value: a.value - marginFactor(analysis) * b.value - minLagMarginBlocks, changed: a, others: b };
}

const meanLag = (lags: readonly Lag[]): GroupStats => ({
  samples: lags.reduce((sum, { views }) => sum + views, 0),
  value: lags.reduce((sum, { blocks }) => sum + blocks, 0) / lags.length,
});
