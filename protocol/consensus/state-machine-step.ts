/**
 * Weighted Simplex as a pure function (internals/consensus.md). `step` takes in one input, then runs all rules in order on the
 * resulting state. No rule depends on which input made it possible, so a lost or late message cannot make a step skip
 * one.
 */

import { assert } from "../../lib/assert.ts";
import { onAggregationTimer } from "./aggregation/vote-routing.ts";
import { handleBatchInput, pruneAwaitedBatches } from "./batch-index.ts";
import { parentByHash } from "./block-tree.ts";
import {
  advanceFinality,
  applyCertificate,
  assembleAfterGrace,
  checkCertifiedRoot,
  commitTo,
  enterView,
  isNewCertificate,
  reevaluateCoverage,
} from "./certificate-handling.ts";
import { cancelNeedlessRelay, onShareTimer } from "./certificate-relay.ts";
import { carryOverClocks, noStall, recordClockSample } from "./clock-skew.ts";
import { dropGovernance, poolGovernance } from "./governance-selection.ts";
import { discountRest, onWake } from "./idling.ts";
import { ImmutableBoundedMap } from "./immutable-bounded-map.ts";
import { carryOverSilence, recordActivity } from "./member-activity.ts";
import { initialPacemaker, observeRoundTrip } from "./pacemaker.ts";
import { recordBlockCost } from "./pacing.ts";
import { lateViews } from "./parameters.ts";
import { proposeCurrent } from "./propose.ts";
import { castRegionBallots, handleRegionInput } from "./region-votes.ts";
import { initialCoverage, pruneOtherModes } from "./regions/coverage.ts";
import {
  byNextSeats,
  type Draft,
  earlyViews,
  ignoreInput,
  maxIndexedBatches,
  newestExecuted,
  roundOf,
  type State,
  updateRound,
} from "./state.ts";
import type {
  Certificate,
  Digest,
  Effect,
  EpochConfig,
  ExecutedState,
  Header,
  Input,
  Proposal,
  SeatIndex,
  Time,
  Verified,
} from "./types.ts";
import { view as toView } from "./types.ts";
import type { Round } from "./view-state.ts";
import { onResendTimer, onViewTimer, rebroadcastRecent, updateViewTimers } from "./view-timers.ts";
import { computeThresholds } from "./voting-power.ts";
import {
  dropForgedVote,
  dropVotes,
  finalizeNotarized,
  notarizeCurrent,
  nullifyCurrent,
  onConflictingVoteRefused,
  onConflictingVoteVerified,
  onVoteVerifiedAlone,
  receiveVote,
} from "./voting-rules.ts";

export interface Step {
  readonly state: State;
  readonly effects: readonly Effect[];
}

/**
 * Returns the state at an epoch's anchor. `executed` is the chain state there. `previous` is the state of the epoch
 * before: its unsettled blocks, measurements and governance transactions carry over. `self` is undefined for a learner.
 */
export function startEpoch(
  config: EpochConfig,
  self: SeatIndex | undefined,
  executed: ExecutedState,
  previous?: State,
): State {
  const { anchor } = config;
  return {
    config,
    totals: computeThresholds(config.members, config.faultModel),
    self,
    started: false,
    view: toView(1),
    enteredAt: 0,
    rounds: new Map(),
    blocks: new Map(),
    finalized: {
      view: toView(0),
      height: anchor.height,
      hash: anchor.hash,
      time: anchor.time,
      closed: false,
      certificate: undefined,
    },
    pendingTip: undefined,
    fetchingBlocks: new Set(),
    payload: previous?.payload ?? new Map(),
    fetchingBatches: new Map(),
    partialBatches: new Map(),
    repeatedBatches: new Set(),
    finalBatches: previous?.finalBatches ?? new ImmutableBoundedMap(maxIndexedBatches),
    awaitedBatches: previous?.awaitedBatches ?? new Map(),
    lackingSince: previous?.lackingSince,
    governance: previous?.governance ?? [],
    executed: [executed],
    coverage: initialCoverage(config, previous?.coverage),
    pacemaker: { ...(previous?.pacemaker ?? initialPacemaker), roundTrips: new Map() },
    turns: { recent: previous?.turns.recent ?? [] },
    needs: previous ? byNextSeats(previous.needs, previous.config, config) : new Map(),
    fullFailures: 0,
    isQuotaInDoubt: false,
    changeWaitsSince: previous?.changeWaitsSince,
    isPatient: false,
    blockCost: previous?.blockCost ?? 0,
    wokenAt: 0,
    leaderWokeAt: undefined,
    restedUntil: 0,
    pacedFrom: toView(0),
    finalAt: 0,
    graceViews: new Set(),
    lateness: new Map(),
    shareAt: undefined,
    suspectedAt: new Map(),
    refutedAt: undefined,
    deadlines: [],
    seenIn: toView(0),
    forgers: new Set(),
    activity: carryOverSilence(config, previous),
    gone: new Set(),
    verifiedAt: new Map(),
    clocks: carryOverClocks(config, previous),
    stall: { ...noStall, doublings: previous?.stall.doublings ?? 0 },
    confirmedDate: previous?.confirmedDate,
    diskHealthy: previous?.diskHealthy ?? true,
    reserveOnly: previous?.reserveOnly ?? false,
    quarantined: previous?.quarantined ?? false,
    busyFrom: undefined,
    viewDeadline: undefined,
    idleDeadline: undefined,
    resends: undefined,
    fetchingViews: false,
  };
}

