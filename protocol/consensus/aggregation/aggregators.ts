/** Draws the members that collect a view's votes in a large set (internals/consensus.md, Aggregators). */
import { sha256 } from "@noble/hashes/sha2.js";
import { utf8ToBytes } from "@noble/hashes/utils.js";
import { electLeader } from "../leader-election.ts";
import { usesAggregators } from "../parameters.ts";
import { type EpochConfig, type SeatIndex, seatIndex, view as toView, type View } from "../types.ts";
import { powerOf } from "../voting-power.ts";

const cache = new WeakMap<EpochConfig, Map<View, readonly SeatIndex[]>>();
const maxCachedViews = 256;

/**
 * Returns the view's aggregators; none if votes go to all. The first is the next leader, which needs the notarization
 * soonest. The others are drawn by power, each from another region while there is one.
 */
export function aggregatorsOf(config: EpochConfig, view: View): readonly SeatIndex[] {
  if (!usesAggregators(config)) return [];
  const drawn = cache.get(config) ?? new Map<View, readonly SeatIndex[]>();
  const known = drawn.get(view);
  if (known) return known;
  if (drawn.size >= maxCachedViews) drawn.clear();
  const seats = drawAggregators(config, view);
  cache.set(config, drawn.set(view, seats));
  return seats;
}

/** Returns whether this member is one of the view's aggregators. */
export const isAggregator = (
  { config, self }: { readonly config: EpochConfig; readonly self: SeatIndex | undefined },
  view: View,
): boolean => self !== undefined && aggregatorsOf(config, view).includes(self);

function drawAggregators(config: EpochConfig, view: View): readonly SeatIndex[] {
  const { members, parameters, beacon, drawn = 0 } = config;
  const barred = new Set(config.convicted).union(new Set(config.demoted));
  const eligible = members.map((_, i) => seatIndex(i)).filter((seat) => members[seat]?.power && !barred.has(seat));
  const chosen = [electLeader(config, toView(view + 1))].filter((seat) => !barred.has(seat));
  // The hash has one 32-bit word for each of at most eight aggregators.
  const words = new DataView(sha256(utf8ToBytes(`aggregators ${beacon} ${drawn + view}`)).buffer);
  // A preferred seat leads most views. If it were their only aggregator, its silence would delay every round of votes.
  const count = Math.max(parameters.aggregators, config.preferred ? 2 : 1);
  while (chosen.length < Math.min(count, eligible.length)) {
    const regions = new Set(chosen.map((seat) => members[seat]?.region));
    const elsewhere = eligible.filter((seat) => !regions.has(members[seat]?.region));
    const candidates = elsewhere.length > 0 ? elsewhere : eligible.filter((seat) => !chosen.includes(seat));
    chosen.push(pickByPower(config, candidates, words.getUint32(4 * chosen.length, true)));
  }
  return chosen;
}

function pickByPower(config: EpochConfig, candidates: readonly SeatIndex[], point: number): SeatIndex {
  let rest = point % powerOf(config, candidates);
  for (const seat of candidates) {
    rest -= config.members[seat]?.power ?? 0;
    if (rest < 0) return seat;
  }
  throw new Error("the draw fell outside the power line");
}
