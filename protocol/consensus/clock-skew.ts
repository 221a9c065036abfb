/**
 * Bounds a block's time in both directions (internals/consensus.md, Block time). The bounds are `maxClockDrift` around
 * this member's clock, widened by as much as the blocks of leaders with more than F power are early or late here. One
 * of those is correct, so the cause is the local clock, the network or the load, which no faulty leader can feign.
 */

import { isOrder } from "./governance/transaction-header.ts";
import { tickMs } from "./parameters.ts";
import { byNextSeats, type ClockSample, type Draft, roundOf, type State } from "./state.ts";
import type { Block, EpochConfig, Header, SeatIndex, Time } from "./types.ts";
import type { Round } from "./view-state.ts";
import { highestCorroborated, powerOf } from "./voting-power.ts";

/** Checks the time of the current view's block. `wait`: it is too far ahead, but the local clock may be the wrong one. */
export function judgeBlockTime(
  state: State,
  block: Block,
  parent: Pick<Header, "time">,
  time: Time,
): "valid" | "wait" | "invalid" {
  // If chain time is ahead of clocks that were since corrected, a block may still advance it by the minimum, 1 ms.
  if (block.header.time > Math.max(parent.time + 1, maxBlockTime(state, time)))
    return isTimeCorroborated(state, block.header.time, time) ? "wait" : "invalid";
  return isBackdated(state, roundOf(state, state.view), block, time) ? "invalid" : "valid";
}

