/**
 * Sends certificates to members that may lack them. Votes go to everyone, so usually everyone collects the same
 * certificates, and sending them at once from everyone to everyone would be half of all messages. They are sent later,
 * and only if some member has not shown by then that it holds them. The price: a member whose votes reach only some of
 * the others delays the rest by that time. A patient view does not pay it.
 */
import { aggregatorsOf } from "./aggregation/aggregators.ts";
import { longTurnViews } from "./leader-election.ts";
import { usesAggregators } from "./parameters.ts";
import { type Draft, roundOf, type State, updateRound } from "./state.ts";
import type { Certificate, SeatIndex, View, Vote } from "./types.ts";
import { view as toView } from "./types.ts";

/** Minimum delay between getting a certificate and relaying it. */
const minRelayDelayMs = 10;

/**
 * Schedules sending a certificate. Healthy members collect it too within the time that a view takes, and show it. On a
 * busy machine or over a long distance a shorter wait would only add load.
 */
export function scheduleRelay(draft: Draft): void {
  const { time, state } = draft;
  scheduleRelayAt(draft, time.monotonic + Math.max(minRelayDelayMs, state.pacemaker.viewDuration?.mean ?? 0));
}

/** Ends the relay once the last view's block is final with every member's vote, so that the timer wakes nobody. */
export function cancelNeedlessRelay({ state, effects }: Draft): void {
  const { shareAt, finalized, view } = state;
  if (shareAt === undefined || finalized.view !== view - 1 || missingVoters(state, finalized.view).length > 0) return;
  state.shareAt = undefined;
  effects.push({ kind: "clear-timer", timer: "share" });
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
  const { view, notarization, nullification, shared } = roundOf(state, toView(state.view - 1));
  const entry = notarization ?? nullification;
  if (entry && !shared && !allEntered(state)) {
    send(entry);
    updateRound(draft, view, { shared: true });
  }
  const final = roundOf(state, state.finalized.view).finalization;
  const { leader, proposal } = roundOf(state, state.view);
  // The next proposal carries the finalization, unless the swarm idles.
  if (!final || (proposal?.finalization !== undefined && proposal.finalization.view >= final.view)) return;
  // If every running member has voted, the correct ones' votes have gone to all, and are a quorum. One copy is enough for
  // a member that is just coming back.
  const missing = missingVoters(state, final.view);
  if (missing.every((seat) => state.gone.has(seat)) && (missing.length === 0 || leader !== state.self)) return;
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

/** Returns the members whose finalize vote of the view has not come. */
function missingVoters(state: State, view: View): readonly SeatIndex[] {
  const { finalize } = roundOf(state, view).votes;
  return state.config.members.map((_, seat) => seat as SeatIndex).filter((seat) => !finalize.has(seat));
}

/**
 * Answers a member that has given up on a view in which this one still idles. It may be waiting for a region whose faulty
 * member has shown its signature only to others, and would wait until the chain's rest is over.
 */
export function answerEarlyNullify({ state, effects }: Draft, { view, signer }: Vote): void {
  const certificate = roundOf(state, state.finalized.view).finalization;
  const isIdle = state.busyFrom === undefined && roundOf(state, state.view).giveUp === undefined;
  if (view !== state.view || !isIdle || !certificate) return;
  const route = usesAggregators(state.config) && { to: [signer] };
  effects.push({ kind: "broadcast", message: { kind: "certificate", certificate }, ...route });
}

/**
 * Brings the others into the current view at once, by the certificates that lead to it. Faulty members could otherwise
 * start some members' timeouts long before the leader can propose. In a large set only the leader sends them to all.
 * Each other member sends them to the leader, and to the aggregators, which publish them.
 */
export function summonToView({ state, effects }: Draft): void {
  const { config, self, view: current } = state;
  const { leader } = roundOf(state, current);
  const relays = new Set([leader, ...aggregatorsOf(config, toView(current - 1))]);
  const isDirect = leader === self || !usesAggregators(config);
  const route = isDirect ? {} : { to: [...relays].filter((seat) => seat !== self) };
  // Members ask for the certificates of a longer run of failed views.
  for (let view = current - 1; view >= Math.max(1, current - 1 - longTurnViews); view--) {
    const { notarization, nullification, finalization } = roundOf(state, toView(view));
    const certificate = finalization ?? notarization ?? nullification;
    if (certificate) effects.push({ kind: "broadcast", message: { kind: "certificate", certificate }, ...route });
    if (certificate?.kind !== "nullify") return;
  }
}
