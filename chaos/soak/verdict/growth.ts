/** Tells a value that keeps growing from one that warms up, swings or takes a single step. Pure. */
import type { Series } from "./summary.ts";

export interface Growth {
  readonly keepsGrowing: boolean;
  /** The lowest value of each part after the first. A garbage collection or a closed connection returns to it. */
  readonly floors: readonly number[];
  readonly watchedMs: number;
}

/** The first one is the warm-up. */
const parts = 5;
const minSamplesInPart = 3;

/**
 * A value keeps growing if its floor rises in every part of the process's life, and by `tolerance` in all. The last
 * `windowMs` are judged by themselves too, because a leak may begin late. There the rise counts from the highest
 * earlier floor, or one tooth of a slow sawtooth would be a leak. Returns undefined if the process was watched for
 * less than `windowMs`, or too seldom.
 */
export function judgeGrowth(points: Series["points"], windowMs: number, tolerance: number): Growth | undefined {
  const [first, last] = [points[0]?.[0] ?? 0, points.at(-1)?.[0] ?? 0];
  if (last - first < windowMs) return undefined;
  const judged = [first, last - windowMs].flatMap((from) => judgeSpan(points, from, last, tolerance) ?? []);
  return judged.find(({ keepsGrowing }) => keepsGrowing) ?? judged[0];
}

const floorOf = (points: Series["points"]) => points.reduce((lowest, [, value]) => Math.min(lowest, value), Infinity);

function judgeSpan(points: Series["points"], from: number, to: number, tolerance: number): Growth | undefined {
  const byPart = Map.groupBy(points, ([at]) => Math.min(parts - 1, Math.floor((parts * (at - from)) / (to - from))));
  const later = Array.from({ length: parts - 1 }, (_, part) => byPart.get(part + 1) ?? []);
  if (later.some(({ length }) => length < minSamplesInPart)) return undefined;
  const floors = later.map(floorOf);
  const earlier = Array.from(byPart).filter(([part, { length }]) => part < 0 && length >= minSamplesInPart);
  const base = Math.max(floors[0]!, ...earlier.map(([, part]) => floorOf(part)));
  const rises = floors.slice(1).map((floor, at) => floor - floors[at]!);
  // Each rise must be half of an even share, or one large step between two tiny ones would count.
  const isSteady = rises.every((rise) => rise >= tolerance / rises.length / 2);
  return { keepsGrowing: isSteady && floors.at(-1)! - base >= tolerance, floors, watchedMs: to - from };
}