/**
 * Records a sample of the leader's clock. A block with the minimum time above its parent's only shows that the leader's
 * clock is not ahead of that time, so it counts only if that time has passed: a slow clock yields no other blocks.
 *
 * A block of a past view may predate an outage, since members resend after a restart, so it never marks a clock as
 * behind. A member that was offline does not know which views are past, so a clock counts only as far behind as two
 * consecutive blocks show.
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
  const isReading = parentTime !== undefined && (reported > parentTime + 1 || last < 0);
  // If all clocks were set back, each member considers the others further ahead, but only until their next blocks:
  // otherwise one Byzantine member could keep chain time ahead forever.
  const maxAhead = Math.max(last, 0);
  const reading: ClockSample | undefined = isReading
    ? { ahead: Math.max(last, Math.min(known?.last ?? 0, 0)), last, offset, at: time.monotonic }
    : known && { ...known, ahead: Math.min(maxAhead, known.ahead), offset };
  if (reading) state.clocks = new Map(state.clocks).set(proposer, reading);
}

/** Returns the previous epoch's samples by the seats of the next. */
export function carryOverClocks(config: EpochConfig, previous: State | undefined): State["clocks"] {
  if (!previous) return new Map();
  const clocks = byNextSeats(previous.clocks, previous.config, config);
  for (const seat of config.convicted ?? []) clocks.delete(seat);
  return clocks;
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
 * most, unless too few members are left to contradict them.
 */
function maxBlockTime(state: State, time: Time): number {
  const { maxClockDrift } = state.config.parameters;
  const isBehindChain = state.finalized.time - time.wall > maxFollowAheadMs + 2 * maxClockDrift;
  const ahead = peersAheadMs(state, time);
  const follows = ahead <= maxFollowAheadMs || isBehindChain || !isContradicted(state, time);
  return time.wall + (follows ? ahead : maxFollowAheadMs) + maxClockDrift;
}

/** Returns whether running members with more than F power, this one included, do not report a time far ahead. */
function isContradicted(state: State, time: Time): boolean {
  const near = memberSkews(state, time).filter(({ value }) => value <= maxFollowAheadMs);
  return near.reduce((sum, { power }) => sum + power, 0) > state.totals.fault;
}

/** Returns whether members with more than F power report such a time, in which case the local clock may be wrong. */
function isTimeCorroborated(state: State, blockTime: number, time: Time): boolean {
  return blockTime <= time.wall + peersAheadMs(state, time) + state.config.parameters.maxClockDrift;
}

/** Returns by how many ms others with more than F power are ahead of this clock; 0 within half of `maxClockDrift`. */
function peersAheadMs(state: State, time: Time): number {
  const { config, totals } = state;
  const by = highestCorroborated(memberSkews(state, time), totals.fault) ?? 0;
  return by > config.parameters.maxClockDrift / 2 ? by : 0;
}

/** Returns by how many ms the blocks of others with more than F power are old when they arrive; at least 0. */
export function peersBehindMs(state: State, time: Time): number {
  const ages = memberSkews(state, time).map(({ value, power }) => ({ value: -value, power }));
  return Math.max(0, highestCorroborated(ages, state.totals.fault) ?? 0);
}

/**
 * Returns by how many ms this clock is ahead of the times in the others' blocks as they arrive, negative if it is
 * behind; undefined until leaders with more than F power have been sampled.
 */
export function clockOffsetMs(state: State, time: Time): number | undefined {
  if (powerOf(state.config, state.clocks.keys()) <= state.totals.fault) return undefined;
  const ahead = highestCorroborated(memberSkews(state, time), state.totals.fault) ?? 0;
  return ahead > 0 ? -ahead : peersBehindMs(state, time);
}

/** Returns whether the block carries anything that expires. Other blocks may be old: governance must stay possible. */
const hasDeadlines = ({ body }: Block): boolean =>
  body.batches.length > 0 || body.governance.some(({ bytes }) => isOrder(bytes));

/**
 * Returns whether the current view's block is too old for what it carries. Its age counts when it is here and its view
 * has begun: fetching a large payload does not add to it, and a block that was sent ahead does not outlast an outage.
 */
function isBackdated(state: State, { leader, proposalAt }: Round, block: Block, time: Time): boolean {
  if (!hasDeadlines(block) || (leader === state.self && proposalAt !== undefined)) return false;
  const { maxClockDrift, maxTimeout } = state.config.parameters;
  const waited = Math.min(maxTimeout, time.monotonic - Math.max(proposalAt ?? 0, state.enteredAt));
  const age = time.wall - waited - block.header.time;
  const tolerance = Math.min(maxClockDrift * 2 ** state.stall.doublings, maxClockDrift + maxTimeout);
  return age > tolerance && age > tolerance + correctDelayMs(state, time);
}

/**
 * Returns how old a correct leader's block may be on arrival. Round trips show slow links and busy machines within
 * seconds in a set of any size; this member's own writes show how long a leader may take to make its block durable;
 * only blocks show other members' slow disks and a fast local clock. Delays that are out of bounds anyway
 * count twice, because they vary.
 */
function correctDelayMs(state: State, time: Time): number {
  const { maxClockDrift, maxTimeout } = state.config.parameters;
  const oneWay = memberSkews(state, time).map(({ power }, seat) => {
    return { value: (state.pacemaker.roundTrips.get(seat as SeatIndex)?.sustained ?? 0) / 2, power };
  });
  const transit = (highestCorroborated(oneWay, state.totals.fault) ?? 0) + state.pacemaker.writeDelay;
  const delay = Math.max(transit, peersBehindMs(state, time));
  return transit > maxClockDrift / 2 || delay > maxClockDrift ? delay + Math.min(delay, maxTimeout) : delay;
}

export const noStall: State["stall"] = { leaders: new Set(), doublings: 0 };

/**
 * Doubles the tolerated age each time that leaders with a quorum's power have failed to order payments, until one
 * succeeds. Samples do not suffice where each leader's link to another needed member is slow.
 */
export function trackStall({ state }: Draft, { leader, proposal }: Round, isCertified: boolean): void {
  if (!proposal || !hasDeadlines(proposal.block)) return;
  const { doublings } = state.stall;
  const leaders = new Set(state.stall.leaders).add(leader);
  const counted = leaders.union(new Set(state.config.convicted)).union(new Set(state.config.demoted));
  if (isCertified) state.stall = noStall;
  else if (powerOf(state.config, counted) < state.totals.quorum) state.stall = { leaders, doublings };
  else state.stall = { ...noStall, doublings: doublings + 1 };
}

/**
 * Returns by how many ms each running member's clock is ahead of the local one; 0 for members without a sample. A member
 * that is gone, or silent for longer than a view can take, has no say: its last sample could support a faulty leader.
 */
function memberSkews({ config, clocks, activity, gone, self }: State, time: Time) {
  const since = time.monotonic - tickMs(config.parameters) - config.parameters.maxTimeout;
  return config.members.map(({ power }, seat) => {
    const sample = clocks.get(seat as SeatIndex);
    const isRunning =
      seat === self || (!gone.has(seat as SeatIndex) && (activity.get(seat as SeatIndex)?.at ?? since) >= since);
    return { value: sample ? currentSkewMs(sample, time) : 0, power: isRunning ? power : 0 };
  });
}
