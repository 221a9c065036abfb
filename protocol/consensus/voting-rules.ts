/** Casts this member's votes (rules 1 to 5) and handles the others'. */

import { assert } from "../../lib/assert.ts";
import { answerFallback, routeVote } from "./aggregation/vote-routing.ts";
import { arePaymentsHeld, fetchMissingBatches, isPayloadHeld, withoutRepeated } from "./batch-index.ts";
import { ancestry, validateProposal } from "./block-tree.ts";
import { assembleIfQuorum, extendWithHeldVotes, fetchBlock, fetchViews } from "./certificate-handling.ts";
import { answerEarlyNullify } from "./certificate-relay.ts";
import { judgeBlockTime } from "./clock-skew.ts";
import { hasTurnFailed } from "./failed-turn.ts";
import { turnsBetween } from "./leader-election.ts";
import { onActivityVerified, recordVoteActivity } from "./member-activity.ts";
import { lateViews, usesAggregators } from "./parameters.ts";
import { addsCoverage } from "./regions/coverage.ts";
import { type Draft, earlyViews, ignoreInput, maySign, roundOf, type State, updateRound } from "./state.ts";
import { mayVoteFor, staysForConfirmation } from "./time-gap.ts";
import type { Ballot, Block, NullifyReason, SeatIndex, Verified, View, Vote, VoteKind } from "./types.ts";
import { view as toView, zeroDigest } from "./types.ts";
import { allowedByOwnVotes, findConflictingVote, type Round, withOwnVote } from "./view-state.ts";
import { measureLateness } from "./vote-grace-period.ts";

/** Maximum time that a finalize vote waits for payments of earlier blocks. */
const maxPayloadWaitMs = 1_000;

/** Casts the ballot if this member's own votes allow it. Votes of a view leave only from here. */
function castVote(draft: Draft, kind: VoteKind, view: View, block: Block | undefined, reason?: NullifyReason): boolean {
  const { state, effects } = draft;
  const round = roundOf(state, view);
  const ballot: Ballot = { kind, epoch: state.config.epoch, view, block: block?.hash ?? zeroDigest };
  if (!maySign(state) || !allowedByOwnVotes(round.own, ballot)) return false;
  assertJustified(state, round, kind, block);
  updateRound(draft, view, { own: withOwnVote(round.own, ballot) });
  const to = routeVote(draft, ballot);
  effects.push({ kind: "cast", ballot, block, reason, ...(to && { to }) });
  return true;
}

/** Asserts what the rules have established before a vote. The signing guard checks rules 1 and 2 a second time. */
function assertJustified(state: State, round: Round, kind: VoteKind, block: Block | undefined): void {
  if (kind !== "finalize") assert(round.view >= state.view, "only a finalize vote is cast in a view that was left");
  if (round.view > state.view) assert(kind === "nullify", "only a nullify vote is cast ahead of its view");
  if (kind === "nullify") return assert(round.giveUp !== undefined, "a view is given up for a reason");
  assert(block?.header.view === round.view, "a vote names a block of its view");
  if (kind === "notarize") return assert(block.header.proposer === round.leader, "only the leader's block gets a vote");
  const certificate = round.notarization ?? round.finalization;
  assert(certificate?.block === block.hash, "only a notarized block gets a finalize vote");
}

/** Votes for the proposal of the current view once it is valid and its payload is held. Gives up on an invalid one. */
export function notarizeCurrent(draft: Draft): void {
  const { state, time } = draft;
  const round = roundOf(state, state.view);
  const { proposal } = round;
  if (!proposal || round.own.notarize !== undefined || round.own.nullify || round.giveUp) return;
  const validity = validateProposal(state, proposal);
  if (validity.kind === "invalid") return abandonView(draft, state.view, "invalid-proposal");
  if (validity.kind === "wait") {
    if (validity.for === "certificate") fetchViews(draft, round.leader, proposal.block.header.parentView);
    if (validity.missing !== undefined) fetchBlock(draft, validity.missing, [round.leader]);
    return;
  }
  // It does not give up on the view: if a quorum has room, this member follows, and still signs for its region.
  if (state.reserveOnly && proposal.block.body.batches.length > 0) return;
  // Honest leaders order no batch twice, unless they forgot it in a restart. Only the leader may have the block's other
  // batches, and its next blocks repeat the old one too. So they are fetched, and other leaders can order them.
  const fresh = withoutRepeated(state, proposal.block);
  if (!isPayloadHeld(state, fresh)) return fetchMissingBatches(draft, fresh, [round.leader]);
  // Checked last, so that batches which only a leader with a wrong clock holds reach the other leaders.
  const timing = judgeBlockTime(state, proposal.block, validity.parent, time);
  if (timing === "invalid") return abandonView(draft, state.view, "invalid-proposal");
  if (timing === "wait") return;
  if (!mayVoteFor(state, proposal.block.header, validity.parent, time)) return;
  if (fresh === proposal.block) castVote(draft, "notarize", state.view, proposal.block);
}

