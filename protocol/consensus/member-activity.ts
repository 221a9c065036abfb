/**
 * Signs of life (internals/consensus.md, Signs of life). Most votes are never verified on their own, and those beyond
 * the quorum not at all. So a vote counts only while another signature of its member was verified a moment ago.
 * With aggregators a member receives few votes, and the signers of finalizations count instead.
 */

import { hasGrown } from "./full-timeout.ts";
import { turnsBetween } from "./leader-election.ts";
import { livenessWindowViews, tickMs, usesAggregators } from "./parameters.ts";
import { byNextSeats, type Draft, type MemberActivity, roundOf, type State } from "./state.ts";
import type { Certificate, EpochConfig, SeatIndex, Verified, View, Vote } from "./types.ts";
import { view as toView } from "./types.ts";
import { powerOf } from "./voting-power.ts";

/** How long a verified signature vouches for its member's votes. Verifying each would cost a millisecond per vote. */
const vouchMs = 2_000;

/** Views without its signature in a certificate after which a member sends a vote to all, so that it stays live. */
export const maxUnseenViews = livenessWindowViews - 2;

/** Returns whether the member's unverified votes count as signs of life. `now`: monotonic ms. */
export function isVouchedFor({ config, self, verifiedAt, pacemaker }: State, seat: SeatIndex, now: number): boolean {
  const validMs = vouchMs * pacemaker.slowdown + (usesAggregators(config) ? tickMs(config.parameters) : 0);
  return seat === self || now - (verifiedAt.get(seat) ?? Number.NEGATIVE_INFINITY) < validMs;
}

/** Returns whether the member's signature of this view is news: every other view suffices while views are short. */
export function needsSignOfLife(state: State, seat: SeatIndex, view: View): boolean {
  const seen = seat === state.self ? state.seenIn : (state.activity.get(seat)?.view ?? 0);
  const isOld = state.enteredAt - (state.verifiedAt.get(seat) ?? Number.NEGATIVE_INFINITY) >= vouchMs / 2;
  return isCurrentView(state, view) && (view - seen >= 2 || isOld);
}

/** Returns whether the member was seen so recently that the aggregators' next finalization will show it in time. */
function isSeenByAggregators({ state, time }: Draft, seat: SeatIndex, view: View): boolean {
  const last = state.activity.get(seat);
  if (!last || !usesAggregators(state.config)) return false;
  return view - last.view < maxUnseenViews - 1 && time.monotonic - last.at < vouchMs + tickMs(state.config.parameters);
}

/** Counts an unverified vote as a sign of life, or has it verified first. Repeating an old vote proves nothing. */
export function recordVoteActivity(draft: Draft, vote: Vote): void {
  const { state, time, effects } = draft;
  if (isVouchedFor(state, vote.signer, time.monotonic)) return recordActivity(draft, vote.signer, vote.view);
  if (isSeenByAggregators(draft, vote.signer, vote.view)) return;
  if (isCurrentView(state, vote.view) || vote.view > (state.activity.get(vote.signer)?.view ?? 0))
    effects.push({ kind: "verify-activity", vote });
}

export function onActivityVerified(draft: Draft, { epoch, signer, view }: Verified<Vote>): void {
  if (epoch !== draft.state.config.epoch) return;
  vouchFor(draft, [signer]);
  recordActivity(draft, signer, view);
}

/** Lets a current finalization vouch for its signers, so that most members need no verification of their own. */
export function recordSigners(draft: Draft, { kind, view, signers }: Verified<Certificate>): void {
  const { state, time } = draft;
  const isAggregated = usesAggregators(state.config);
  // With aggregators BLS keys sign nullifications too, which show who is alive while nothing becomes final.
  const showsLife = kind === "finalize" || (kind === "nullify" && isAggregated);
  if (!showsLife || !isCurrentView(state, view)) return;
  vouchFor(draft, signers);
  if (!isAggregated) return;
  const activity = new Map(state.activity);
  const seen = { at: time.monotonic, view, currentAt: time.monotonic };
  for (const seat of signers) if ((activity.get(seat)?.view ?? 0) <= view) activity.set(seat, seen);
  state.activity = activity;
  if (view > state.seenIn && signers.some((seat) => seat === state.self)) state.seenIn = view;
}

