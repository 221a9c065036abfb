/**
 * Corrects this member's clock by its peers'. Every block tells its leader's time. If members with more than F power
 * tell another time than this member's clock, at least one of them is correct, so this member follows them. Otherwise
 * it would refuse every block, or propose blocks that all others refuse.
 */
import { reachedTogether } from "./power.ts";
import type { Draft, State } from "./state.ts";
import type { Header, SeatIndex, Time } from "./types.ts";

/**
 * Records the clock of a block's leader. A block whose time is the least allowed above its parent's only shows that the
 * leader's clock is not ahead of that time. One of a view that is over may be from before an outage, as members repeat
 * theirs after a restart: it puts no clock behind. A member that was away does not know which views are over, so a clock
 * is only as far behind as two blocks in a row tell.
 */
export function hearClock(
  { state, time }: Draft,
  { proposer, time: told, view }: Header,
  parentTime: number | undefined,
): void {
  if (proposer === state.self || (view < state.view && told < time.wall)) return;
  const known = state.clocks.get(proposer);
  const last = told - time.wall;
  const offset = time.wall - time.monotonic;
  const isReading = parentTime !== undefined && told > parentTime + 1;
  // Where all clocks were set back, each member takes the others for further ahead, but only until their next blocks:
  // otherwise one liar could keep the chain's time ahead for ever. After a pause such a block has an old time, and its
  // leader's clock is not behind.
  const most = Math.max(last, 0);
  const reading: Reading | undefined = isReading
    ? { ahead: Math.max(last, Math.min(known?.last ?? 0, 0)), last, offset, at: time.monotonic }
    : known && { ...known, ahead: Math.min(most, known.ahead), offset };
  if (reading) state.clocks = new Map(state.clocks).set(proposer, reading);
}

/**
 * What a leader's blocks told of its clock: by how many ms it was ahead of this member's, whose wall clock was then
 * ahead of the monotonic one by `offset`.
 */
export interface Reading {
  readonly ahead: number;
  /** What the last block alone told, ms ahead. */
  readonly last: number;
  readonly offset: number;
  /** Monotonic time when it was told, ms. */
  readonly at: number;
}

/** Time for which a clock counts as ahead after its leader told so, ms. */
const lastingMs = 60_000;

/**
 * Returns by how many ms a clock is ahead now. If this member's was set back since, the other is further ahead. If it
 * was set forward, all may have been. A leader whose clock was put right, or who is away, tells no time any more: if
 * its last one counted for ever, a liar could keep the chain's time there.
 */
function aheadNow({ ahead, offset, at }: Reading, { wall, monotonic }: Time): number {
  const now = ahead + Math.max(0, offset - (wall - monotonic));
  return monotonic - at < lastingMs ? now : Math.min(now, 0);
}

/** Most that a member follows others ahead while the chain's time agrees with its own clock, ms. */
const furthest = 60_000;

/**
 * Returns the latest time that a block may carry, ms since the Unix epoch. A correct member's wrong clock and a liar's
 * are more than F power, and the chain's time never goes back. So others alone move it ahead by `furthest` at most.
 */
export function latestTime(state: State, time: Time): number {
  const { maxClockDrift } = state.config.parameters;
  const isBehindChain = state.finalized.time - time.wall > furthest + 2 * maxClockDrift;
  const ahead = othersAhead(state, time);
  return time.wall + (isBehindChain ? ahead : Math.min(ahead, furthest)) + maxClockDrift;
}

/** Returns whether members with more than F power tell such a time: then this member's clock may be the wrong one. */
export function isTold(state: State, told: number, time: Time): boolean {
  return told <= time.wall + othersAhead(state, time) + state.config.parameters.maxClockDrift;
}

/** Returns by how many ms others with more than F power are ahead of this clock; 0 within half of `maxClockDrift`. */
function othersAhead(state: State, time: Time): number {
  const { config, totals } = state;
  const by = reachedTogether(toldBy(state, time), totals.fault) ?? 0;
  return by > config.parameters.maxClockDrift / 2 ? by : 0;
}

/** One view in so many has a leader that relies on its own clock. */
const ownClockViews = 16;

/**
 * Returns the time that a leader puts into its block: its own clock's, or the latest that members with more than F
 * power tell, this one included. The others accept that, because those who are behind follow as many. If a leader
 * followed whoever is behind, a slow clock and a liar would stop the chain's time.
 *
 * Where clocks are put right one after the other, each leader would follow the others, who follow it. So now and then
 * it does not.
 */
export function proposedTime(state: State, time: Time): number {
  const { config, totals, view } = state;
  const by = reachedTogether(toldBy(state, time), totals.fault) ?? 0;
  const isAhead = by < -config.parameters.maxClockDrift / 2 && view % ownClockViews !== 0;
  return Math.floor(time.wall + (isAhead ? by : 0));
}

/**
 * Returns by how many ms each member's clock is ahead of this one. Whoever has told no time yet counts as agreeing with
 * it. After an outage the first block may be from before it: a leader that had heard nothing else would go by that
 * time, and payments would settle that have expired since.
 */
const toldBy = ({ config, clocks }: State, time: Time) =>
  config.members.map(({ power }, seat) => {
    const told = clocks.get(seat as SeatIndex);
    return { value: told ? aheadNow(told, time) : 0, power };
  });
