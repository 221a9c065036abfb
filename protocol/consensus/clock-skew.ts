/**
 * Corrects this member's clock by its peers'. Every block carries its leader's time. If members with more than F power
 * report a different time than the local clock, at least one of them is correct, so this member follows them. Otherwise
 * it would reject every block, or propose blocks that all others reject.
 */

import type { ClockSample, Draft, State } from "./state.ts";
import type { Header, SeatIndex, Time } from "./types.ts";
import { highestCorroborated } from "./voting-power.ts";

/**
 * Records a sample of the leader's clock. A block with the minimum time above its parent's only shows that the leader's
 * clock is not ahead of that time. A block of a past view may predate an outage, since members resend after a restart,
 * so it never marks a clock as behind. A member that was offline does not know which views are past, so a clock counts
 * only as far behind as two consecutive blocks show.
 */
export function recordClockSample(
  { state, time }: Draft,
  { proposer, time: reported, view }: Header,
  parentTime: number | undefined,
): void {
  if (proposer === state.self || (view < state.view && reported < time.wall)) return;
  const known = state.clocks.get(proposer);
  const last = reported - time.wall;
  const offset = time.wall - time.monotonic;
  const isReading = parentTime !== undefined && reported > parentTime + 1;
  // If all clocks were set back, each member considers the others further ahead, but only until their next blocks:
  // otherwise one Byzantine member could keep chain time ahead forever. After a pause such a block has an old time,
  // although its leader's clock is not behind.
  const maxAhead = Math.max(last, 0);
  const reading: ClockSample | undefined = isReading
    ? { ahead: Math.max(last, Math.min(known?.last ?? 0, 0)), last, offset, at: time.monotonic }
    : known && { ...known, ahead: Math.min(maxAhead, known.ahead), offset };
  if (reading) state.clocks = new Map(state.clocks).set(proposer, reading);
}

/** How long a clock counts as ahead after its sample. */
const sampleTtlMs = 60_000;

/**
 * Returns by how many ms a peer's clock is ahead now. If the local clock was set back since, the peer is further ahead.
 * If it was set forward, all may have been. A leader that is offline or whose clock was corrected yields no more
 * samples: if its last one never expired, a Byzantine member could keep chain time there.
 */
function currentSkewMs({ ahead, offset, at }: ClockSample, { wall, monotonic }: Time): number {
  const now = ahead + Math.max(0, offset - (wall - monotonic));
  return monotonic - at < sampleTtlMs ? now : Math.min(now, 0);
}

/** How far a member follows its peers ahead while chain time agrees with its own clock. */
const maxFollowAheadMs = 60_000;

/**
 * Returns the latest time that a block may carry, ms since the Unix epoch. A correct member with a wrong clock and a
 * Byzantine one exceed F power, and chain time never goes back. So peers alone move it ahead by `maxFollowAheadMs` at
 * most.
 */
export function maxBlockTime(state: State, time: Time): number {
  const { maxClockDrift } = state.config.parameters;
  const isBehindChain = state.finalized.time - time.wall > maxFollowAheadMs + 2 * maxClockDrift;
  const ahead = peersAheadMs(state, time);
  return time.wall + (isBehindChain ? ahead : Math.min(ahead, maxFollowAheadMs)) + maxClockDrift;
}

/** Returns whether members with more than F power report such a time, in which case the local clock may be wrong. */
export function isTimeCorroborated(state: State, blockTime: number, time: Time): boolean {
  return blockTime <= time.wall + peersAheadMs(state, time) + state.config.parameters.maxClockDrift;
}

/** Returns by how many ms others with more than F power are ahead of this clock; 0 within half of `maxClockDrift`. */
function peersAheadMs(state: State, time: Time): number {
  const { config, totals } = state;
  const by = highestCorroborated(memberSkews(state, time), totals.fault) ?? 0;
  return by > config.parameters.maxClockDrift / 2 ? by : 0;
}

/** One view in so many has a leader that relies on its own clock. */
const ownClockViews = 16;

/**
 * Returns the time that a leader puts into its block: its own clock's, or the latest reported by members with more than
 * F power, itself included. The others accept it, because those that are behind follow the same power. If a leader
 * followed the slowest members, one slow clock and a Byzantine member would stop chain time.
 *
 * When clocks are corrected one by one, leaders would keep following each other, so a leader periodically uses its own
 * clock.
 */
export function proposedTime(state: State, time: Time): number {
  const { config, totals, view } = state;
  const by = highestCorroborated(memberSkews(state, time), totals.fault) ?? 0;
  const isAhead = by < -config.parameters.maxClockDrift / 2 && view % ownClockViews !== 0;
  return Math.floor(time.wall + (isAhead ? by : 0));
}

/**
 * Returns by how many ms each member's clock is ahead of the local one; 0 for members without a sample. The first block
 * after an outage may predate it: a leader with no other sample would use that time, and payments that have since
 * expired would settle.
 */
const memberSkews = ({ config, clocks }: State, time: Time) =>
  config.members.map(({ power }, seat) => {
    const sample = clocks.get(seat as SeatIndex);
    return { value: sample ? currentSkewMs(sample, time) : 0, power };
  });
