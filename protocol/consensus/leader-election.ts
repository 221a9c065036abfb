/** Draws each view's leader from the epoch's beacon, weighted by power (internals/consensus.md, Leaders). */
import { sha256 } from "@noble/hashes/sha2.js";
import { hexToBytes } from "@noble/hashes/utils.js";
import type { EpochConfig, Member, SeatIndex, View } from "./types.ts";
import { seatIndex } from "./types.ts";

/** All that the draw needs of an epoch. Gateways have it too, and submit to the next leader. */
export interface LeaderSchedule
  extends Pick<EpochConfig, "epoch" | "beacon" | "drawn" | "preferred" | "convicted" | "demoted"> {
  readonly members: readonly Pick<Member, "id" | "power">[];
}

/** Cache of recent draws: every rule asks for the leader, and the hash costs as much as the rule. */
const leaderCache = new WeakMap<LeaderSchedule, Map<View, SeatIndex>>();
const maxCachedViews = 1_024;

/** Returns the member whose slice of the power line holds `H(beacon ‖ drawn + view) mod W`. */
export function electLeader(config: LeaderSchedule, view: View): SeatIndex {
  const drawn = leaderCache.get(config) ?? new Map<View, SeatIndex>();
  const known = drawn.get(view);
  if (known !== undefined) return known;
  if (drawn.size >= maxCachedViews) drawn.clear();
  const seat = drawLeader(config, view);
  leaderCache.set(config, drawn.set(view, seat));
  return seat;
}

/**
 * With preferred seats, one of them leads this many views in a row, and any other seat the view after. A fixed pattern
 * bounds how long they can keep a payment out, and has each of their turns judged by a leader that is not one of them.
 */
export const longTurnViews = 7;
const cycleViews = longTurnViews + 1;

const positionOf = ({ drawn = 0 }: LeaderSchedule, view: number): number => drawn + view;

export const isPreferred = ({ preferred }: LeaderSchedule, seat: SeatIndex | undefined): boolean =>
  seat !== undefined && preferred?.includes(seat) === true;

/** Returns the number of turns that begin after view `from`, up to view `to`. Without roles each view is a turn. */
export function turnsBetween(config: LeaderSchedule, from: number, to: number): number {
  if (!config.preferred) return to - from;
  const turnOf = (position: number) => Math.floor(position / cycleViews) + Math.floor((position + 1) / cycleViews);
  return turnOf(positionOf(config, to)) - turnOf(positionOf(config, from));
}

/** Returns whether the view is the last of two cycles. That is one view in 16, and never a preferred seat's. */
export const isSixteenth = (config: LeaderSchedule, view: View): boolean =>
  (positionOf(config, view) + 1) % (2 * cycleViews) === 0;

/** Returns the view in which this view's turn began. It is below 1 if that was in an earlier epoch. */
export function firstViewOfTurn(config: LeaderSchedule, view: View): number {
  const offset = positionOf(config, view) % cycleViews;
  return config.preferred && offset < longTurnViews ? view - offset : view;
}

function drawLeader(config: LeaderSchedule, view: View): SeatIndex {
  const position = positionOf(config, view);
  const isLong = config.preferred !== undefined && position % cycleViews < longTurnViews;
  const seed = new Uint8Array(40);
  seed.set(hexToBytes(config.beacon), 0);
  new DataView(seed.buffer).setBigUint64(32, BigInt(isLong ? position - (position % cycleViews) : position), true);
  const drawn = new DataView(sha256(seed).buffer);
  // 48 bits over a total weight below 2^33: the bias of the remainder is under one in 30,000.
  const point = drawn.getUint32(0, true) * 0x10000 + drawn.getUint16(4, true);
  const weights = config.preferred ? weightsByRole(config, isLong) : leaderWeights(config);
  let rest = point % weights.reduce((sum, weight) => sum + weight, 0);
  for (const [index, weight] of weights.entries()) {
    rest -= weight;
    if (rest < 0) return seatIndex(index);
  }
  throw new Error("the draw fell outside the power line");
}

/** A demoted seat is drawn this many times less often. Its remaining turns show when it has recovered. */
const demotionFactor = 32;

/** Returns each seat's share of the views. Convicted seats have none, unless no other is left to order their repair. */
function leaderWeights({ members, convicted, demoted }: LeaderSchedule): readonly number[] {
  const factor = (seat: number) => (!demoted || demoted.includes(seatIndex(seat)) ? 1 : demotionFactor);
  const weights = members.map(({ power }, seat) => (convicted?.includes(seatIndex(seat)) ? 0 : power) * factor(seat));
  return weights.some((weight) => weight > 0) ? weights : members.map(({ power }) => power);
}

/** Returns each seat's share of the long or the short turns. Demoted seats keep their short ones, to recover by. */
function weightsByRole(config: LeaderSchedule, isLong: boolean): readonly number[] {
  const isDrawn = (seat: SeatIndex) => isPreferred(config, seat) === isLong && !config.convicted?.includes(seat);
  return config.members.map(({ power }, seat) => (isDrawn(seatIndex(seat)) ? power : 0));
}
