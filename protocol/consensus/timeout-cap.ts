/**
 * Caps timeouts by how long turns take now (internals/consensus.md, Pacemaker). A leader can hold its block, and every
 * deadline in it, for a whole timeout, and timeouts that a slow period has stretched shrink only after many payments.
 */
import { turnsBetween } from "./leader-election.ts";
import { roundOf, type State } from "./state.ts";
import { type SeatIndex, view as toView } from "./types.ts";
import { powerOf } from "./voting-power.ts";

/** The cap where turns take no time, ms. */
const minCapMs = 1_000;
const turnsPerTimeout = 4;
const comparedTurns = 8;
/** In a large set, leaders with more than F power would take too long to fail. */
const maxCappedTurns = 6;

/** Returns the timeout, or less if other leaders' turns show that a correct one does not need it. In ms. */
export function capTimeout(state: State, timeout: number): number {
  const floor = Math.max(minCapMs, 2 * state.config.parameters.minTimeout);
  if (timeout <= floor || mayBeTooShort(state)) return timeout;
  return Math.min(timeout, floor + turnsPerTimeout * usualTurnMs(state));
}

/** Returns whether a correct leader has probably failed since the last final block. */
function mayBeTooShort(state: State): boolean {
  if (turnsBetween(state.config, state.finalized.view, state.view) > maxCappedTurns) return true;
  const failed = new Set<SeatIndex>();
  for (let view = state.finalized.view + 1; view < state.view; view++) {
    const { leader, giveUp, nullification } = roundOf(state, toView(view));
    if (giveUp ?? nullification) failed.add(leader);
  }
  return powerOf(state.config, failed) > state.totals.fault;
}

/** Returns the median of other leaders' last turns, or the newest if that is longer. Infinity without any. */
function usualTurnMs(state: State): number {
  const { leader } = roundOf(state, state.view);
  const turns = state.turns.recent.filter((turn) => turn.leader !== leader).slice(-comparedTurns);
  const durations = turns.map(({ milliseconds }) => milliseconds);
  const median = durations.toSorted((a, b) => a - b)[durations.length >> 1] ?? Number.POSITIVE_INFINITY;
  return Math.max(median, durations.at(-1) ?? 0);
}
