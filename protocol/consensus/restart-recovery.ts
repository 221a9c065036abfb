/** Rebuilds the core's state after a restart from the durable record alone (internals/consensus.md, Durable before sent). */

import { assert } from "../../lib/assert.ts";
import { batchHeightsOf } from "./block-tree.ts";
import { electLeader } from "./leader-election.ts";
import { addFinalBlocks, type CoverageTracker, initialCoverage } from "./regions/coverage.ts";
import type { State } from "./state.ts";
import { startEpoch } from "./state-machine-step.ts";
import type { DurableRecord, EpochConfig, Height, SeatIndex, View } from "./types.ts";
import { height as toHeight, view as toView } from "./types.ts";
import { emptyRound, isCertified, type Round, viewProvenBy, withOwnVote } from "./view-state.ts";

/**
 * Returns a state that cannot contradict anything the record says was signed. Messages that were sent before may be
 * sent again.
 */
export function recover(config: EpochConfig, self: SeatIndex | undefined, record: DurableRecord): State {
  const newest = record.executed.at(-1);
  assert(newest, "a durable record names at least one executed state");
  const fresh = startEpoch(config, self, newest);
  const finalized = record.finalized
    ? {
        view: record.finalized.block.header.view,
        height: record.finalized.block.header.height,
        hash: record.finalized.block.hash,
        time: record.finalized.block.header.time,
        closed: record.finalized.block.header.closing,
        certificate: record.finalized.finalization,
      }
    : fresh.finalized;

  const blocks = new Map(record.blocks.map((block) => [block.hash, block]));
  for (const block of record.unsettled) if (block.header.epoch === config.epoch) blocks.set(block.hash, block);
  if (record.finalized) blocks.set(record.finalized.block.hash, record.finalized.block);

  const rounds = recoverRounds(config, record);
  const reachedViews = [...rounds.values()].map((round) => viewProvenBy(config, round));
  let view = toView(reachedViews.reduce((max, each) => Math.max(max, each), finalized.view + 1));
  while (rounds.has(view) && isCertified(rounds.get(view)!)) view = toView(view + 1);
  return {
    ...fresh,
    pacedFrom: view,
    finalized,
    blocks,
    rounds,
    coverage: recoverCoverage(config, record, finalized.height),
    finalBatches: fresh.finalBatches.with(batchHeightsOf(record.unsettled)),
    // Which of them are on the disk is known once they are executed.
    awaitedBatches: new Map(batchHeightsOf(record.unsettled.filter(({ header }) => header.height > newest.height))),
    executed: record.executed,
    view,
  };
}

/**
 * Returns which final blocks wait for signatures. Blocks that a checkpoint replaced may not be settled yet, so they
 * wait like any others.
 */
function recoverCoverage(
  config: EpochConfig,
  { settled, unsettled }: Pick<DurableRecord, "settled" | "unsettled">,
  finalized: Height,
): CoverageTracker {
  const below = toHeight((unsettled[0]?.header.height ?? finalized + 1) - 1);
  const replaced = below > settled ? [{ height: below, payments: false }] : [];
  const known = toHeight(Math.min(settled, below));
  return addFinalBlocks({ ...initialCoverage(config, undefined), settled: known, unsettled: replaced }, unsettled);
}

function recoverRounds(config: EpochConfig, record: DurableRecord): Map<View, Round> {
  const rounds = new Map<View, Round>();
  const update = (view: View, change: (round: Round) => Partial<Round>) => {
    const round = rounds.get(view) ?? emptyRound(view, electLeader(config, view));
    rounds.set(view, { ...round, ...change(round) });
  };
  for (const vote of record.votes) {
    const { kind } = vote;
    if (vote.epoch !== config.epoch) continue;
    update(vote.view, ({ votes }) => ({ votes: { ...votes, [kind]: new Map(votes[kind]).set(vote.signer, vote) } }));
  }
  for (const { kind, view, block } of record.statements)
    update(view, ({ own }) => ({
      own: kind === "proposal" ? { ...own, proposed: true } : withOwnVote(own, { kind, block }),
    }));
  for (const proposal of record.proposals) {
    const { header } = proposal.block;
    if (header.epoch === config.epoch) update(header.view, () => ({ proposal }));
  }
  for (const certificate of record.certificates) {
    if (certificate.epoch !== config.epoch) continue;
    if (certificate.kind === "notarize") update(certificate.view, () => ({ notarization: certificate }));
    else if (certificate.kind === "nullify") update(certificate.view, () => ({ nullification: certificate }));
    else if (certificate.kind === "finalize") update(certificate.view, () => ({ finalization: certificate }));
  }
  if (record.finalized) {
    // The certificate may be that of a later block.
    const { finalization } = record.finalized;
    update(finalization.view, () => ({ finalization }));
  }
  return rounds;
}
