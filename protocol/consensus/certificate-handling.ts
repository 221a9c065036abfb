/**
 * Applies verified certificates: they move the view, the finalized block and coverage, and can show that this member's
 * own state is wrong.
 */

import { assert } from "../../lib/assert.ts";
import { aggregatorsOf, isAggregator } from "./aggregation/aggregators.ts";
import { gatherFinalizeVotes, improvesOn } from "./aggregation/finalize-votes.ts";
import { fallbackMs } from "./aggregation/vote-routing.ts";
import {
  dropBorrowedBatches,
  dropFinalBatches,
  fetchMissingBatches,
  proposableSince,
  pruneUnneededBatches,
  recordRefusal,
} from "./batch-index.ts";
import { ancestry, isCarrier, parentByHash } from "./block-tree.ts";
import { scheduleRelay } from "./certificate-relay.ts";
import { clockOffsetMs, trackStall } from "./clock-skew.ts";
import { wouldEndTurn } from "./failed-turn.ts";
import { recordVotingTime } from "./full-timeout.ts";
import { dropGovernance } from "./governance-selection.ts";
import { recordSigners } from "./member-activity.ts";
import { observeView } from "./pacemaker.ts";
import { mayPaceUntil } from "./pacing.ts";
import { lateViews, usesAggregators } from "./parameters.ts";
import {
  addFinalBlocks,
  addFinalization,
  addsCoverage,
  coversMore,
  isSuspecting,
  regionVoteResendMs,
  settleCovered,
} from "./regions/coverage.ts";
import {
  type Draft,
  earlyViews,
  executedAt,
  ignoreInput,
  newestExecuted,
  roundOf,
  type State,
  updateRound,
} from "./state.ts";
import { measureTurn } from "./turn-timing.ts";
import type {
  Ballot,
  Block,
  Certificate,
  CoverageState,
  Digest,
  SeatIndex,
  Verified,
  View,
  VoteKind,
} from "./types.ts";
import { view as toView } from "./types.ts";
import { emptyRound, isCertified, viewProvenBy } from "./view-state.ts";
import { shouldAwaitMoreVotes, voteGraceMs } from "./vote-grace-period.ts";
import { powerOf } from "./voting-power.ts";

/** Returns whether this certificate, if genuine, adds anything to what this member holds. Only then is it verified. */
export function isNewCertificate(state: State, certificate: Certificate): boolean {
  const { finalized } = state;
  if (certificate.epoch !== state.config.epoch) return false;
  const round = roundOf(state, certificate.view);
  switch (certificate.kind) {
    case "notarize":
      return certificate.view > finalized.view && round.notarization === undefined;
    case "nullify":
      if (round.nullification) return false;
      return certificate.view > finalized.view || wouldEndTurn(state, certificate.view);
    case "finalize":
      if (round.finalization === undefined) return certificate.view > finalized.view;
      if (certificate.view <= finalized.view - lateViews) return false;
      if (usesAggregators(state.config)) return improvesOn(state, round.finalization, certificate);
      return certificate.signers.some((seat) => addsCoverage(state.config, round.finalization?.signers ?? [], seat));
  }
}

/**
 * Two certificates that contradict each other, so their quorums share no correct member. The process must end;
 * `certificates` show who signed both.
 */
export class SafetyViolationError extends Error {
  readonly certificates: readonly Certificate[];
  constructor(what: string, ...certificates: readonly Certificate[]) {
    super(`${what}: more than F power is faulty`);
    this.certificates = certificates;
  }
}