/** Records that this member gives up on the view. The nullify vote follows where the rules allow it. */
export function abandonView(draft: Draft, view: View, reason: NullifyReason): void {
  if (roundOf(draft.state, view).giveUp === undefined) updateRound(draft, view, { giveUp: reason });
}

/** Votes to skip the current view if this member gave up on it, unless it cast finalize there (rule 2). */
export function nullifyCurrent(draft: Draft): void {
  const { state, time } = draft;
  const round = roundOf(state, state.view);
  if (staysForConfirmation(state, round, time)) return;
  const { giveUp: reason } = round;
  if (reason !== undefined) castVote(draft, "nullify", state.view, undefined, reason);
  if (hasTurnFailed(state) && maySign(state)) nullifyRestOfTurn(draft);
}

/** Votes ahead, because skipping the views one after the other would take a message delay each. */
function nullifyRestOfTurn(draft: Draft): void {
  const { config, view: current } = draft.state;
  for (let view = current + 1; turnsBetween(config, current, view) === 0; view++) {
    abandonView(draft, toView(view), "turn-failed");
    castVote(draft, "nullify", toView(view), undefined, "turn-failed");
  }
}

/**
 * Votes to finalize notarized blocks (rule 3), also in views that were left and for the finalized block itself (rule 5),
 * because late signatures extend coverage. A finalization proves the notarization that its signers held. Without it a
 * member that is always last could never cover its region.
 */
export function finalizeNotarized(draft: Draft): void {
  const { state } = draft;
  if (state.lackingSince !== undefined && !lacksPayments(state)) state.lackingSince = undefined;
  for (let v = state.finalized.view; v < state.view; v++) {
    const round = state.rounds.get(toView(v));
    const proof = round?.notarization ?? round?.finalization;
    if (!round || !proof || round.own.finalize !== undefined || round.own.nullify) continue;
    const block = state.blocks.get(proof.block);
    if (!block) {
      if (v > state.finalized.view) fetchBlock(draft, proof.block, proof.signers);
      continue;
    }
    const isHere = block.hash === state.finalized.hash || arePaymentsHeld(state, block);
    if (!isHere) fetchMissingBatches(draft, block, proof.signers);
    else if (holdsPaymentsUpTo(draft, block, proof.signers) || hasPayloadWaitExpired(draft))
      castVote(draft, "finalize", round.view, block);
  }
}

/** Returns whether anything is missing for a finalize vote of some certified block. */
function lacksPayments(state: State): boolean {
  if (state.awaitedBatches.size > 0) return true;
  for (const { notarization, finalization } of state.rounds.values()) {
    const proof = notarization ?? finalization;
    if (!proof || proof.view <= state.finalized.view) continue;
    const chain = ancestry(state, proof.block);
    if (chain.kind === "missing") return true;
    if (chain.kind === "whole" && !chain.blocks.every((each) => arePaymentsHeld(state, each))) return true;
  }
  return false;
}

/**
 * Returns whether every payment up to this block is durable here, because a region that signs counts as having them all.
 * Whatever is missing is fetched.
 */
function holdsPaymentsUpTo(draft: Draft, block: Block, from: readonly SeatIndex[]): boolean {
  const { state } = draft;
  const chain = ancestry(state, block.hash);
  if (chain.kind === "missing") fetchBlock(draft, chain.hash, from);
  if (chain.kind !== "whole") return false;
  const lacking = chain.blocks.filter((each) => !arePaymentsHeld(state, each));
  for (const each of lacking) fetchMissingBatches(draft, each, from);
  const isWhole = lacking.length === 0 && state.awaitedBatches.size === 0;
  if (isWhole) state.lackingSince = undefined;
  return isWhole;
}

/**
 * Returns whether earlier payments have been missing for long enough to sign without them, until all are here. Otherwise
 * a member that withholds them from a few others could stop the chain, and a region that is always one block behind would
 * never sign. Signing only now and then is not enough: a quorum and the regions need signatures of the same block.
 */
function hasPayloadWaitExpired({ state, time }: Draft): boolean {
  state.lackingSince ??= time.monotonic;
  return time.monotonic - state.lackingSince >= maxPayloadWaitMs;
}

/** Records a member's vote. `from` is the sender: a vote of another signer is refused. */
export function receiveVote(draft: Draft, from: SeatIndex, vote: Vote): void {
  const { state } = draft;
  if (vote.epoch !== state.config.epoch) return ignoreInput(draft, "vote-of-another-epoch");
  if (vote.signer !== from || !state.config.members[vote.signer]) return ignoreInput(draft, "vote-not-by-its-sender");
  answerFallback(draft, vote);
  const isSuspect = state.forgers.has(from);
  if (!isSuspect) recordVoteActivity(draft, vote);
  recordVote(draft, vote, isSuspect);
}

/** Counts a genuine vote as a sign of life. That of a former forger may now enter a sum. */
export function onVoteVerifiedAlone(draft: Draft, vote: Verified<Vote>): void {
  const { config, forgers } = draft.state;
  onActivityVerified(draft, vote);
  if (vote.epoch === config.epoch && forgers.has(vote.signer)) recordVote(draft, vote, false);
}

