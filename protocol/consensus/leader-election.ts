/** Draws each view's leader from the epoch's beacon, weighted by power (internals/consensus.md, Leaders). */
import { sha256 } from "@noble/hashes/sha2.js";
import { hexToBytes } from "@noble/hashes/utils.js";
import type { EpochConfig, SeatIndex, View } from "./types.ts";
import { seatIndex } from "./types.ts";

/** Cache of recent draws: every rule asks for the leader, and the hash costs as much as the rule. */
const leaderCache = new WeakMap<EpochConfig, Map<View, SeatIndex>>();
const maxCachedViews = 1_024;

/** Returns the member whose slice of the power line holds `H(beacon ‖ drawn + view) mod W`. */
export function electLeader(config: EpochConfig, view: View): SeatIndex {
  const drawn = leaderCache.get(config) ?? new Map<View, SeatIndex>();
  const known = drawn.get(view);
  if (known !== undefined) return known;
  if (drawn.size >= maxCachedViews) drawn.clear();
  const seat = drawLeader(config, view);
  leaderCache.set(config, drawn.set(view, seat));
  return seat;
}

function drawLeader(config: EpochConfig, view: View): SeatIndex {
  const seed = new Uint8Array(40);
  seed.set(hexToBytes(config.beacon), 0);
  new DataView(seed.buffer).setBigUint64(32, BigInt((config.drawn ?? 0) + view), true);
  const drawn = new DataView(sha256(seed).buffer);
  // 48 bits over a total weight below 2^33: the bias of the remainder is under one in 30,000.
  const point = drawn.getUint32(0, true) * 0x10000 + drawn.getUint16(4, true);
  const weights = leaderWeights(config);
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
function leaderWeights({ members, convicted, demoted }: EpochConfig): readonly number[] {
  const factor = (seat: number) => (!demoted || demoted.includes(seatIndex(seat)) ? 1 : demotionFactor);
  const weights = members.map(({ power }, seat) => (convicted?.includes(seatIndex(seat)) ? 0 : power) * factor(seat));
  return weights.some((weight) => weight > 0) ? weights : members.map(({ power }) => power);
}
