/**
 * Converts one validator's metrics at one moment to the terms of the analysis. Counters run since the process began.
 */
import type { Histogram } from "../../analysis/measurement-window-types.ts";
import type { Sample } from "./prometheus-text-parser.ts";

/** Counters of one seat. Values that the validator did not serve are absent. */
export interface Reading {
  readonly seat: string;
  readonly podUid: string;
  /** Start of its process, seconds since the Unix epoch. */
  readonly startTimeSeconds: number;
  /** Outcomes of the views that this seat entered, by the member observed in them. */
  readonly views: ReadonlyMap<string, MemberViews>;
  readonly finality: Histogram | undefined;
  readonly messages: { readonly accepted: number; readonly rejected: number };
  /** Number of final blocks that it has not executed. */
  readonly lag: number | undefined;
}

export interface MemberViews {
  readonly voted: number;
  readonly nullified: number;
  readonly missed: number;
}

const startTimeMetric = "process_start_time_seconds";
const buckets = "finality_latency_seconds_bucket";
const views = "consensus_member_views_total";
const heights = "consensus_height";
const messages = "ingress_messages_total";
const voting = "consensus_voting";

/** Names of the metrics to read. */
export const scrapedMetrics: readonly string[] = [startTimeMetric, voting, buckets, views, heights, messages];

/** Outcomes that count as rejections: the validator did not accept a message that it could have accepted. */
const rejections = new Set(["refused", "overloaded", "not-ready"]);
/** Maximum number of histogram buckets, and of members. */
const maxSeries = 1_000;

/** Largest count of any validator, so that sums fit a status. */
const maxCount = 1e11;
const isCount = (value: number) => Number.isInteger(value) && value >= 0 && value <= maxCount;

/** Undefined when the samples are not those of a validator that votes. */
export function readingOf(seat: string, podUid: string, samples: readonly Sample[]): Reading | undefined {
  const start = samples.find(({ name }) => name === startTimeMetric)?.value;
  if (start === undefined || samples.some(({ name, value }) => name !== startTimeMetric && !isCount(value)))
    return undefined;
  // A successor that is still catching up serves metrics for the same seat.
  if (samples.find(({ name }) => name === voting)?.value !== 1) return undefined;
  const of = (metric: string) => samples.filter(({ name }) => name === metric);
  const sum = (some: readonly Sample[]) => some.reduce((total, { value }) => total + value, 0);
  const height = (state: string) => of(heights).find(({ labels }) => labels["state"] === state)?.value;
  const final = height("final");
  const executed = height("executed");
  return {
    seat,
    podUid,
    startTimeSeconds: start,
    views: viewsOf(of(views)),
    finality: histogramOf(of(buckets)),
    messages: {
      accepted: sum(of(messages).filter(({ labels }) => labels["outcome"] === "accepted")),
      rejected: sum(of(messages).filter(({ labels }) => rejections.has(labels["outcome"] ?? ""))),
    },
    lag: final === undefined || executed === undefined ? undefined : Math.max(0, final - executed),
  };
}

function viewsOf(samples: readonly Sample[]): ReadonlyMap<string, MemberViews> {
  const found = new Map<string, MemberViews>();
  for (const { labels, value } of samples.slice(0, 3 * maxSeries)) {
    const { peer = "", outcome } = labels;
    const before = found.get(peer) ?? { voted: 0, nullified: 0, missed: 0 };
    if (outcome === "voted") found.set(peer, { ...before, voted: value });
    if (outcome === "nullified") found.set(peer, { ...before, nullified: value });
    if (outcome === "missed") found.set(peer, { ...before, missed: value });
  }
  return found;
}

/** Converts cumulative buckets to counts per bucket; undefined when they are not ascending. */
function histogramOf(samples: readonly Sample[]): Histogram | undefined {
  const cumulative = samples
    .slice(0, maxSeries)
    .map(({ labels, value }) => ({ bound: labels["le"] === "+Inf" ? Infinity : Number(labels["le"]), value }))
    .toSorted((a, b) => a.bound - b.bound);
  if (cumulative.length < 2 || cumulative.at(-1)?.bound !== Infinity) return undefined;
  const counts = cumulative.map(({ value }, i) => value - (cumulative[i - 1]?.value ?? 0));
  const bounds = cumulative.slice(0, -1).map(({ bound }) => bound);
  const wellFormed = counts.every((count) => count >= 0) && bounds.every((bound) => bound > 0);
  return wellFormed ? { bounds, counts } : undefined;
}
