/**
 * Turns finalize votes into few finalizations in a set with aggregators, because each one may cost every member a
 * verification. Usually there are two: one as soon as it can settle the block, and one with the late votes.
 */

import { assert } from "../../../lib/assert.ts";
import { needsSignOfLife } from "../member-activity.ts";
import { uncoveredRegions } from "../regions/coverage.ts";
import { type Draft, newestExecuted, roundOf, type State, updateRound } from "../state.ts";
import type { Ballot, Certificate, SeatIndex } from "../types.ts";
import { voteGraceMs } from "../vote-grace-period.ts";
import { powerOf } from "../voting-power.ts";
import { isAggregator } from "./aggregators.ts";
import { setDeadline } from "./deadlines.ts";

/** Returns how long votes wait for more, ms: about one view, and far less than it takes to suspect a region. */
export function gatherMs({ pacemaker, config }: State): number {
  const limit = config.parameters.suspectAfter / 4;
  return Math.max(voteGraceMs, Math.min(pacemaker.viewDuration?.mean ?? limit, limit));
}

/** Returns a test for seats whose signature a required region, degraded or not, lacks in the finalization. */
export function lackedBy({ config }: State, { signers }: Certificate): (seat: SeatIndex) => boolean {
  const regions = new Set(uncoveredRegions(config, { modeSeq: 0, degraded: [] }, signers));
  return (seat) => regions.has(config.members[seat]?.region ?? "") && !signers.includes(seat);
}

/** Returns whether another finalization of a block is worth a verification: for a region, or as a sign of life. */
export function improvesOn(state: State, held: Certificate, { view, signers }: Certificate): boolean {
  if (signers.length > held.signers.length && signers.some((seat) => needsSignOfLife(state, seat, view))) return true;
  return signers.some(lackedBy(state, held));
}

/**
 * Hands the finalize votes that the block's finalization lacks to the verifier, as one sum: when they complete the
 * required regions or the whole set, or when they have waited (`isDue`).
 */
export function gatherFinalizeVotes(
  draft: Draft,
  { view, block }: Pick<Ballot, "view" | "block">,
  isDue = false,
): void {
  const { state, effects } = draft;
  const { config } = state;
  const { finalization: held, assembling, votes: received } = roundOf(state, view);
  if (held) {
    // Late votes can extend only the block that is already final.
    if (held.block !== block) return;
  } else {
    if (assembling.finalize) return;
    if (view <= state.finalized.view) return;
    if (powerOf(config, received.finalize.keys()) < state.totals.quorum) return;
  }
  const signed = new Set(held?.signers);
  const late = [...received.finalize.values()].filter((vote) => vote.block === block && !signed.has(vote.signer));
  if (late.length === 0) return;
  const isWanted = held && !isAggregator(state, view) ? fallbackSigners(state, held) : () => true;
  const votes = late.filter(({ signer }) => isWanted(signer));
  const signers = [...signed, ...votes.map(({ signer }) => signer)];
  if (votes.length === 0 || powerOf(config, signers) < state.totals.quorum) return;
  const isSettling = held !== undefined && settles(state, held.signers);
  const completesRegions = !isSettling && settles(state, signers);
  if (!isDue && !completesRegions && powerOf(config, signers) < state.totals.total)
    return setDeadline(draft, { kind: "gather", view, block }, gatherMs(state));
  assert(new Set(signers).size === signers.length, "a seat signs once");
  if (held) {
    effects.push({ kind: "extend", certificate: held, votes });
    return;
  }
  updateRound(draft, view, { assembling: { ...assembling, finalize: true } });
  effects.push({ kind: "assemble", ballot: { kind: "finalize", epoch: config.epoch, view, block }, votes });
}

/**
 * Returns a test for the late votes that a member adds although it is no aggregator. Its own counts only once it went to
 * all: otherwise the member alone would see its region covered, and never fall back.
 */
function fallbackSigners(state: State, held: Certificate): (seat: SeatIndex) => boolean {
  const isLacked = lackedBy(state, held);
  const awaitsAggregators = state.deadlines.some(({ kind, view }) => kind === "finalize" && view === held.view);
  return (seat) => isLacked(seat) && !(seat === state.self && awaitsAggregators);
}

function settles(state: State, signers: readonly SeatIndex[]): boolean {
  const current = newestExecuted(state)?.coverage;
  return current !== undefined && uncoveredRegions(state.config, current, signers).length === 0;
}