/** Applies a certificate. `assembledHere`: this member collected it itself, so others may lack it. */
export function applyCertificate(draft: Draft, certificate: Verified<Certificate>, assembledHere: boolean): void {
  const { state, effects } = draft;
  const isOwnExtension = assembledHere && hasLateVotes(state, certificate);
  if (!isOwnExtension && !isNewCertificate(state, certificate)) return ignoreInput(draft, "certificate-known");
  assert(certificate.epoch === state.config.epoch, "a certificate counts only in its epoch");
  const { view, block } = certificate;
  const round = roundOf(state, view);
  const endsTurn = certificate.kind === "nullify" && wouldEndTurn(state, view);
  effects.push({ kind: "keep-certificate", certificate });
  recordSigners(draft, certificate);
  trackStall(draft, round, certificate.kind !== "nullify");
  switch (certificate.kind) {
    case "notarize":
      assertSameBlock(round.finalization, certificate);
      updateRound(draft, view, { notarization: certificate, votes: { ...round.votes, notarize: new Map() } });
      effects.push({ kind: "observe", event: { kind: "notarized", view, block } });
      measureView(draft, certificate);
      checkCertifiedRoot(draft, block);
      break;
    case "nullify":
      if (round.finalization)
        throw new SafetyViolationError(`view ${view} is both finalized and nullified`, round.finalization, certificate);
      updateRound(draft, view, { nullification: certificate, votes: { ...round.votes, nullify: new Map() } });
      effects.push({ kind: "observe", event: { kind: "nullified", view } });
      if (round.own.proposed && round.proposal && !round.notarization) recordRefusal(draft, round.proposal.block);
      break;
    case "finalize":
      assertSameBlock(round.notarization, certificate);
      if (round.nullification)
        throw new SafetyViolationError(
          `view ${view} is both finalized and nullified`,
          round.nullification,
          certificate,
        );
      if (!round.finalization || isBetter(state, certificate, round.finalization)) {
        updateRound(draft, view, { finalization: certificate });
        // A faulty member may show its signature to some members only. Members that miss a region exchange their
        // finalizations, so that they suspect the same region.
        if (isSuspecting(state.coverage) && !usesAggregators(state.config))
          effects.push({ kind: "broadcast", message: { kind: "certificate", certificate } });
      }
      if (view > state.finalized.view) {
        if (view > (state.pendingTip?.view ?? 0)) state.pendingTip = certificate;
        // This certificate ends a range of fetched blocks. Its chain can be whole long before the chain to the newest
        // finalization is.
        else commitTo(draft, certificate);
      }
      updateCoverage(draft, certificate);
      extendWithHeldVotes(draft, certificate);
      break;
  }
  if (endsTurn) effects.push({ kind: "broadcast", message: { kind: "certificate", certificate } });
  else shareCertificate(draft, certificate, assembledHere);
  const proven = viewProvenBy(state.config, roundOf(state, view));
  if (proven > state.view) enterView(draft, proven);
  while (isCertified(roundOf(state, state.view))) enterView(draft, state.view + 1);
}

/** Returns whether an aggregator's finalization has grown. Only the other members know whether they need it. */
function hasLateVotes(state: State, { kind, epoch, view, signers }: Certificate): boolean {
  if (kind !== "finalize" || epoch !== state.config.epoch || !isAggregator(state, view)) return false;
  return signers.length > (roundOf(state, view).finalization?.signers.length ?? signers.length);
}

function shareCertificate(draft: Draft, certificate: Certificate, assembledHere: boolean): void {
  const { state, effects } = draft;
  const { kind, view } = certificate;
  const message = { kind: "certificate", certificate } as const;
  if (usesAggregators(state.config)) {
    // An aggregator also publishes what it did not assemble: a faulty one may have sent that to no other member.
    if (isAggregator(state, view) && certificateOf(roundOf(state, view), kind) === certificate)
      effects.push({ kind: "broadcast", message, to: "gossip" });
    // Members that miss a region exchange their finalizations through the aggregators.
    else if (isSuspecting(state.coverage) && roundOf(state, view).finalization === certificate)
      effects.push({ kind: "broadcast", message, to: aggregatorsOf(state.config, view) });
  } else if (assembledHere && kind === "nullify") {
    effects.push({ kind: "broadcast", message });
    updateRound(draft, view, { shared: true });
  }
  // A faulty member may have sent the certificate here alone.
  else scheduleRelay(draft);
}

function isBetter(state: State, { signers }: Certificate, known: Certificate): boolean {
  const current = newestExecuted(state)?.coverage;
  return current !== undefined && coversMore(state.config, current, signers, known.signers);
}

/**
 * Extends a finalization by the votes held here that widen its coverage. Otherwise a member that collects faster than
 * the others could leave a region out of every finalization although its votes came in time. This applies to each
 * finalization of a block that comes: a faulty member may show its own signature only in one without another region.
 */
