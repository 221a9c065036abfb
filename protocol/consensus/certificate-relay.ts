/**
 * Sends certificates to members that may lack them. Votes go to everyone, so usually everyone collects the same
 * certificates, and sending them at once from everyone to everyone would be half of all messages. They are sent later,
 * and only if some member has not shown by then that it holds them. The price: a member whose votes reach only some of
 * the others delays the rest by that time.
 */
import { type Draft, roundOf, type State, updateRound } from "./state.ts";
import type { Certificate, SeatIndex } from "./types.ts";
import { view as toView } from "./types.ts";

/** Minimum delay between assembling a certificate and relaying it. */
export const minRelayDelayMs = 10;

/**
 * Schedules sending a notarization or finalization that was collected here. Healthy members collect it too within the
 * time that a view takes, and show it. On a busy machine or over a long distance a shorter wait would only add load.
 */
export function scheduleRelay(draft: Draft): void {
  const { time, state } = draft;
  scheduleRelayAt(draft, time.monotonic + Math.max(minRelayDelayMs, state.pacemaker.viewDuration?.mean ?? 0));
}

function scheduleRelayAt({ state, time, effects }: Draft, due: number): void {
  if (state.shareAt !== undefined && state.shareAt <= due) return;
  state.shareAt = due;
  effects.push({ kind: "set-timer", timer: "share", view: state.view, milliseconds: due - time.monotonic });
}

export function onShareTimer(draft: Draft): void {
  const { state, time, effects } = draft;
  state.shareAt = undefined;
  const send = (certificate: Certificate) =>
    effects.push({ kind: "broadcast", message: { kind: "certificate", certificate } });
  const { view, notarization, shared } = roundOf(state, toView(state.view - 1));
  if (notarization && !shared && !allEntered(state)) {
    send(notarization);
    updateRound(draft, view, { shared: true });
  }
  const final = roundOf(state, state.finalized.view).finalization;
  const carried = roundOf(state, state.view).proposal?.finalization;
  if (!final || (carried !== undefined && carried.view >= final.view)) return;
  // The next proposal carries the finalization, unless the swarm idles.
  const due = state.finalAt + state.config.parameters.settleInterval;
  if (time.monotonic < due) scheduleRelayAt(draft, due);
  else send(final);
}

/**
 * Returns whether every other member has shown that it entered this view, by a vote in it or by a finalize vote for the
 * last view's block.
 */
function allEntered(state: State): boolean {
  const { finalize } = roundOf(state, toView(state.view - 1)).votes;
  return state.config.members.every((_, index) => {
    const seat = index as SeatIndex;
    return seat === state.self || finalize.has(seat) || (state.activity.get(seat)?.view ?? 0) >= state.view;
  });
}
