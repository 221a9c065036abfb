/** Casts this member's votes (rules 1 to 5) and takes in the others'. */
import { assembleIfQuorum, extendByHeld, fetchBlock, fetchViews } from "./certificates.ts";
import { ancestry, judge } from "./chain.ts";
import { addsCoverage } from "./coverage.ts";
import { measureLateness } from "./gathering.ts";
import { fetchMissing, payloadHeld, paymentsHeld, withoutRepeated } from "./payload.ts";
import { allowedByOwnVotes, contradicted, type Round, withOwnVote } from "./round.ts";
import { type Draft, earlyViews, ignore, lateViews, maySign, roundOf, type State, updateRound } from "./state.ts";
import type { Ballot, Block, NullifyReason, SeatIndex, Verified, View, Vote, VoteKind } from "./types.ts";
import { view as toView, zeroDigest } from "./types.ts";

/** Most time that a finalize vote waits for payments of earlier blocks, ms. */
const longestLack = 1_000;

/** Casts the ballot if this member's own votes allow it. Votes of a view leave only from here. */
function cast(draft: Draft, kind: VoteKind, view: View, block: Block | undefined, reason?: NullifyReason): boolean {
  const { state, effects } = draft;
  const round = roundOf(state, view);
  const ballot: Ballot = { kind, epoch: state.config.epoch, view, block: block?.hash ?? zeroDigest };
  if (!maySign(state) || !allowedByOwnVotes(round.own, ballot)) return false;
  updateRound(draft, view, { own: withOwnVote(round.own, ballot) });
  effects.push({ kind: "cast", ballot, block, reason });
  return true;
}

/** Votes for the proposal of the current view once it is valid and its payload is held. Gives up on an invalid one. */
export function notarizeCurrent(draft: Draft): void {
  const { state, time } = draft;
  const round = roundOf(state, state.view);
  const { proposal } = round;
  if (!proposal || round.own.notarize !== undefined || round.own.nullify || round.giveUp) return;
  const judged = judge(state, proposal, time);
  if (judged.kind === "invalid") return giveUp(draft, state.view, "invalid-proposal");
  if (judged.kind === "wait") {
    if (judged.for === "certificate") fetchViews(draft, round.leader, proposal.block.header.parentView);
    if (judged.missing !== undefined) fetchBlock(draft, judged.missing, [round.leader]);
    return;
  }
  // Honest leaders order no batch twice, unless they forgot it in a restart. Perhaps nobody else has the block's other
  // batches, and the leader's next blocks repeat the old one, too. So they are fetched, and others can order them.
  const fresh = withoutRepeated(state, proposal.block);
  if (!payloadHeld(state, fresh)) return fetchMissing(draft, fresh, [round.leader]);
  if (fresh === proposal.block) cast(draft, "notarize", state.view, proposal.block);
}

/** Records that this member gives up on the view. The nullify vote follows where the rules allow it. */
export function giveUp(draft: Draft, view: View, reason: NullifyReason): void {
  if (roundOf(draft.state, view).giveUp === undefined) updateRound(draft, view, { giveUp: reason });
}

/** Votes to skip the current view if this member gave up on it, unless it cast finalize there (rule 2). */
export function nullifyCurrent(draft: Draft): void {
  const { state } = draft;
  const { giveUp: reason } = roundOf(state, state.view);
  if (reason !== undefined) cast(draft, "nullify", state.view, undefined, reason);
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
    const isHere = block.hash === state.finalized.hash || paymentsHeld(state, block);
    if (!isHere) fetchMissing(draft, block, proof.signers);
    else if (holdsUpTo(draft, block, proof.signers) || hasWaited(draft)) cast(draft, "finalize", round.view, block);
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
    if (chain.kind === "whole" && !chain.blocks.every((each) => paymentsHeld(state, each))) return true;
  }
  return false;
}

/**
 * Returns whether every payment up to this block is durable here, because a region that signs counts as having them all.
 * Whatever is missing is fetched.
 */
function holdsUpTo(draft: Draft, block: Block, from: readonly SeatIndex[]): boolean {
  const { state } = draft;
  const chain = ancestry(state, block.hash);
  if (chain.kind === "missing") fetchBlock(draft, chain.hash, from);
  if (chain.kind !== "whole") return false;
  const lacking = chain.blocks.filter((each) => !paymentsHeld(state, each));
  for (const each of lacking) fetchMissing(draft, each, from);
  const isWhole = lacking.length === 0 && state.awaitedBatches.size === 0;
  if (isWhole) state.lackingSince = undefined;
  return isWhole;
}

