/** The view's timers: when the view times out, how long it may idle, and when messages are sent again. */

import { fallbackMs, isUnanswered, resendRecipients } from "./aggregation/vote-routing.ts";
import { dueSince } from "./batch-index.ts";
import { ancestry, justifiedParent, type Parent } from "./block-tree.ts";
import { summonToView } from "./certificate-relay.ts";
import { hasTurnFailed } from "./failed-turn.ts";
import { capTimeout, fullTimeout, recordTimeout } from "./full-timeout.ts";
import { selectGovernance } from "./governance-selection.ts";
import { mayIdleUntil } from "./idling.ts";
import { longTurnViews, turnsBetween } from "./leader-election.ts";
import { isLeaderSilent } from "./member-activity.ts";
import { areAllPatient, isOverdue, trackWaitingChanges } from "./overdue.ts";
import { viewTimeout } from "./pacemaker.ts";
import { mayPaceUntil } from "./pacing.ts";
import { usesAggregators } from "./parameters.ts";
import { type Draft, maySign, roundOf, type State } from "./state.ts";
import type { Broadcast, View } from "./types.ts";
import { view as toView } from "./types.ts";
import { powerOf } from "./voting-power.ts";
import { abandonView } from "./voting-rules.ts";

/**
 * Returns the current view's timeout in milliseconds. It doubles with each turn since the last finalization, nullified
 * or not, and begins anew when a member comes back. A patient view has the full timeout. Once members with more than
 * F power have given up on the view or are gone, it cannot become final, and the timeout is only that of a first view.
 * A member that has voted for its block has nothing left to wait for.
 */
export function currentTimeout(state: State): number {
  const { pacemaker, config, self, view, finalized, pacedFrom } = state;
  const { minTimeout, maxTimeout } = config.parameters;
  const isLost = isViewLost(state);
  if (isLost && roundOf(state, view).own.notarize !== undefined) return minTimeout;
  const sinceFinal = turnsBetween(config, Math.max(finalized.view, pacedFrom), view);
  const timeout =
    state.isPatient && !isLost
      ? fullTimeout(state)
      : capTimeout(state, viewTimeout(pacemaker, config, self, isLost ? 0 : sinceFinal));
  // A distant leader hears of the view later, and its block comes later. It could feign that, so this has a limit.
  const distance = pacemaker.roundTrips.get(roundOf(state, view).leader)?.mean ?? 0;
  return Math.min(maxTimeout, timeout + Math.min(distance, 2 * minTimeout)) + allowanceMs(state);
}

/** Returns whether members with more than F power have given up on the current view or are gone. */
function isViewLost(state: State): boolean {
  const { nullify } = roundOf(state, state.view).votes;
  return nullify.size > 0 && powerOf(state.config, state.gone.union(nullify)) > state.totals.fault;
}

/**
 * Returns the time that a view gets beyond all caps while members answer late, ms: eight times the part of a round trip
 * that no distance explains. Giving up on a slow view would only add votes to the queues that made it slow.
 */
const allowanceMs = ({ pacemaker }: State): number => 2_000 * Math.max(0, pacemaker.slowdown - 2);

/**
 * Returns whether views have passed since the parent became final. Members then do not idle, so that it soon shows
 * whether blocks finalize again.
 */
export function followsFailedView({ view, finalized }: State, parent: Parent): boolean {
  return parent.hash === finalized.hash && view > finalized.view + 1;
}

/**
 * Returns the monotonic time until which the swarm may idle, or undefined if it may not. Governance or a closing epoch
 * ends idling. So does a batch or an unfinalized block, once pacing is over (internals/consensus.md, Idling).
 */
function idleUntil(state: State): number | undefined {
  if (roundOf(state, state.view).proposal || isViewLost(state)) return undefined;
  const justified = justifiedParent(state, state.view);
  if (justified.kind === "unjustified") return undefined;
  const { parent } = justified;
  if (followsFailedView(state, parent)) return undefined;
  if (parent.closing || isGovernanceDue(state, parent)) return undefined;
  const paced = mayPaceUntil(state, parent);
  if (parent.hash !== state.finalized.hash) return paced;
  const idle = mayIdleUntil(state, parent);
  return Math.max(Math.min(idle, dueSince(state, parent.hash) ?? idle), paced ?? 0);
}

function isGovernanceDue(state: State, parent: Parent): boolean {
  if (state.governance.length === 0) return false;
  const chain = ancestry(state, parent.hash);
  return selectGovernance(state, parent.hash, chain.kind === "whole" ? chain.blocks : []).length > 0;
}

/** Returns when this member gives up on the view: one timeout after the leader had reason to propose. */
function computeViewDeadline(draft: Draft): number {
  const { state, time } = draft;
  const idle = idleUntil(state);
  if (idle === undefined || idle <= time.monotonic) {
    // The timeout starts with the first reason to propose; a second reason does not restart it.
    state.busyFrom ??= Math.max(state.enteredAt, Math.min(idle ?? time.monotonic, time.monotonic));
    // Failed aggregators must not cost a correct leader its view.
    const fallback = roundOf(state, state.view).own.notarize === undefined ? 0 : fallbackMs(state);
    return state.busyFrom + currentTimeout(state) + fallback;
  }
  state.busyFrom = undefined;
  return idle + currentTimeout(state);
}