/** Applies one input and every rule that follows from it. Pure: equal arguments give equal results. */
export function step(state: State, input: Input, time: Time): Step {
  const draft: Draft = { state: { ...state }, effects: [], time };
  discountRest(draft);
  handleInput(draft, input);
  if (draft.state.started) applyRules(draft);
  assertProgress(state, draft.state);
  // A learner would only repeat what members send each other, and a blue-green rollout has one for each member.
  const effects = state.self === undefined ? draft.effects.filter(({ kind }) => kind !== "broadcast") : draft.effects;
  return { state: draft.state, effects };
}

/** Asserts what holds after every step, whatever its input was. */
function assertProgress(before: State, after: State): void {
  assert(after.view >= before.view, "the view never goes back");
  assert(after.view > after.finalized.view, "the view of a final block is over");
  assert(after.finalized.view >= before.finalized.view, "finality never goes back");
  assert(after.coverage.settled >= before.coverage.settled, "settlement never goes back");
  if (after.finalized.view === before.finalized.view)
    assert(after.finalized.hash === before.finalized.hash, "a final block is never replaced");
  if (before.finalized.closed) assert(after.finalized.closed, "a closed epoch stays closed");
  if (before.quarantined) assert(after.quarantined, "no input ends a quarantine");
}

/** Runs the rules in order. Each does nothing if its conditions do not hold or its work is done. */
function applyRules(draft: Draft): void {
  assembleAfterGrace(draft);
  advanceFinality(draft);
  cancelNeedlessRelay(draft);
  finalizeNotarized(draft);
  notarizeCurrent(draft);
  updateViewTimers(draft);
  nullifyCurrent(draft);
  proposeCurrent(draft);
  castRegionBallots(draft);
}

function handleInput(draft: Draft, input: Input): void {
  switch (input.kind) {
    case "start":
      return start(draft);
    case "proposal":
      return receiveProposal(draft, input.from, input.proposal);
    case "invalid-proposal":
      return receiveInvalidProposal(draft, input.from, input.view);
    case "vote":
      return receiveVote(draft, input.from, input.vote);
    case "certificate":
      return receiveCertificate(draft, input.from, input.certificate);
    case "certificate-verified":
      return applyCertificate(draft, input.certificate, false);
    case "views":
      return receiveViews(draft, input.certificates);
    case "certificate-refused":
      return ignoreInput(draft, "certificate-forged");
    case "assembled":
      return applyCertificate(draft, input.certificate, true);
    case "assembly-refused":
      return dropVotes(draft, input.ballot, input.bad);
    case "region-vote":
    case "region-proven":
    case "region-refused":
      return handleRegionInput(draft, input);
    case "vote-verified":
      return onConflictingVoteVerified(draft, input.vote);
    case "vote-refused":
      return onConflictingVoteRefused(draft, input.vote);
    case "activity-verified":
      return onVoteVerifiedAlone(draft, input.vote);
    case "activity-refused":
      return dropForgedVote(draft, input.vote);
    case "batch-held":
    case "batch-partial":
    case "batch-hinted":
    case "batch-certified":
    case "batch-abandoned":
      return handleBatchInput(draft, input);
    case "governance":
      return poolGovernance(draft, input);
    case "governance-void":
      return dropGovernance(draft, input.transactions);
    case "blocks":
      return receiveBlocks(draft, input);
    case "executed":
      return onExecuted(draft, input);
    case "wake":
      return onWake(draft, input.from);
    case "timer":
      return onTimer(draft, input);
    default:
      return recordMeasurement(draft, input);
  }
}

type Measurement = Extract<
  Input,
  { kind: "block-cost" | "date-confirmed" | "round-trip" | "write-delay" | "presence" | "space" | "disk" }
>;

