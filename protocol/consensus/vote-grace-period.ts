/**
 * Waits briefly for finalize votes beyond the quorum. Settlement usually needs a signature from every region, and each
 * vote that arrives after the finalization costs every member one more verification (about 1 ms). After one late vote a
 * member is not waited for until its votes are in time again, so a dead or distant member delays only one finalization.
 */
import { addsCoverage } from "./regions/coverage.ts";
import { type Draft, roundOf, updateRound } from "./state.ts";
import type { SeatIndex, View, Vote } from "./types.ts";

/**
 * Longest wait after the quorum's last vote, ms: a few verifications on a busy machine, less than a distant region's
 * round trip.
 */
export const voteGraceMs = 20;

/** Returns whether to keep waiting for votes that would add coverage. Sets the timer when the wait begins. */
export function shouldAwaitMoreVotes(draft: Draft, view: View, votes: readonly Vote[]): boolean {
  const { state, time, effects } = draft;
  const { quorumAt } = roundOf(state, view);
  const waited = quorumAt === undefined ? 0 : time.monotonic - quorumAt;
  if (quorumAt === undefined) updateRound(draft, view, { quorumAt: time.monotonic });
  const signers = votes.map((vote) => vote.signer);
  const missing = state.config.members
    .map((_, seat) => seat as SeatIndex)
    .filter((seat) => addsCoverage(state.config, signers, seat) && (state.lateness.get(seat) ?? 0) < voteGraceMs);
  if (missing.length > 0 && waited < voteGraceMs) {
    if (state.graceViews.has(view)) return true;
    state.graceViews = new Set(state.graceViews).add(view);
    // A system's timer may fire a millisecond early, and then nothing would happen until the next message.
    effects.push({ kind: "set-timer", timer: "gather", view, milliseconds: voteGraceMs + 1 });
    return true;
  }
  for (const seat of missing) setLateness(draft, seat, Number.POSITIVE_INFINITY);
  if (!state.graceViews.has(view)) return false;
  state.graceViews = new Set([...state.graceViews].filter((other) => other !== view));
  // Usually all votes have come, and the timer would fire in each view for nothing.
  if (state.graceViews.size === 0) effects.push({ kind: "clear-timer", timer: "gather" });
  return false;
}

/** Records how late a finalize vote came, which decides whether its signer is waited for next time. */
export function measureLateness(draft: Draft, { view, signer }: Vote): void {
  const { state, time } = draft;
  const { quorumAt } = roundOf(state, view);
  const late = quorumAt === undefined ? 0 : time.monotonic - quorumAt;
  if (late > 0 || state.lateness.has(signer)) setLateness(draft, signer, late);
}

function setLateness({ state }: Draft, seat: SeatIndex, milliseconds: number): void {
  state.lateness = new Map(state.lateness).set(seat, milliseconds);
}
