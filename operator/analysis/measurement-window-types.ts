/** Measurements to compare: what each seat did in one window, in the same views as the others. */

/** A metric of `spec.canary.analysis` and `spec.rollout.promotion.analysis`. */
export type Metric = "FinalityLatency" | "ViewTimeouts" | "MissedVotes" | "ExecutionLag" | "Rejections";

/** A comparison as the spec asks for it. */
export interface Analysis {
  readonly metric: Metric;
  /** Margin by which the changed seats may be worse, percent. */
  readonly maxIncreasePercent: number;
  /** Fewest samples on either side. */
  readonly minSamples: number;
}

/** Number of events among a number of trials. */
export interface Proportion {
  readonly trials: number;
  readonly events: number;
}

/**
 * Counts of values by bucket. The last bucket holds the values above every bound, so that there is one more bucket than
 * bounds.
 */
export interface Histogram {
  /** Upper bounds, ascending. */
  readonly bounds: readonly number[];
  readonly counts: readonly number[];
}

/** Measurements of one seat in a window. A metric that was not observed is absent, and never counts as zero. */
export interface SeatWindow {
  readonly seat: string;
  /** Views that the seat timed out of, among those it entered, as its peers report. */
  readonly timeouts?: Proportion | undefined;
  /** Final blocks without the seat's vote, as its peers report. */
  readonly missed?: Proportion | undefined;
  /** Rejected messages among those submitted to the seat. */
  readonly rejections?: Proportion | undefined;
  /** Time from a proposal to its finality, seconds. */
  readonly finality?: Histogram | undefined;
  /** Blocks between the newest final height that its peers know and the one it has executed, at the window's end. */
  readonly lag?: number | undefined;
}

/** A stretch of time that is the same for every seat. */
export interface Window {
  /** ms since the Unix epoch. */
  readonly from: number;
  readonly to: number;
  readonly seats: readonly SeatWindow[];
}