function recordMeasurement(draft: Draft, input: Measurement): void {
  const { state } = draft;
  switch (input.kind) {
    case "block-cost":
      return recordBlockCost(draft, input.milliseconds);
    case "date-confirmed":
      state.confirmedDate = input.date;
      return;
    case "write-delay":
      state.pacemaker = { ...state.pacemaker, writeDelay: input.milliseconds };
      return;
    case "round-trip":
      if (!state.config.members[input.seat]) return ignoreInput(draft, "not-a-member");
      state.pacemaker = observeRoundTrip(state.pacemaker, state.config, input.seat, input.milliseconds);
      return;
    case "presence": {
      const gone = new Set(state.gone);
      if (input.gone) gone.add(input.seat);
      else gone.delete(input.seat);
      state.gone = gone;
      return;
    }
    case "space":
      state.reserveOnly = input.reserveOnly;
      return;
    case "disk":
      state.diskHealthy = input.healthy;
      return;
    default:
      input satisfies never;
  }
}

function onTimer(draft: Draft, { timer, view }: Extract<Input, { kind: "timer" }>): void {
  // `gather` belongs to no single view and only makes the rules run.
  if (timer === "gather") return;
  if (timer === "aggregation") return onAggregationTimer(draft);
  if (timer === "share") return onShareTimer(draft);
  if (view !== draft.state.view) return ignoreInput(draft, "timer-of-another-view");
  if (timer === "view") onViewTimer(draft);
  else if (timer === "idle") draft.state.idleDeadline = undefined;
  else onResendTimer(draft);
}

function start(draft: Draft): void {
  const { state, time } = draft;
  state.started = true;
  enterView(draft, state.view);
  const now = time.monotonic;
  state.finalAt = now;
  // After a restart it may lack the blocks from which the others expect a tick.
  state.wokenAt = now;
  // A member that is not known to be silent counts as such only for what it omits from now on.
  const active = { at: now, view: state.view, currentAt: now };
  const seats = state.config.members.map((_, seat) => seat as SeatIndex);
  state.activity = new Map(seats.map((seat) => [seat, state.activity.get(seat) ?? active]));
  // Votes signed before a restart may not have been sent. They are sent again, byte for byte.
  rebroadcastRecent(draft);
}

function isInViewWindow(state: State, view: number): boolean {
  return view > state.finalized.view && view <= state.view + earlyViews;
}

/** Returns why a proposal with this header would be ignored; undefined if it is worth checking. */
export function proposalIgnoreReason(state: State, { epoch, chainId, view, proposer }: Header): string | undefined {
  if (epoch !== state.config.epoch || chainId !== state.config.chainId) return "proposal-of-another-epoch";
  if (!isInViewWindow(state, view)) return "proposal-out-of-reach";
  const round = roundOf(state, view);
  if (proposer !== round.leader) return "proposal-not-by-the-leader";
  if (hasRefused(round)) return "proposal-after-a-refused-one";
  if (view <= state.view - earlyViews && round.nullification && !round.notarization)
    return "proposal-of-a-view-long-past";
  return undefined;
}

/**
 * Returns whether a proposal of the view was refused: then no other of its leader counts, however often it proposes.
 */
const hasRefused = ({ giveUp }: Round) => giveUp === "leader-equivocated" || giveUp === "invalid-proposal";

function receiveProposal(draft: Draft, from: SeatIndex, proposal: Verified<Proposal>): void {
  const { state } = draft;
  const { header } = proposal.block;
  const reason = proposalIgnoreReason(state, header);
  if (reason !== undefined) return ignoreInput(draft, reason);
  const round = roundOf(state, header.view);
  recordActivity(draft, header.proposer, header.view);
  const first = round.proposal;
  if (first && first.block.hash !== proposal.block.hash) {
    updateRound(draft, header.view, { giveUp: "leader-equivocated" });
    const evidence = { kind: "conflicting-proposals", first, second: proposal } as const;
    draft.effects.push({ kind: "report-evidence", evidence, offender: header.proposer });
    return;
  }
  if (first) return ignoreInput(draft, "proposal-duplicate");
  updateRound(draft, header.view, { proposal, proposalAt: draft.time.monotonic });
  recordClockSample(draft, header, parentByHash(state, header.parent)?.time);
  state.blocks = new Map(state.blocks).set(proposal.block.hash, proposal.block);
  if (from === state.self)
    draft.effects.push({ kind: "observe", event: { kind: "proposed", view: header.view, block: proposal.block.hash } });
  const { finalization } = proposal;
  if (finalization && isNewCertificate(state, finalization)) receiveCertificate(draft, from, finalization);
}

