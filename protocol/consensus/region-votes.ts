/** Casts votes on regions and handles those of other members (internals/consensus.md, Coverage). */

import { rebroadcastFinalization } from "./certificate-handling.ts";
import { isVouchedFor, recordActivity } from "./member-activity.ts";
import { namesSeveral, regionBitmap, regionsIn } from "./regions/bitmap.ts";
import { isRegionPresent, regionBallots, regionSlotName, regionVoteResendMs } from "./regions/coverage.ts";
import { type Draft, ignoreInput, maySign, newestExecuted, type State } from "./state.ts";
import type { CoverageState, Input, RegionBallot, RegionVote, SeatIndex } from "./types.ts";
import { view } from "./types.ts";
import { powerOf } from "./voting-power.ts";

/** Every step asks for the ballots, which change only with a finalization or a mode. */
const ballotCache = new WeakMap<object, { readonly key: string; readonly ballots: readonly RegionBallot[] }>();

function dueBallots({ coverage, config }: State, current: CoverageState): readonly RegionBallot[] {
  const { epoch } = config;
  const { modeSeq } = current;
  const key = `${epoch} ${modeSeq}`;
  // Each finalization replaces `uncovered`; votes do not.
  const known = ballotCache.get(coverage.uncovered);
  if (known?.key === key) return known.ballots;
  const ballots = regionBallots(coverage, config, current).map(({ kind, regions }) => {
    return { kind, epoch, modeSeq, regions: regionBitmap(config, regions) };
  });
  ballotCache.set(coverage.uncovered, { key, ballots });
  return ballots;
}

/** Suspects the regions that went silent and sights those that came back. */
export function castRegionBallots(draft: Draft): void {
  const { state, effects, time } = draft;
  const current = newestExecuted(state)?.coverage;
  if (!current || !maySign(state)) return;
  for (const ballot of dueBallots(state, current)) {
    const key = regionSlotName(ballot);
    const sentAt = state.coverage.cast.get(key);
    if (sentAt !== undefined && time.monotonic - sentAt < regionVoteResendMs * state.pacemaker.slowdown) continue;
    state.coverage = { ...state.coverage, cast: new Map(state.coverage.cast).set(key, time.monotonic) };
    const vote = state.self === undefined ? undefined : state.coverage.slots.get(key)?.get(state.self);
    if (vote) effects.push({ kind: "broadcast", message: { kind: "region-vote", vote } });
    else effects.push({ kind: "cast-region", ballot });
  }
}

type RegionalInput = Extract<Input, { kind: "region-vote" | "region-proven" | "region-refused" }>;

/** Handles a vote on a region, or the verifier's result for a quorum of them. */
export function handleRegionInput(draft: Draft, input: RegionalInput): void {
  const { state } = draft;
  if (input.kind === "region-vote") receiveRegionVote(draft, input.from, input.vote);
  else if (input.kind === "region-refused") dropRegionVotes(draft, input.ballot, input.bad);
  // The proof waits for a leader that puts it into a block.
  else state.coverage = { ...state.coverage, proven: [...state.coverage.proven, input.certificate] };
}

/** Records a member's vote. `from` is the sender: a vote of another signer is refused. */
function receiveRegionVote(draft: Draft, from: SeatIndex, vote: RegionVote): void {
  const { state } = draft;
  if (vote.epoch !== state.config.epoch) return ignoreInput(draft, "vote-of-another-epoch");
  if (vote.signer !== from || !state.config.members[vote.signer]) return ignoreInput(draft, "vote-not-by-its-sender");
  // The vote shows that its member is alive, but not in which view.
  if (isVouchedFor(state, from, draft.time.monotonic)) recordActivity(draft, from, view(0));
  if (vote.modeSeq !== newestExecuted(state)?.coverage.modeSeq)
    return ignoreInput(draft, "region-vote-of-another-mode");
  const regions = regionsIn(state.config, vote.regions);
  if (regions.length === 0) return ignoreInput(draft, "region-unknown");
  if (vote.kind === "suspect") {
    noteSuspicion(draft, from, regions);
    refuteSuspicion(draft, regions);
  }
  const key = regionSlotName(vote);
  const slot = new Map(state.coverage.slots.get(key));
  if (slot.has(vote.signer)) return ignoreInput(draft, "vote-duplicate");
  if (regions.length > 1) dropEarlierList(draft, vote);
  const before = powerOf(state.config, slot.keys());
  slot.set(vote.signer, vote);
  state.coverage = { ...state.coverage, slots: new Map(state.coverage.slots).set(key, slot) };
  if (before < state.totals.quorum && powerOf(state.config, slot.keys()) >= state.totals.quorum)
    assembleRegionBallot(draft, vote);
}

function noteSuspicion({ state, time }: Draft, by: SeatIndex, regions: readonly string[]): void {
  const times = new Map(state.suspectedAt.get(by));
  for (const region of regions) times.set(region, time.monotonic);
  state.suspectedAt = new Map(state.suspectedAt).set(by, times);
}

/** Keeps one vote on several regions for each member and kind: a faulty member could vote on every subset. */
function dropEarlierList({ state }: Draft, { kind, signer }: RegionVote): void {
  const slots = new Map(state.coverage.slots);
  const cast = new Map(state.coverage.cast);
  for (const [key, slot] of state.coverage.slots) {
    const earlier = slot.get(signer);
    if (earlier?.kind !== kind || !namesSeveral(earlier.regions)) continue;
    if (slot.size === 1) slots.delete(key);
    else slots.set(key, new Map([...slot].filter(([seat]) => seat !== signer)));
    if (signer === state.self) cast.delete(key);
  }
  state.coverage = { ...state.coverage, slots, cast };
}

/**
 * Broadcasts the newest fully covered finalization when a member suspects a region that signs. A faulty member may have
 * sent its signature only here and accuse its own region: this member would refuse each block that degrades it.
 */
function refuteSuspicion(draft: Draft, regions: readonly string[]): void {
  const { blocks, config, coverage, rounds } = draft.state;
  if (!regions.some((region) => isRegionPresent(coverage, config, region))) return;
  const proof = rounds
    .values()
    .map(({ finalization }) => finalization)
    .find((each) => each && blocks.get(each.block)?.header.height === coverage.regional);
  if (proof) rebroadcastFinalization(draft, proof);
}

function assembleRegionBallot(draft: Draft, { kind, epoch, modeSeq, regions }: RegionBallot): void {
  const ballot = { kind, epoch, modeSeq, regions };
  if (draft.state.coverage.proven.some((proof) => regionSlotName(proof) === regionSlotName(ballot))) return;
  const votes = [...(draft.state.coverage.slots.get(regionSlotName(ballot))?.values() ?? [])];
  votes.sort((a, b) => a.signer - b.signer);
  draft.effects.push({ kind: "assemble-region", ballot, votes });
}

/** Drops votes with bad signatures. Hands the rest to the verifier again if they are still a quorum. */
function dropRegionVotes(draft: Draft, ballot: RegionBallot, bad: readonly SeatIndex[]): void {
  const { state } = draft;
  const key = regionSlotName(ballot);
  const slot = new Map(state.coverage.slots.get(key));
  for (const signer of bad) slot.delete(signer);
  state.coverage = { ...state.coverage, slots: new Map(state.coverage.slots).set(key, slot) };
  if (powerOf(state.config, slot.keys()) >= state.totals.quorum) assembleRegionBallot(draft, ballot);
}