export function extendWithHeldVotes(draft: Draft, finalization: Verified<Certificate>): void {
  const { state, effects } = draft;
  if (usesAggregators(state.config) && roundOf(state, finalization.view).finalization === finalization)
    return gatherFinalizeVotes(draft, finalization);
  const more = [...roundOf(state, finalization.view).votes.finalize.values()].filter(
    (vote) => vote.block === finalization.block && addsCoverage(state.config, finalization.signers, vote.signer),
  );
  if (more.length > 0) effects.push({ kind: "extend", certificate: finalization, votes: more });
}

function assertSameBlock(other: Certificate | undefined, certificate: Certificate): void {
  if (other && other.block !== certificate.block)
    throw new SafetyViolationError(`two blocks are certified in view ${certificate.view}`, other, certificate);
}

/**
 * Gives the full timeout its sample, and the pacemaker: the time from when a block could be proposed to the
 * notarization. A view that idled gives the pacemaker none.
 */
function measureView(draft: Draft, { view }: Certificate): void {
  const { state, time } = draft;
  const { proposal, proposalAt = 0 } = roundOf(state, view);
  if (view !== state.view || !proposal) return;
  // The time that failed aggregators may take comes on top of a timeout.
  recordVotingTime(draft, time.monotonic - Math.max(proposalAt, state.enteredAt) - fallbackMs(state));
  const { parent, parentView } = proposal.block.header;
  const since = proposableSince(state, parent);
  if (since === undefined) return;
  // Only the leader knows how long it has paced. A proposal takes about as long as the votes on it.
  const paced = mayPaceUntil(state, { hash: parent, view: parentView }) ?? 0;
  const start = Math.max(state.enteredAt, since, Math.min(paced, 2 * proposalAt - time.monotonic));
  if (time.monotonic > start)
    state.pacemaker = observeView(state.pacemaker, state.config, state.self, time.monotonic - start);
}

/** Leaves the current view for a later one and resets everything that depends on the view. */
export function enterView(draft: Draft, next: number): void {
  const { state, time } = draft;
  pruneUnneededBatches(draft);
  measureTurn(draft, next);
  // Views that this member missed say nothing about its timeout. After many of them the timeout begins anew, as it does
  // on members that see this one return.
  const missed = next - state.view - 1;
  const from = missed > earlyViews ? next : Math.max(state.finalized.view, state.pacedFrom) + missed;
  if (missed > 0) state.pacedFrom = toView(from);
  state.view = toView(next);
  state.enteredAt = time.monotonic;
  state.isPatient = false;
  state.busyFrom = undefined;
  state.viewDeadline = undefined;
  state.idleDeadline = undefined;
  state.leaderWokeAt = undefined;
  state.resends = undefined;
  state.fetchingViews = false;
  // Unanswered fetches may be tried again in the new view.
  state.fetchingBlocks = new Set();
  const horizon = state.finalized.view - lateViews;
  state.rounds = new Map([...state.rounds].filter(([view]) => view >= horizon && view <= next + earlyViews));
  pruneNullifiedRound(draft, toView(next - earlyViews));
  const { leader } = roundOf(state, state.view);
  const clockOffset = clockOffsetMs(state, time);
  const event = { kind: "entered-view", view: state.view, leader, blocks: state.blocks.size, clockOffset } as const;
  const role = usesAggregators(state.config) && { aggregates: isAggregator(state, state.view) };
  draft.effects.push({ kind: "clear-timer", timer: "idle" }, { kind: "observe", event: { ...event, ...role } });
}

/**
 * Drops everything about a view nullified long ago but the certificate and this member's own votes: there may be
 * thousands of such views.
 */
function pruneNullifiedRound(draft: Draft, view: View): void {
  const { state } = draft;
  const round = state.rounds.get(view);
  if (!round?.nullification || !round.proposal || round.notarization || round.finalization) return;
  const blocks = new Map(state.blocks);
  blocks.delete(round.proposal.block.hash);
  state.blocks = blocks;
  const { own, nullification } = round;
  updateRound(draft, view, { ...emptyRound(view, round.leader), own, nullification });
}

/** Commits up to the newest finalization if the chain to it is complete, otherwise fetches what is missing. */
export function advanceFinality(draft: Draft): void {
  const { state } = draft;
  const tip = state.pendingTip;
  if (!tip) return;
  const missing = commitTo(draft, tip);
  if (missing === undefined) state.pendingTip = undefined;
  else fetchBlock(draft, missing, tip.signers);
}