function receiveInvalidProposal(draft: Draft, from: SeatIndex, view: Header["view"]): void {
  const round = roundOf(draft.state, view);
  if (from !== round.leader) return ignoreInput(draft, "proposal-not-by-the-leader");
  if (!isInViewWindow(draft.state, view)) return ignoreInput(draft, "proposal-out-of-reach");
  if (hasRefused(round)) return ignoreInput(draft, "proposal-after-a-refused-one");
  updateRound(draft, view, { giveUp: "invalid-proposal" });
}

function receiveCertificate(draft: Draft, from: SeatIndex | undefined, certificate: Certificate): void {
  // A certificate does not count as a sign of life of its sender: anyone can relay one, and a silent leader
  // would be waited for.
  if (!isNewCertificate(draft.state, certificate)) return ignoreInput(draft, "certificate-known");
  draft.effects.push({ kind: "verify-certificate", from, certificate });
}

/** Applies certificates of views that passed while this member was away. Anything still missing is fetched again. */
function receiveViews(draft: Draft, certificates: readonly Verified<Certificate>[]): void {
  const news = certificates.filter((certificate) => isNewCertificate(draft.state, certificate));
  if (news.length > 0) draft.state.fetchingViews = false;
  for (const certificate of news) applyCertificate(draft, certificate, false);
}

/**
 * Stores fetched blocks. The driver checked that they are hash-linked, so a certificate for the last proves all. Blocks
 * without one are refused, because they would never be pruned.
 */
function receiveBlocks(draft: Draft, { blocks, finalization }: Extract<Input, { kind: "blocks" }>): void {
  const { state } = draft;
  const tip = blocks.at(-1);
  if (!tip || !(finalization?.block === tip.hash || isAwaited(state, tip.hash)))
    return ignoreInput(draft, "blocks-of-no-certificate");
  const known = new Map(state.blocks);
  for (const block of blocks) {
    const { epoch, view } = block.header;
    if (epoch === state.config.epoch && view > state.finalized.view - lateViews) known.set(block.hash, block);
  }
  // Several peers may answer one request. If each answer let the core ask again, requests would multiply.
  if (known.size > state.blocks.size) state.fetchingBlocks = new Set();
  state.blocks = known;
  for (const block of blocks) {
    const round = roundOf(state, block.header.view);
    if (round.notarization?.block === block.hash || round.finalization?.block === block.hash)
      checkCertifiedRoot(draft, block.hash);
  }
  if (finalization?.kind !== "finalize" || finalization.epoch !== state.config.epoch) return;
  applyCertificate(draft, finalization, false);
  // The finalization may have been known before its blocks, with a later one pending whose chain is not whole yet.
  if (finalization.view > state.finalized.view) commitTo(draft, finalization);
}

/** Returns whether a certificate or the parent link of a held block names this block. */
function isAwaited(state: State, hash: Digest): boolean {
  if (state.pendingTip?.block === hash) return true;
  for (const { notarization, finalization } of state.rounds.values())
    if (notarization?.block === hash || finalization?.block === hash) return true;
  for (const { header } of state.blocks.values()) if (header.parent === hash) return true;
  return false;
}

function onExecuted(
  draft: Draft,
  { height, root, coverage, closesEpoch, dueAt, lacking = [] }: Extract<Input, { kind: "executed" }>,
): void {
  const { state } = draft;
  if (height <= (newestExecuted(state)?.height ?? -1)) return ignoreInput(draft, "executed-known");
  const oldest = oldestRootNeeded(state);
  state.executed = [
    ...state.executed.filter((entry) => entry.height >= oldest),
    { height, root, coverage, closesEpoch, dueAt },
  ];
  state.coverage = pruneOtherModes(state.coverage, coverage.modeSeq);
  pruneAwaitedBatches(draft, height, lacking);
  for (const round of state.rounds.values()) {
    const proof = round.notarization ?? round.finalization;
    if (proof && state.blocks.get(proof.block)?.header.rootHeight === height) checkCertifiedRoot(draft, proof.block);
  }
  reevaluateCoverage(draft);
}

/**
 * Returns the lowest height whose executed state is still needed: final blocks in memory name roots, and those on top of
 * them no lower ones. Proposals do not count, because a faulty leader may name any root. The newest state is always kept.
 */
function oldestRootNeeded(state: State): number {
  const { blocks, finalized } = state;
  let oldest = newestExecuted(state)?.height ?? 0;
  for (let block = blocks.get(finalized.hash); block; block = blocks.get(block.header.parent))
    oldest = Math.min(oldest, block.header.rootHeight);
  return oldest;
}