function vouchFor({ state, time }: Draft, seats: readonly SeatIndex[]): void {
  const verifiedAt = new Map(state.verifiedAt);
  for (const seat of seats) verifiedAt.set(seat, time.monotonic);
  state.verifiedAt = verifiedAt;
}

/** A member that receives nothing, or whose messages arrive only through a faulty member, votes in views long past. */
const isCurrentView = (state: State, view: View): boolean => view + silentViewsOf(state) >= state.view;

/** Signs of life that come through aggregators are some views old. */
const silentViewsOf = ({ config }: State): number =>
  config.parameters.silentViews + (usesAggregators(config) ? maxUnseenViews : 0);

/** View 0 marks a member that was silent when the epoch began. */
const hasMissedViews = (state: State, last: MemberActivity): boolean =>
  last.view === 0 || !isCurrentView(state, last.view);

/**
 * Returns the previous epoch's silent members by the seats of the next, whose first turns would each cost a timeout.
 * A member that misses more than F power has itself been cut off, and knows nothing of the others.
 */
export function carryOverSilence(config: EpochConfig, previous: State | undefined): State["activity"] {
  if (!previous) return new Map();
  const silent = new Map(
    previous.activity.entries().filter(([seat, last]) => seat !== previous.self && hasMissedViews(previous, last)),
  );
  if (powerOf(previous.config, silent.keys()) > previous.totals.fault) return new Map();
  const carried = byNextSeats(silent, previous.config, config);
  return new Map(carried.entries().map(([seat, last]) => [seat, { ...last, view: toView(0) }]));
}

/** Records that the member signed something now, and the newest view that it signed for. */
export function recordActivity(draft: Draft, from: SeatIndex, view: View): void {
  const { state, time } = draft;
  const last = state.activity.get(from);
  const isCurrent = isCurrentView(state, view);
  if (isCurrent && last && from !== state.self && !isSeenByAggregators(draft, from, view))
    resetTimeoutOnRejoin(draft, last.currentAt);
  // One vote for a view far ahead must not keep its member alive until then.
  const newest = toView(Math.max(last?.view ?? 0, Math.min(view, state.view + 1)));
  const currentAt = isCurrent || !last ? time.monotonic : last.currentAt;
  state.activity = new Map(state.activity).set(from, { at: time.monotonic, view: newest, currentAt });
}

/**
 * Resets the timeout and the view's clock when a member returns: the timeout had grown because of its absence. The
 * member must have been away for most of the time since the last finalization. So a member that comes and goes can do
 * this ever more rarely, and timeouts still grow as long as a slow network needs.
 */
function resetTimeoutOnRejoin({ state, time }: Draft, lastCurrentAt: number): void {
  const doubled = turnsBetween(state.config, Math.max(state.finalized.view, state.pacedFrom), state.view) > 2;
  if (!doubled || time.monotonic - lastCurrentAt < 0.75 * (time.monotonic - state.finalAt)) return;
  // The timeout would be the same afterwards, and the view only longer.
  if (state.isPatient && !hasGrown(state)) return;
  state.pacedFrom = state.view;
  state.fullFailures = 0;
  state.needs = new Map();
  state.enteredAt = time.monotonic;
  state.busyFrom = undefined;
  state.viewDeadline = undefined;
  state.resends = undefined;
}

/**
 * Returns whether the current view's leader is known to be silent: it signed nothing for a timeout, and either for
 * `silentViews` views or in its own last turn. Faulty leaders can keep a correct member from signing, by withholding
 * their batches from it. So a patient member skips only one that has signed nothing since it was waited for in full.
 */
export function isLeaderSilent(state: State, now: number, timeout: number): boolean {
  const { leader } = roundOf(state, state.view);
  const last = state.activity.get(leader);
  if (leader === state.self || last === undefined || now - last.at <= timeout) return false;
  if (state.isPatient)
    return state.rounds
      .values()
      .some((round) => round.leader === leader && round.view > last.view && round.hadFullTimeout);
  if (hasMissedViews(state, last)) return true;
  for (let view = last.view + 1; view < state.view; view++)
    if (roundOf(state, toView(view)).leader === leader) return true;
  return false;
}