/** Commits up to a finalization. If the chain to it is incomplete, returns the newest missing block instead. */
export function commitTo(draft: Draft, tip: Verified<Certificate>): Digest | undefined {
  const { state, effects } = draft;
  assert(tip.kind === "finalize", "only a finalization commits");
  const chain = ancestry(state, tip.block);
  if (chain.kind === "conflict")
    throw new SafetyViolationError(`finalized block ${tip.block} does not extend ${state.finalized.hash}`, tip);
  if (chain.kind === "missing") return chain.hash;

  let parent = parentByHash(state, state.finalized.hash);
  const committed: Block[] = [];
  for (const block of chain.blocks) {
    if (!parent || !isCarrier(block, parent)) {
      committed.push(block);
      assert(block.header.height === state.finalized.height + committed.length, "final heights have no gap");
      fetchMissingBatches(draft, block, tip.signers);
      effects.push({ kind: "commit", block, finalization: tip });
    }
    parent = parentByHash(state, block.hash);
  }
  const last = chain.blocks.at(-1);
  if (!last) return undefined;
  assert(last.header.view === tip.view, "a quorum finalizes a block in the block's own view");
  state.coverage = addFinalBlocks(state.coverage, committed);
  const { view, height, time, closing } = last.header;
  state.finalized = { view, height, hash: last.hash, time, closed: closing, certificate: tip };
  state.finalAt = draft.time.monotonic;
  state.fullFailures = 0;
  effects.push({ kind: "observe", event: { kind: "finalized", view, height, block: last.hash } });
  dropFinalBatches(draft, committed);
  dropBorrowedBatches(draft);
  dropGovernance(
    draft,
    committed.flatMap((block) => block.body.governance),
  );
  for (const block of chain.blocks) checkCertifiedRoot(draft, block.hash);
  pruneBlocks(draft);
  updateCoverage(draft, tip);
  return undefined;
}

export function fetchBlock(draft: Draft, tip: Digest, from: readonly SeatIndex[]): void {
  const { state } = draft;
  if (state.fetchingBlocks.has(tip)) return;
  state.fetchingBlocks = new Set(state.fetchingBlocks).add(tip);
  draft.effects.push({
    kind: "fetch-blocks",
    tip,
    above: state.finalized.height,
    from: from.filter((seat) => seat !== state.self),
  });
}

/**
 * Fetches the certificates that lead from a parent to the current view, first from `from`: the view's leader, which
 * needs them to propose. `parentView` is that of the block to be voted on. Without it any notarized block may be the
 * parent.
 */
export function fetchViews(draft: Draft, from: SeatIndex, parentView?: View): void {
  const { state, effects } = draft;
  if (state.fetchingViews) return;
  // Answers are limited, so each has to begin above what is held or not needed.
  const isSettled = (view: number) => {
    const round = state.rounds.get(toView(view));
    if (parentView === undefined) return round?.nullification ?? round?.notarization;
    return view < parentView || (view === parentView ? round?.notarization : round?.nullification);
  };
  let above = state.finalized.view;
  while (above + 1 < state.view && isSettled(above + 1)) above = toView(above + 1);
  if (above + 1 >= state.view) return;
  state.fetchingViews = true;
  effects.push({ kind: "fetch-views", above, below: state.view, from });
}

function pruneBlocks(draft: Draft): void {
  const { state } = draft;
  const horizon = state.finalized.view - lateViews;
  state.blocks = new Map([...state.blocks].filter(([, block]) => block.header.view >= horizon));
}

/** Updates coverage by a finalization if its block is final here. */
function updateCoverage(draft: Draft, certificate: Verified<Certificate>): void {
  const { state } = draft;
  const block = state.blocks.get(certificate.block);
  if (!block || block.header.view > state.finalized.view) return;
  const required = requiredCoverageOf(state, block);
  const current = newestExecuted(state)?.coverage;
  if (!current) return;
  const now = draft.time.monotonic;
  const { signers, view } = certificate;
  const held = roundOf(state, view).finalization?.signers;
  const { slots } = state.coverage;
  state.coverage = addFinalization(state.coverage, state.config, block, signers, required, current, now, held);
  if (state.coverage.slots.size < slots.size) rebroadcastFinalization(draft, certificate);
  advanceSettlement(draft, certificate);
}

