/**
 * Keeps block time from crossing a long gap unless operators confirm the date (internals/consensus.md, Long gaps). To
 * validators, a wrong date on all machines looks like the end of an outage, and block time never goes back.
 */

import { justifiedParent } from "./block-tree.ts";
import { peersBehindMs } from "./clock-skew.ts";
import type { State } from "./state.ts";
import type { DateProblem, Header, Time } from "./types.ts";
import type { Round } from "./view-state.ts";
import { powerOf } from "./voting-power.ts";

const dayMs = 86_400_000;

/** Returns whether a confirmed date covers a time: it does for a day on either side. Both in ms since the Unix epoch. */
export const isCoveredBy = (confirmed: number | undefined, time: number): boolean =>
  confirmed !== undefined && Math.abs(time - confirmed) <= dayMs;

const isGap = ({ config }: State, from: number, to: number) => to - from > config.parameters.maxTimeGap * dayMs;

/** Returns whether block time may go from the parent's to this time, ms since the Unix epoch. */
export const mayReach = (state: State, parent: Pick<Header, "time">, time: number): boolean =>
  !isGap(state, parent.time, time) || isCoveredBy(state.confirmedDate, time);

/**
 * Returns whether this member may notarize a block of this time. While its own date is unconfirmed, a faulty leader
 * could cross the gap in short steps. So it then accepts only the time that leaders with more than F power show: one of
 * them is correct, and would not propose if it saw a gap too.
 */
export function mayVoteFor(state: State, header: Header, parent: Pick<Header, "time">, time: Time): boolean {
  if (!mayReach(state, parent, header.time)) return false;
  if (mayReach(state, parent, time.wall)) return true;
  const { maxClockDrift, maxTimeout } = state.config.parameters;
  const peersTime = time.wall - peersBehindMs(state, time);
  return !isGap(state, parent.time, peersTime) && header.time <= peersTime + maxClockDrift + maxTimeout;
}

/**
 * Returns whether this member stays in its view, because it waits for a confirmation. That can take days, and every
 * empty view would stay in memory. It moves on with members that do not wait.
 */
export function staysForConfirmation(state: State, round: Round, time: Time): boolean {
  if (mayReach(state, state.finalized, time.wall)) return false;
  const justified = justifiedParent(state, state.view);
  if (justified.kind === "justified" && mayReach(state, justified.parent, time.wall)) return false;
  return powerOf(state.config, round.votes.nullify.keys()) <= state.totals.fault;
}

/** Twice as far as members follow each other's clocks. */
const maxChainLeadMs = 120_000;

/** Compares the newest final block with the clock, ms since the Unix epoch. Undefined if they agree well enough. */
export function findDateProblem(state: State, wall: number): DateProblem | undefined {
  if (state.finalized.time - wall > maxChainLeadMs) return "ahead";
  if (!isGap(state, state.finalized.time, wall)) return undefined;
  return isCoveredBy(state.confirmedDate, wall) ? "confirmed" : "unconfirmed";
}