/**
 * Returns whether earlier payments have been missing for long enough to sign without them, until all are here. Otherwise
 * a member that withholds them from a few others could stop the chain, and a region that is always one block behind would
 * never sign. Signing only now and then is not enough: a quorum and a zone need signatures of the same block.
 */
function hasWaited({ state, time }: Draft): boolean {
  state.lackingSince ??= time.monotonic;
  return time.monotonic - state.lackingSince >= longestLack;
}

/** Records a member's vote. `from` is the sender: a vote of another signer is refused. */
export function receiveVote(draft: Draft, from: SeatIndex, vote: Vote): void {
  const { state } = draft;
  if (vote.epoch !== state.config.epoch) return ignore(draft, "vote-of-another-epoch");
  if (vote.signer !== from || !state.config.members[vote.signer]) return ignore(draft, "vote-not-by-its-sender");
  hear(draft, from, vote.view);
  if (vote.view > state.view + earlyViews) return ignore(draft, "vote-too-early");
  const tooLate =
    vote.kind === "finalize" ? vote.view < state.finalized.view - lateViews : vote.view <= state.finalized.view;
  if (tooLate) return ignore(draft, "vote-too-late");
  const round = roundOf(state, vote.view);
  const slot = round.votes[vote.kind];
  const held = slot.get(vote.signer);
  if (held?.block === vote.block) return ignore(draft, "vote-duplicate");
  const other = contradicted(round, vote);
  // The first vote stays: replacing it could let one round reach a quorum twice.
  if (other) return checkConflict(draft, round, other, vote);
  updateRound(draft, vote.view, { votes: { ...round.votes, [vote.kind]: new Map(slot).set(vote.signer, vote) } });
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
  if (round.conflicts.has(second.signer)) return ignore(draft, "conflict-known");
  const conflicts = new Map(round.conflicts).set(second.signer, { first, second, checked: 0 });
  updateRound(draft, round.view, { conflicts });
  draft.effects.push({ kind: "verify-vote", vote: first }, { kind: "verify-vote", vote: second });
}

/** Counts a verified signature of a conflict. Once both are genuine, the conflict is reported as evidence. */
export function conflictingVoteVerified(draft: Draft, vote: Verified<Vote>): void {
  const round = roundOf(draft.state, vote.view);
  const conflict = round.conflicts.get(vote.signer);
  if (!conflict) return ignore(draft, "no-conflict");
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
export function conflictingVoteRefused(draft: Draft, vote: Vote): void {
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
  const round = roundOf(draft.state, ballot.view);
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
    extendByHeld(draft, finalization);
  assembleIfQuorum(draft, ballot);
}

/** Records that the member signed something now, and the newest view that it signed for. */
export function hear(draft: Draft, from: SeatIndex, view: View): void {
  const { state, time } = draft;
  const last = state.heard.get(from);
  // Who hears nobody, or is heard only through a faulty member, speaks of views long past.
  const isHere = view + state.config.parameters.silentViews >= state.view;
  if (isHere && last && from !== state.self) lookForReturn(draft, last.hereAt);
  const newest = last !== undefined && last.view > view ? last.view : view;
  const hereAt = isHere || !last ? time.monotonic : last.hereAt;
  state.heard = new Map(state.heard).set(from, { at: time.monotonic, view: newest, hereAt });
}

/**
 * Resets the timeout and the view's clock when a member returns: the timeout had grown because of its absence. The
 * member must have been away for most of the time since the last finalization. So a member that comes and goes can do
 * this ever more rarely, and timeouts still grow as long as a slow network needs.
 */
function lookForReturn({ state, time }: Draft, lastHere: number): void {
  const doubled = state.view - Math.max(state.finalized.view, state.pacedFrom) > 2;
  if (!doubled || time.monotonic - lastHere < 0.75 * (time.monotonic - state.finalAt)) return;
  state.pacedFrom = state.view;
  state.enteredAt = time.monotonic;
  state.busyFrom = undefined;
  state.viewDeadline = undefined;
  state.resends = undefined;
}

/**
 * Returns whether the current view's leader is known to be silent: it signed nothing for `silentViews` views and for a
 * timeout.
 */
export function leaderIsSilent(state: State, now: number, timeout: number): boolean {
  const { leader } = roundOf(state, state.view);
  const last = state.heard.get(leader);
  if (leader === state.self || last === undefined) return false;
  return state.view - last.view > state.config.parameters.silentViews && now - last.at > timeout;
}
