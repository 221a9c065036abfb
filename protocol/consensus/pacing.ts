/** The view's timers: when the view times out, how long it may idle, and when messages are sent again. */
import { justifiedParent, type Parent } from "./chain.ts";
import { dueGovernance } from "./governance.ts";
import { viewTimeout } from "./pacemaker.ts";
import { dueSince } from "./payload.ts";
import { powerOf } from "./power.ts";
import { type Draft, maySign, roundOf, type State } from "./state.ts";
import type { Broadcast, View } from "./types.ts";
import { view as toView } from "./types.ts";
import { giveUp, leaderIsSilent } from "./vote.ts";

/**
 * Returns the current view's timeout in milliseconds. It doubles with each view since the last finalization, nullified
 * or not, and begins anew when a member comes back. Once members with more than F power have given up on the view, one
 * of them is correct, and the timeout is only that of a first view.
 */
export function currentTimeout(state: State): number {
  const { pacemaker, config, self, totals, view, finalized, pacedFrom } = state;
  const isLost = powerOf(config, roundOf(state, view).votes.nullify.keys()) > totals.fault;
  const timeout = viewTimeout(pacemaker, config, self, isLost ? 0 : view - Math.max(finalized.view, pacedFrom));
  // A distant leader hears of the view later, and its block comes later. It could feign that, so this has a limit.
  const distance = pacemaker.roundTrips.get(roundOf(state, view).leader)?.mean ?? 0;
  const { minTimeout, maxTimeout } = config.parameters;
  return Math.min(maxTimeout, timeout + Math.min(distance, 2 * minTimeout));
}

/**
 * Returns whether views have passed since the parent became final. Then nobody idles, so that it soon shows whether
 * blocks are final again.
 */
export function isOverdue({ view, finalized }: State, parent: Parent): boolean {
  return parent.hash === finalized.hash && view > finalized.view + 1;
}

/**
 * Returns the monotonic time until which the swarm may idle, or undefined if it may not. A batch, an unfinalized block
 * or a closing epoch ends idling (internals/consensus.md, Idling).
 */
function idleUntil(state: State): number | undefined {
  if (roundOf(state, state.view).proposal) return undefined;
  const justified = justifiedParent(state, state.view);
  if (justified.kind === "unjustified") return undefined;
  const { parent } = justified;
  if (isOverdue(state, parent)) return undefined;
  if (parent.hash !== state.finalized.hash || parent.closing) return undefined;
  if (dueGovernance(state, parent.hash, []).length > 0) return undefined;
  const { idleInterval, settleInterval } = state.config.parameters;
  const payments = state.coverage.unsettled.some((entry) => entry.payments);
  const idle = state.enteredAt + (payments ? Math.min(settleInterval, idleInterval) : idleInterval);
  return Math.min(idle, dueSince(state, parent.hash) ?? idle);
}

/** Returns when this member gives up on the view: one timeout after the leader had reason to propose. */
function deadline(draft: Draft): number {
  const { state, time } = draft;
  const idle = idleUntil(state);
  if (idle === undefined || idle <= time.monotonic) {
    // The timeout starts with the first reason to propose; a second reason does not restart it.
    state.busyFrom ??= Math.max(state.enteredAt, Math.min(idle ?? time.monotonic, time.monotonic));
    return state.busyFrom + currentTimeout(state);
  }
  state.busyFrom = undefined;
  return idle + currentTimeout(state);
}

/** Keeps the view timer at the view's deadline. Gives up at once on a leader known to be silent or gone. */
export function keepTime(draft: Draft): void {
  const { state, time, effects } = draft;
  if (!state.started) return;
  const round = roundOf(state, state.view);
  if (!round.proposal && maySign(state)) {
    if (state.gone.has(round.leader)) giveUp(draft, state.view, "leader-gone");
    else if (leaderIsSilent(state, time.monotonic, currentTimeout(state))) giveUp(draft, state.view, "leader-silent");
  }
  if (round.giveUp === undefined) {
    const next = deadline(draft);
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
    const milliseconds = firstResend(state, time.monotonic);
    effects.push({ kind: "set-timer", timer: "resend", view: state.view, milliseconds });
  }
}

/** Interval at which a view that lasts is repeated, ms: a member that comes back hears of it within this time. */
const resendTime = 1_000;

/**
 * Returns the time to the first resend, ms: three quarters of the way to the view's deadline. By then most views have
 * ended, and it is still before a nullification can hide what a peer misses.
 */
function firstResend(state: State, now: number): number {
  const timeout = currentTimeout(state);
  return Math.max(0, (state.viewDeadline ?? now) - now - timeout + Math.min(0.75 * timeout, resendTime));
}

export function viewTimerFired(draft: Draft): void {
  const { state, time, effects } = draft;
  const round = roundOf(state, state.view);
  if (round.giveUp !== undefined) return;
  const due = deadline(draft);
  if (time.monotonic + 1 < due) {
    state.viewDeadline = undefined;
    return;
  }
  effects.push({ kind: "observe", event: { kind: "timed-out", view: state.view, leader: round.leader } });
  giveUp(draft, state.view, "timeout");
}

/**
 * Number of newest views that the first resend and the later ones repeat. Peers ask for older views (`fetch-views`).
 */
const resentFirst = 32;
const resentLater = 4;

export function resendTimerFired(draft: Draft): void {
  const { state, effects } = draft;
  sayAgain(draft, state.resends === 0 ? resentFirst : resentLater);
  state.resends = (state.resends ?? 0) + 1;
  state.fetchingViews = false;
  effects.push({ kind: "set-timer", timer: "resend", view: state.view, milliseconds: resendTime });
}

/** Sends again what a peer may have missed: own votes, and the certificates that lead to this view. */
export function sayAgain(draft: Draft, views = resentFirst): void {
  const { state, effects } = draft;
  const say = (message: Broadcast) => effects.push({ kind: "broadcast", message });
  if (state.finalized.certificate) say({ kind: "certificate", certificate: state.finalized.certificate });
  for (const view of newestViews(state, views)) {
    const round = roundOf(state, view);
    if (round.notarization) say({ kind: "certificate", certificate: round.notarization });
    if (round.nullification) say({ kind: "certificate", certificate: round.nullification });
    for (const kind of ["notarize", "nullify", "finalize"] as const) {
      const own = state.self === undefined ? undefined : round.votes[kind].get(state.self);
      if (own) say({ kind: "vote", vote: own });
    }
    if (round.own.proposed && round.proposal) say({ kind: "proposal", proposal: round.proposal });
  }
  for (const slot of state.coverage.slots.values()) {
    const own = state.self === undefined ? undefined : slot.get(state.self);
    if (own) say({ kind: "region-vote", vote: own });
  }
}

/** Returns the newest `count` views, none below the finalized one. */
function newestViews(state: State, count: number): readonly View[] {
  const first = Math.max(state.finalized.view, state.view - count + 1, 1);
  return Array.from({ length: Math.max(0, state.view - first + 1) }, (_, i) => toView(first + i));
}
