/** Casts votes on regions and handles those of other members (internals/consensus.md, Coverage). */
import { rebroadcastFinalization } from "./certificate-handling.ts";
import { isVouchedFor, recordActivity } from "./member-activity.ts";
import {
  isRegionPresent,
  regionBallots,
  regionDigest,
  regionKey,
  regionVoteResendMs,
  requiredRegion,
} from "./region-coverage.ts";
import { type Draft, ignoreInput, maySign, newestExecuted } from "./state.ts";
import type { Input, RegionBallot, RegionVote, SeatIndex } from "./types.ts";
import { view } from "./types.ts";
import { powerOf } from "./voting-power.ts";

/** Suspects the regions that went silent and sights those that came back. */
export function castRegionBallots(draft: Draft): void {
  const { state, effects, time } = draft;
  const current = newestExecuted(state)?.coverage;
  if (!current || !maySign(state)) return;
  for (const { kind, region } of regionBallots(state.coverage, state.config, current)) {
    const { epoch } = state.config;
    const ballot: RegionBallot = { kind, epoch, modeSeq: current.modeSeq, region: regionDigest(region) };
    const key = regionKey(ballot);
    const sentAt = state.coverage.cast.get(key);
    if (sentAt !== undefined && time.monotonic - sentAt < regionVoteResendMs) continue;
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
  const region = requiredRegion(state.config, vote.region);
  if (region === undefined) return ignoreInput(draft, "region-unknown");
  if (vote.kind === "suspect") refuteSuspicion(draft, region);
  const key = regionKey(vote);
  const slot = new Map(state.coverage.slots.get(key));
  if (slot.has(vote.signer)) return ignoreInput(draft, "vote-duplicate");
  const before = powerOf(state.config, slot.keys());
  slot.set(vote.signer, vote);
  state.coverage = { ...state.coverage, slots: new Map(state.coverage.slots).set(key, slot) };
  if (before < state.totals.quorum && powerOf(state.config, slot.keys()) >= state.totals.quorum)
    assembleRegionBallot(draft, vote);
}

/**
 * Broadcasts the newest fully covered finalization when a member suspects a region that signs. A faulty member may have
 * sent its signature only here and accuse its own region: this member would refuse each block that degrades it.
 */
function refuteSuspicion(draft: Draft, region: string): void {
  const { blocks, config, coverage, rounds } = draft.state;
  if (!isRegionPresent(coverage, config, region)) return;
  const proof = rounds
    .values()
    .map(({ finalization }) => finalization)
    .find((each) => each && blocks.get(each.block)?.header.height === coverage.regional);
  if (proof) rebroadcastFinalization(draft, proof);
}

function assembleRegionBallot(draft: Draft, { kind, epoch, modeSeq, region }: RegionBallot): void {
  const ballot = { kind, epoch, modeSeq, region };
  const votes = [...(draft.state.coverage.slots.get(regionKey(ballot))?.values() ?? [])];
  votes.sort((a, b) => a.signer - b.signer);
  draft.effects.push({ kind: "assemble-region", ballot, votes });
}

/** Drops votes with bad signatures. Hands the rest to the verifier again if they are still a quorum. */
function dropRegionVotes(draft: Draft, ballot: RegionBallot, bad: readonly SeatIndex[]): void {
  const { state } = draft;
  const key = regionKey(ballot);
  const slot = new Map(state.coverage.slots.get(key));
  for (const signer of bad) slot.delete(signer);
  state.coverage = { ...state.coverage, slots: new Map(state.coverage.slots).set(key, slot) };
  if (powerOf(state.config, slot.keys()) >= state.totals.quorum) assembleRegionBallot(draft, ballot);
}
