/**
 * Compares histograms by ranks. Values count as evenly spread inside a bucket, and those above the last bound as below
 * twice that bound; nothing else is assumed about their distribution.
 */
import type { Histogram } from "./measurement-window-types.ts";

/** Number of values. */
export const sizeOf = ({ counts }: Histogram): number => counts.reduce((sum, count) => sum + count, 0);

/** Adds two histograms; undefined when their bounds differ. */
export function mergeHistograms(a: Histogram, b: Histogram): Histogram | undefined {
  const sameBounds = a.bounds.length === b.bounds.length && a.bounds.every((bound, i) => bound === b.bounds[i]);
  if (!sameBounds) return undefined;
  return { bounds: a.bounds, counts: a.counts.map((count, i) => count + (b.counts[i] ?? 0)) };
}

/**
 * Estimates the probability that a value of `a` exceeds `scale` times a value of `b`, counting ties half (Mann and
 * Whitney). 0.5 means that neither is larger; undefined when one histogram is empty.
 */
export function probabilityAbove(a: Histogram, b: Histogram, scale: number): number | undefined {
  const sizeA = sizeOf(a);
  const sizeB = sizeOf(b);
  if (sizeA === 0 || sizeB === 0) return undefined;
  const edgesA = edgesOf(a, 1);
  const edgesB = edgesOf(b, scale);
  const edges = [...new Set([...edgesA, ...edgesB])].toSorted((x, y) => x - y);
  let above = 0;
  let belowB = 0;
  for (const [i, to] of edges.entries()) {
    const from = edges[i - 1];
    if (from === undefined) continue;
    const shareB = countWithin(b, edgesB, from, to) / sizeB;
    above += (countWithin(a, edgesA, from, to) / sizeA) * (belowB + shareB / 2);
    belowB += shareB;
  }
  return above;
}

/** The value below which this share of the values lies; undefined when there are none. */
export function quantile(histogram: Histogram, share: number): number | undefined {
  const wanted = sizeOf(histogram) * share;
  if (wanted === 0) return undefined;
  const edges = edgesOf(histogram, 1);
  let below = 0;
  for (const [i, count] of histogram.counts.entries()) {
    const from = edges[i] ?? 0;
    const to = edges[i + 1] ?? from;
    if (count > 0 && below + count >= wanted) return from + ((to - from) * (wanted - below)) / count;
    below += count;
  }
  return edges.at(-1);
}

/** Edges of all buckets, one more than there are buckets. */
function edgesOf({ bounds }: Histogram, scale: number): readonly number[] {
  const last = bounds.at(-1) ?? 1;
  return [0, ...bounds, 2 * last].map((edge) => edge * scale);
}

/** Number of values in an interval that crosses no bound. */
function countWithin({ counts }: Histogram, edges: readonly number[], from: number, to: number): number {
  const i = edges.findLastIndex((edge) => edge <= from);
  const low = edges[i];
  const high = edges[i + 1];
  if (low === undefined || high === undefined) return 0;
  return ((counts[i] ?? 0) * (to - from)) / (high - low);
}