/** Sends a finalization with a region to members that suspected it: its signature may have come to this member only. */
export function rebroadcastFinalization({ state, effects, time }: Draft, certificate: Certificate): void {
  if (time.monotonic - (state.refutedAt ?? Number.NEGATIVE_INFINITY) < regionVoteResendMs) return;
  state.refutedAt = time.monotonic;
  effects.push({ kind: "broadcast", message: { kind: "certificate", certificate } });
}

/** Returns the coverage state that the block's header names, or undefined until it is executed here. */
function requiredCoverageOf(state: State, block: Block): CoverageState | undefined {
  return executedAt(state, block.header.rootHeight)?.coverage;
}

function advanceSettlement(draft: Draft, certificate: Certificate): void {
  const { state } = draft;
  const next = settleCovered(state.coverage);
  if (next === state.coverage) return;
  assert(next.settled <= state.finalized.height, "only final blocks settle");
  state.coverage = next;
  draft.effects.push({ kind: "settle", height: next.settled, finalization: certificate });
}

/**
 * Counts finalizations that could not be evaluated before, because the state that their header names was not executed
 * yet. Called when execution advances.
 */
export function reevaluateCoverage(draft: Draft): void {
  const { state } = draft;
  if (state.coverage.unsettled.length === 0) return;
  for (const round of state.rounds.values()) {
    if (!round.finalization) continue;
    const block = state.blocks.get(round.finalization.block);
    if (block && block.header.height > state.coverage.regional) updateCoverage(draft, round.finalization);
  }
}

/**
 * Quarantines this member if a quorum certified another root than its own at some height: its state can't be trusted.
 */
export function checkCertifiedRoot(draft: Draft, hash: Digest): void {
  const { state } = draft;
  const block = state.blocks.get(hash);
  if (!block || state.quarantined) return;
  const own = executedAt(state, block.header.rootHeight);
  if (!own || own.root === block.header.root) return;
  state.quarantined = true;
  draft.effects.push({ kind: "quarantine", height: own.height, own: own.root, certified: block.header.root, block });
}

/**
 * Hands a ballot's votes to the verifier once they reach a quorum, unless a certificate exists or is being assembled.
 */
export function assembleIfQuorum(draft: Draft, ballot: Pick<Ballot, "kind" | "view" | "block">): void {
  const { state } = draft;
  const { kind, view, block } = ballot;
  if (kind === "finalize" && usesAggregators(state.config)) return gatherFinalizeVotes(draft, ballot);
  const round = roundOf(state, view);
  if (round.assembling[kind] || certificateOf(round, kind)) return;
  const votes = [...round.votes[kind].values()].filter((vote) => vote.block === block);
  const signers = votes.map((vote) => vote.signer);
  if (powerOf(state.config, signers) < state.totals.quorum) return;
  if (kind === "finalize" && shouldAwaitMoreVotes(draft, view, votes)) return;
  assert(new Set(signers).size === signers.length, "a seat signs once");
  updateRound(draft, view, { assembling: { ...round.assembling, [kind]: true } });
  votes.sort((a, b) => a.signer - b.signer);
  draft.effects.push({ kind: "assemble", ballot: { kind, epoch: state.config.epoch, view, block }, votes });
}

/** Assembles the finalize votes whose grace period is over. */
export function assembleAfterGrace(draft: Draft): void {
  const { state, time } = draft;
  for (const view of state.graceViews) {
    const round = roundOf(state, view);
    const [vote] = round.votes.finalize.values();
    if (round.finalization || view < state.finalized.view || !vote)
      state.graceViews = new Set([...state.graceViews].filter((other) => other !== view));
    else if (time.monotonic - (round.quorumAt ?? 0) >= voteGraceMs)
      for (const block of new Set([...round.votes.finalize.values()].map((vote) => vote.block)))
        assembleIfQuorum(draft, { kind: "finalize", view, block });
  }
}

function certificateOf(round: ReturnType<typeof roundOf>, kind: VoteKind): Certificate | undefined {
  if (kind === "notarize") return round.notarization;
  return kind === "nullify" ? round.nullification : round.finalization;
}
