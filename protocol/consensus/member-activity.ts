/**
 * Signs of life (internals/consensus.md, Signs of life). Most votes are never verified on their own, and those beyond
 * the quorum not at all. So a vote counts only while another signature of its member was verified a moment ago.
 */
import { type Draft, roundOf, type State } from "./state.ts";
import type { Certificate, SeatIndex, Verified, View, Vote } from "./types.ts";
import { view as toView } from "./types.ts";

/** How long a verified signature vouches for its member's votes. Verifying each would cost a millisecond per vote. */
const vouchMs = 2_000;

/** Returns whether the member's unverified votes count as signs of life. `now`: monotonic ms. */
export function isVouchedFor({ self, verifiedAt }: State, seat: SeatIndex, now: number): boolean {
  return seat === self || now - (verifiedAt.get(seat) ?? Number.NEGATIVE_INFINITY) < vouchMs;
}

/** Counts an unverified vote as a sign of life, or has it verified first. Repeating an old vote proves nothing. */
export function recordVoteActivity(draft: Draft, vote: Vote): void {
  const { state, time, effects } = draft;
  if (isVouchedFor(state, vote.signer, time.monotonic)) return recordActivity(draft, vote.signer, vote.view);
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
  if (kind === "finalize" && isCurrentView(draft.state, view)) vouchFor(draft, signers);
}

function vouchFor({ state, time }: Draft, seats: readonly SeatIndex[]): void {
  const verifiedAt = new Map(state.verifiedAt);
  for (const seat of seats) verifiedAt.set(seat, time.monotonic);
  state.verifiedAt = verifiedAt;
}

/** A member that receives nothing, or whose messages arrive only through a faulty member, votes in views long past. */
const isCurrentView = (state: State, view: View): boolean => view + state.config.parameters.silentViews >= state.view;

/** Records that the member signed something now, and the newest view that it signed for. */
export function recordActivity(draft: Draft, from: SeatIndex, view: View): void {
  const { state, time } = draft;
  const last = state.activity.get(from);
  const isCurrent = isCurrentView(state, view);
  if (isCurrent && last && from !== state.self) resetTimeoutOnRejoin(draft, last.currentAt);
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
  const doubled = state.view - Math.max(state.finalized.view, state.pacedFrom) > 2;
  if (!doubled || time.monotonic - lastCurrentAt < 0.75 * (time.monotonic - state.finalAt)) return;
  state.pacedFrom = state.view;
  state.enteredAt = time.monotonic;
  state.busyFrom = undefined;
  state.viewDeadline = undefined;
  state.resends = undefined;
}

/**
 * Returns whether the current view's leader is known to be silent: it signed nothing for a timeout, and either for
 * `silentViews` views or in its own last turn.
 */
export function isLeaderSilent(state: State, now: number, timeout: number): boolean {
  const { leader } = roundOf(state, state.view);
  const last = state.activity.get(leader);
  if (leader === state.self || last === undefined || now - last.at <= timeout) return false;
  if (state.view - last.view > state.config.parameters.silentViews) return true;
  for (let view = last.view + 1; view < state.view; view++)
    if (roundOf(state, toView(view)).leader === leader) return true;
  return false;
}