/**
 * Makes this member patient for as long as something is overdue. That may end within the view, when its parent becomes
 * final: otherwise one full timeout would make the next payments overdue, and so on for as long as a leader is mute.
 */
function noticeOverdue(draft: Draft): void {
  const { state, time } = draft;
  const wasPatient = state.isPatient;
  trackWaitingChanges(draft);
  state.isPatient = isOverdue(state, time.monotonic);
  if (state.isPatient && !wasPatient) summonToView(draft);
}

/** Keeps the view timer at the view's deadline. Gives up at once on a leader known to be silent or gone. */
export function updateViewTimers(draft: Draft): void {
  const { state, time, effects } = draft;
  if (!state.started) return;
  noticeOverdue(draft);
  const round = roundOf(state, state.view);
  if (!round.proposal && maySign(state)) {
    if (state.gone.has(round.leader)) abandonView(draft, state.view, "leader-gone");
    else if (isLeaderSilent(state, time.monotonic, currentTimeout(state)))
      abandonView(draft, state.view, "leader-silent");
  }
  if (hasTurnFailed(state) && maySign(state)) abandonView(draft, state.view, "turn-failed");
  if (round.giveUp === undefined) {
    const next = computeViewDeadline(draft);
    // The deadline moves only when the view waits for something else. A proposal in time does not postpone it.
    if (state.viewDeadline === undefined || Math.abs(next - state.viewDeadline) >= 1) {
      state.viewDeadline = next;
      // The first resend moves with the deadline: a view that idles has nothing to repeat.
      if (state.resends === 0) state.resends = undefined;
      effects.push({
        kind: "set-timer",
        timer: "view",
        view: state.view,
        milliseconds: Math.max(0, next - time.monotonic),
      });
    }
  }
  if (state.resends === undefined) {
    state.resends = 0;
    const milliseconds = firstResendDelayMs(state, time.monotonic);
    effects.push({ kind: "set-timer", timer: "resend", view: state.view, milliseconds });
  }
}

/** Resend interval in a long view: a returning member learns of the view within this time. */
const resendIntervalMs = 1_000;

/**
 * Returns the time to the first resend, ms: three quarters of the way to the view's deadline. By then most views have
 * ended, and it is still before a nullification can hide what a peer misses.
 */
function firstResendDelayMs(state: State, now: number): number {
  const timeout = currentTimeout(state);
  return Math.max(0, (state.viewDeadline ?? now) - now - timeout + Math.min(0.75 * timeout, resendIntervalMs));
}

export function onViewTimer(draft: Draft): void {
  const { state, time, effects } = draft;
  const round = roundOf(state, state.view);
  if (round.giveUp !== undefined) return;
  noticeOverdue(draft);
  const due = computeViewDeadline(draft);
  if (time.monotonic + 1 < due) {
    state.viewDeadline = undefined;
    return;
  }
  effects.push({ kind: "observe", event: { kind: "timed-out", view: state.view, leader: round.leader } });
  recordTimeout(draft, currentTimeout(state), areAllPatient(state));
  abandonView(draft, state.view, "timeout");
}

/**
 * Number of newest views that the first resend and the later ones repeat. Peers ask for older views (`fetch-views`).
 */
const firstResendViews = 32;
const laterResendViews = 4;

export function onResendTimer(draft: Draft): void {
  const { state, effects } = draft;
  // A member that is behind passes the views of a failed turn one by one, and needs the certificate of each.
  const later = state.config.preferred ? longTurnViews : laterResendViews;
  rebroadcastRecent(draft, state.resends === 0 ? firstResendViews : later);
  state.resends = (state.resends ?? 0) + 1;
  state.fetchingViews = false;
  effects.push({ kind: "set-timer", timer: "resend", view: state.view, milliseconds: resendIntervalMs });
}

/** Sends again what a peer may have missed: own votes, and the certificates that lead to this view. */
export function rebroadcastRecent(draft: Draft, views = firstResendViews): void {
  const { state, effects } = draft;
  const to = resendRecipients(state);
  const broadcast = (message: Broadcast) =>
    effects.push({ kind: "broadcast", message, ...(to && message.kind === "certificate" && { to }) });
  if (state.finalized.certificate) broadcast({ kind: "certificate", certificate: state.finalized.certificate });
  for (const view of newestViews(state, views)) {
    const round = roundOf(state, view);
    if (round.notarization) broadcast({ kind: "certificate", certificate: round.notarization });
    if (round.nullification) broadcast({ kind: "certificate", certificate: round.nullification });
    for (const kind of ["notarize", "nullify", "finalize"] as const) {
      const own = state.self === undefined ? undefined : round.votes[kind].get(state.self);
      if (own && (!usesAggregators(state.config) || isUnanswered(state, own))) broadcast({ kind: "vote", vote: own });
    }
    if (round.own.proposed && round.proposal) broadcast({ kind: "proposal", proposal: round.proposal });
  }
  for (const slot of state.coverage.slots.values()) {
    const own = state.self === undefined ? undefined : slot.get(state.self);
    if (own) broadcast({ kind: "region-vote", vote: own });
  }
}

/** Returns the newest `count` views, none below the finalized one. */
function newestViews(state: State, count: number): readonly View[] {
  const first = Math.max(state.finalized.view, state.view - count + 1, 1);
  return Array.from({ length: Math.max(0, state.view - first + 1) }, (_, i) => toView(first + i));
}