/** `isSuspect`: the vote is verified first, because finding one bad signature in a sum takes a dozen verifications. */
function recordVote(draft: Draft, vote: Vote, isSuspect: boolean): void {
  const { state } = draft;
  if (vote.view > state.view + earlyViews) return ignoreInput(draft, "vote-too-early");
  const tooLate =
    vote.kind === "finalize" ? vote.view < state.finalized.view - lateViews : vote.view <= state.finalized.view;
  if (tooLate) return ignoreInput(draft, "vote-too-late");
  const round = roundOf(state, vote.view);
  const slot = round.votes[vote.kind];
  const held = slot.get(vote.signer);
  if (held?.block === vote.block) return ignoreInput(draft, "vote-duplicate");
  const other = findConflictingVote(round, vote);
  // The first vote stays: replacing it could let one round reach a quorum twice.
  if (other) return checkConflict(draft, round, other, vote);
  if (isSuspect) return void draft.effects.push({ kind: "verify-activity", vote });
  updateRound(draft, vote.view, { votes: { ...round.votes, [vote.kind]: new Map(slot).set(vote.signer, vote) } });
  if (vote.kind === "nullify" && vote.signer !== state.self) answerEarlyNullify(draft, vote);
  if (usesAggregators(state.config)) return assembleIfQuorum(draft, vote);
  if (vote.kind === "finalize") measureLateness(draft, vote);
  if (vote.kind === "finalize" && round.finalization?.block === vote.block) {
    if (addsCoverage(state.config, round.finalization.signers, vote.signer)) {
      draft.effects.push({ kind: "extend", certificate: round.finalization, votes: [vote] });
    }
    return;
  }
  assembleIfQuorum(draft, vote);
}

/** Two votes that contradict each other are evidence once both signatures are verified. */
function checkConflict(draft: Draft, round: Round, first: Vote, second: Vote): void {
  if (round.conflicts.has(second.signer)) return ignoreInput(draft, "conflict-known");
  const conflicts = new Map(round.conflicts).set(second.signer, { first, second, checked: 0 });
  updateRound(draft, round.view, { conflicts });
  draft.effects.push({ kind: "verify-vote", vote: first }, { kind: "verify-vote", vote: second });
}

/** Counts a verified signature of a conflict. Once both are genuine, the conflict is reported as evidence. */
export function onConflictingVoteVerified(draft: Draft, vote: Verified<Vote>): void {
  const round = roundOf(draft.state, vote.view);
  const conflict = round.conflicts.get(vote.signer);
  if (!conflict) return ignoreInput(draft, "no-conflict");
  const checked = conflict.checked + 1;
  updateRound(draft, vote.view, { conflicts: new Map(round.conflicts).set(vote.signer, { ...conflict, checked }) });
  if (checked !== 2) return;
  const { first, second } = conflict;
  draft.effects.push({
    kind: "report-evidence",
    evidence: { kind: "conflicting-votes", first, second },
    offender: vote.signer,
  });
}

/**
 * Drops a forged vote of a conflict, and the conflict with it: a later double vote is examined anew. If the forged vote
 * was the recorded one, the genuine vote can take its place.
 */
export function onConflictingVoteRefused(draft: Draft, vote: Vote): void {
  const conflicts = new Map(roundOf(draft.state, vote.view).conflicts);
  conflicts.delete(vote.signer);
  updateRound(draft, vote.view, { conflicts });
  dropVotes(draft, vote, [vote.signer]);
}

/** Drops votes with bad signatures. Hands the rest to the verifier again if they are still a quorum. */
export function dropVotes(
  draft: Draft,
  ballot: Pick<Ballot, "kind" | "view" | "block">,
  bad: readonly SeatIndex[],
): void {
  const { state } = draft;
  if (usesAggregators(state.config)) state.forgers = state.forgers.union(new Set(bad));
  const round = roundOf(state, ballot.view);
  const slot = new Map(round.votes[ballot.kind]);
  for (const signer of bad) {
    if (slot.get(signer)?.block !== ballot.block) continue;
    slot.delete(signer);
    draft.effects.push({ kind: "observe", event: { kind: "bad-vote", signer, voteKind: ballot.kind } });
  }
  updateRound(draft, ballot.view, {
    votes: { ...round.votes, [ballot.kind]: slot },
    assembling: { ...round.assembling, [ballot.kind]: false },
  });
  const { finalization } = round;
  if (ballot.kind === "finalize" && bad.length > 0 && finalization?.block === ballot.block)
    extendWithHeldVotes(draft, finalization);
  assembleIfQuorum(draft, ballot);
}

/** Drops a vote whose signature is bad, if it is the one that was recorded. */
export function dropForgedVote(draft: Draft, vote: Vote): void {
  if (draft.state.rounds.get(vote.view)?.votes[vote.kind].get(vote.signer) === vote)
    dropVotes(draft, vote, [vote.signer]);
}
