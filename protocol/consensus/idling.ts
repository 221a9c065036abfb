/**
 * When an empty block is due (internals/consensus.md, Idling). A chain ticks while something counts on its blocks, and
 * rests otherwise. Members hold a leader only to reasons that it has too; a leader also follows those of its own.
 */

import type { Parent } from "./block-tree.ts";
import { maxUnseenViews } from "./member-activity.ts";
import { livenessWindowViews, tickMs, usesAggregators } from "./parameters.ts";
import { type Draft, newestExecuted, roundOf, type State } from "./state.ts";
import type { SeatIndex, Time } from "./types.ts";

/** How long a member's request for blocks lasts, ms. */
export const awakeMs = 5_000;

/** Notes that a member asks for blocks. A leader that asks can be held to it. */
export function onWake({ state, time }: Draft, from: SeatIndex): void {
  state.wokenAt = time.monotonic;
  if (from === roundOf(state, state.view).leader) state.leaderWokeAt ??= time.monotonic;
}

/** Returns the monotonic time until which every member lets the leader wait with an empty block. */
export function mayIdleUntil(state: State, parent: Parent): number {
  const { enteredAt, leaderWokeAt = Number.POSITIVE_INFINITY } = state;
  const { idleInterval, settleInterval } = state.config.parameters;
  if (state.coverage.unsettled.some((entry) => entry.payments))
    return enteredAt + Math.min(settleInterval, idleInterval);
  // Counted from the parent's time, so that members agree whatever their clocks show.
  const due = Math.min(enteredAt + dueTime(state, parent) - parent.time, enteredAt + idleInterval, leaderWokeAt);
  return Math.max(due, enteredAt + tickMs(state.config.parameters));
}

/** Returns the monotonic time at which this member, as the leader, proposes an empty block. */
export function emptyBlockAt(state: State, parent: Parent, time: Time): number {
  const tick = tickMs(state.config.parameters);
  const allowed = mayIdleUntil(state, parent);
  if (!mayRest(state)) return allowed;
  // The network took some seconds to notice, in which a ticking chain would have counted views without the member.
  if (state.gone.values().some((seat) => viewsSinceSigned(state, seat) <= livenessWindowViews))
    return Math.min(allowed, state.enteredAt + tick / 2);
  // The parent may be older than its view.
  const due = hasOwnReason(state, parent) ? 0 : time.monotonic + dueTime(state, parent) - time.wall;
  return Math.min(allowed, Math.max(due, state.enteredAt + tick));
}

/**
 * Returns the block time from which the chain needs a block, ms since the Unix epoch. What a block has done can be
 * proven only once a later one names its root, so all blocks since the parent's root count.
 */
function dueTime({ view, blocks, executed }: State, parent: Parent): number {
  // The first views show who votes in the epoch.
  if (view <= livenessWindowViews) return 0;
  let block = blocks.get(parent.hash);
  for (; block && block.header.height > parent.rootHeight; block = blocks.get(block.header.parent)) {
    const { batches, governance, coverage } = block.body;
    if (batches.length + governance.length + coverage.length > 0) return 0;
  }
  return Math.min(...executed.filter(({ height }) => height >= parent.rootHeight).map(({ dueAt = 0 }) => dueAt));
}

/** Returns whether this member sees a reason for ticking that others may lack. */
function hasOwnReason(state: State, parent: Parent): boolean {
  if (state.wokenAt + awakeMs > state.enteredAt || state.governance.length > 0) return true;
  if (state.coverage.unsettled.length > 0 || newestExecuted(state)?.height !== parent.height) return true;
  const isMissing = (seat: SeatIndex) => state.gone.has(seat) || viewsSinceSigned(state, seat) > freshViews(state);
  return state.config.members.some(
    ({ power }, seat) => power > 0 && seat !== state.self && isMissing(seat as SeatIndex),
  );
}

/** Signs of life that come through aggregators are some views old. */
const freshViews = ({ config }: State): number => 1 + (usesAggregators(config) ? maxUnseenViews + 1 : 0);

const viewsSinceSigned = ({ view, activity }: State, seat: SeatIndex): number => view - (activity.get(seat)?.view ?? 0);

/** Returns the ids of members that have lost their connection and missed a view. A faulty leader may make the next slow. */
export const departedMembers = (state: State): readonly string[] =>
  [...state.gone].flatMap(
    (seat) => (viewsSinceSigned(state, seat) > freshViews(state) && state.config.members[seat]?.id) || [],
  );

/** Returns whether the parameters let the chain rest at all. */
export const mayRest = ({ config: { parameters } }: Pick<State, "config">): boolean =>
  parameters.idleInterval > parameters.tickInterval;

/** Returns the monotonic time up to which the chain has last rested: `now` if it does, 0 if it never has. */
export function restedUntil(state: State, now: number): number {
  const { parameters } = state.config;
  const isWaiting = state.started && state.busyFrom === undefined && !roundOf(state, state.view).giveUp;
  if (!mayRest(state) || !isWaiting || now <= state.enteredAt + parameters.tickInterval) return state.restedUntil;
  return Math.max(state.restedUntil, Math.min(now, state.enteredAt + parameters.idleInterval));
}

/** Keeps signs of life and samples of clocks from ageing while the chain rests, because no member has to sign then. */
export function discountRest({ state, time }: Draft): void {
  const until = restedUntil(state, time.monotonic);
  const rested = until - Math.max(state.restedUntil, state.enteredAt + state.config.parameters.tickInterval);
  if (rested <= 0) return;
  const later = <Seen extends { readonly at: number }>(seen: ReadonlyMap<SeatIndex, Seen>) =>
    new Map(seen.entries().map(([seat, each]) => [seat, { ...each, at: each.at + rested }]));
  state.activity = later(state.activity);
  state.clocks = later(state.clocks);
  state.verifiedAt = new Map(state.verifiedAt.entries().map(([seat, at]) => [seat, at + rested]));
  state.restedUntil = until;
}
