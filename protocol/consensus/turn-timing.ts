/**
 * Measures leaders' turns, so that the next leader can report each in its header (internals/leader-reputation.md). The
 * monotonic clock runs from when a block was due, so clock errors, idling and pacing do not count.
 */
import { isPreferred, longTurnViews } from "./leader-election.ts";
import { type Draft, roundOf, type State, type Turn } from "./state.ts";
import type { Header } from "./types.ts";

const maxRecentTurns = 32;
const minComparableTurns = 3;
/** Payloads up to this size do not lengthen a view. */
const smallPayloadBytes = 64 * 1024;
const maxDelayMs = 600_000;

/** Measures the current view, which this member leaves for `next`. */
export function measureTurn({ state, time }: Draft, next: number): void {
  const { recent } = state.turns;
  const { leader, proposal, proposalAt, nullification, giveUp } = roundOf(state, state.view);
  const milliseconds = time.monotonic - (state.busyFrom ?? time.monotonic);
  const bytes = proposal?.block.body.batches.reduce((sum, batch) => sum + batch.bytes, 0) ?? 0;
  if (next !== state.view + 1) state.turns = { recent };
  // The view that failed has been measured for the whole turn.
  else if (nullification && giveUp === "turn-failed") return;
  else if (nullification) {
    // Members do not wait for a leader that is down, and a large block can time out under any leader.
    const isExcused = giveUp === "leader-gone" || giveUp === "leader-silent" || bytes > smallPayloadBytes;
    state.turns = { recent, delay: isExcused ? undefined : milliseconds };
  } else {
    const turn = { leader, milliseconds, bytes };
    // Of a block that came before it was due only the votes were timed. Whole turns must not look slow beside it.
    const isEarly = proposalAt !== undefined && proposalAt > state.enteredAt && proposalAt === state.busyFrom;
    const whole = isEarly ? { ...turn, milliseconds: 2 * milliseconds } : turn;
    const judged = isPreferred(state.config, leader) ? meanOfLongTurn(turn, recent) : turn;
    state.turns = { recent: [...recent, whole].slice(-maxRecentTurns), delay: delayOf(judged, recent) };
  }
}

/** Only the last view of a long turn is reported on by another leader, so that report stands for all of them. */
function meanOfLongTurn(last: Turn, recent: readonly Turn[]): Turn {
  const start = recent.findLastIndex(({ leader }) => leader !== last.leader) + 1;
  const views = [...recent.slice(start), last].slice(-longTurnViews);
  const mean = (of: (turn: Turn) => number) => views.reduce((sum, turn) => sum + of(turn), 0) / views.length;
  return { ...last, milliseconds: mean(({ milliseconds }) => milliseconds), bytes: mean(({ bytes }) => bytes) };
}

/** Returns the ms beyond the median of other leaders' turns with a comparable payload; 0 within 1.5 times that. */
function delayOf(turn: Turn, recent: readonly Turn[]): number | undefined {
  const minBytes = turn.bytes > smallPayloadBytes ? turn.bytes / 4 : 0;
  const others = recent.filter(({ leader, bytes }) => leader !== turn.leader && bytes >= minBytes);
  if (others.length < minComparableTurns) return undefined;
  const sorted = others.map(({ milliseconds }) => milliseconds).sort((a, b) => a - b);
  const median = sorted[sorted.length >> 1] ?? 0;
  return turn.milliseconds > 1.5 * median ? turn.milliseconds - median : 0;
}

/** Returns the report for a header of the current view. */
export function reportTurn({ turns: { delay } }: State): Pick<Header, "turnDelay"> {
  return delay === undefined ? {} : { turnDelay: Math.min(maxDelayMs, Math.max(1, Math.round(delay))) };
}
