/** Decides who receives this member's votes: the view's aggregators, or all members if these fail it. */

import { capTimeout } from "../full-timeout.ts";
import { maxUnseenViews } from "../member-activity.ts";
import { viewTimeout } from "../pacemaker.ts";
import { usesAggregators } from "../parameters.ts";
import { isRegionPresent } from "../regions/coverage.ts";
import { type Draft, roundOf, type State, updateRound } from "../state.ts";
import { type Ballot, type SeatIndex, seatIndex, type Vote } from "../types.ts";
import { aggregatorsOf, isAggregator } from "./aggregators.ts";
import { setDeadline, takeDueDeadlines } from "./deadlines.ts";
import { gatherFinalizeVotes, gatherMs, lackedBy } from "./finalize-votes.ts";

/** Returns how long a vote waits for its aggregators, ms. It does not double: the fallback must precede any timeout. */
export function fallbackMs(state: State): number {
  const { pacemaker, config, self } = state;
  return usesAggregators(config) ? 0.75 * capTimeout(state, viewTimeout(pacemaker, config, self, 0)) : 0;
}

/** Returns the recipients of a vote that is being cast; undefined for all members. */
export function routeVote(draft: Draft, { kind, view, block }: Ballot): readonly SeatIndex[] | undefined {
  const { state } = draft;
  if (!usesAggregators(state.config)) return undefined;
  const aggregators = aggregatorsOf(state.config, view);
  const isUnseen = view - state.seenIn >= maxUnseenViews;
  const isLeftOut = kind === "finalize" && isOwnRegionMissed(state);
  if (kind === "nullify" || isUnseen || isLeftOut || aggregators.every((seat) => state.gone.has(seat))) {
    if (isUnseen) state.seenIn = view;
    return undefined;
  }
  setDeadline(draft, { kind, view, block }, fallbackMs(state) + (kind === "finalize" ? gatherMs(state) : 0));
  return aggregators.filter((seat) => seat !== state.self);
}

/** Returns whether this member's region is on its way to being suspected. */
function isOwnRegionMissed({ config, coverage, self }: State): boolean {
  const region = config.members[self ?? -1]?.region ?? "";
  return !isRegionPresent({ ...coverage, covered: true }, config, region);
}

export function onAggregationTimer(draft: Draft): void {
  const { state, effects } = draft;
  for (const deadline of takeDueDeadlines(draft)) {
    if (deadline.kind === "gather") {
      gatherFinalizeVotes(draft, deadline, true);
      continue;
    }
    // A vote that still waits for the disk is repeated by the `resend` timer.
    const vote =
      state.self === undefined ? undefined : roundOf(state, deadline.view).votes[deadline.kind].get(state.self);
    if (!vote || !isUnanswered(state, vote)) continue;
    effects.push({ kind: "broadcast", message: { kind: "vote", vote } });
    effects.push({ kind: "observe", event: { kind: "vote-fallback", view: vote.view } });
    if (vote.kind === "finalize") gatherFinalizeVotes(draft, vote);
  }
}

/** Returns whether an own vote is still needed: for a certificate, or for this member's region in the finalization. */
export function isUnanswered(state: State, { kind, view, signer }: Vote): boolean {
  const { notarization, nullification, finalization } = roundOf(state, view);
  if (finalization) return kind === "finalize" && lackedBy(state, finalization)(signer);
  return view > state.finalized.view && !nullification && !(kind === "notarize" && notarization);
}

/** Minimum time between answers to one vote, ms. It is below the resend interval, so a lost answer is repeated. */
const answerIntervalMs = 500;

/**
 * Answers a vote that fell back to all with its certificate, if this member is one of the few that serve its signer. A
 * faulty aggregator may have sent that to so many members that the votes of the rest are no quorum.
 */
export function answerFallback(draft: Draft, { kind, view, signer }: Vote): void {
  const { state, effects, time } = draft;
  if (!usesAggregators(state.config) || kind === "nullify" || isAggregator(state, view)) return;
  const certificate = state.rounds.get(view)?.[kind === "notarize" ? "notarization" : "finalization"];
  if (!certificate || !(resendRecipients(state)?.includes(signer) ?? signer !== state.self)) return;
  const { answeredAt } = roundOf(state, view);
  const key = `${kind} ${signer}` as const;
  if (time.monotonic - (answeredAt?.get(key) ?? Number.NEGATIVE_INFINITY) < answerIntervalMs) return;
  updateRound(draft, view, { answeredAt: new Map(answeredAt).set(key, time.monotonic) });
  effects.push({ kind: "broadcast", message: { kind: "certificate", certificate }, to: [signer] });
}

/** Number of peers to which a member that is no aggregator repeats certificates. */
const resendFanout = 4;

/**
 * Returns who receives the certificates that this member repeats; undefined for all. Most members hold the same ones, so
 * each serves a few peers, and other ones each time.
 */
export function resendRecipients(state: State): readonly SeatIndex[] | undefined {
  const { config, self, view, resends = 0 } = state;
  if (!usesAggregators(config) || isAggregator(state, view)) return undefined;
  const { length } = config.members;
  // Neighbouring seats share a region and fail together, so the recipients are spread over the set.
  const stride = Math.ceil(length / resendFanout);
  const first = (self ?? 0) + view + resends;
  const seats = Array.from({ length: resendFanout }, (_, i) => seatIndex((first + i * stride) % length));
  return seats.filter((seat) => seat !== self);
}
