/** Ways to break the protocol that look like honest mistakes, each with the scenario that must detect it. */

import type { Edit } from "../../../lib/testing/source-text-patch.ts";
import { aggregatorMutants } from "./catalog/aggregator.ts";
import { batchMutants } from "./catalog/batch.ts";
import { consortiumMutants } from "./catalog/consortium.ts";
import { duplicateMutants } from "./catalog/duplicate.ts";
import { gatewayMutants } from "./catalog/gateway.ts";
import { keyMutants } from "./catalog/key.ts";
import { leaderMutants } from "./catalog/leader.ts";
import { ledgerMutants } from "./catalog/ledger.ts";
import { linkMutants } from "./catalog/link.ts";
import { nettingMutants } from "./catalog/netting.ts";
import { overloadMutants } from "./catalog/overload.ts";
import { pacingMutants } from "./catalog/pacing.ts";
import { patienceMutants } from "./catalog/patience.ts";
import { peerMutants } from "./catalog/peer.ts";
import { pendingMutants } from "./catalog/pending.ts";
import { reputationMutants } from "./catalog/reputation.ts";
import { schemeMutants } from "./catalog/scheme.ts";
import { shareMutants } from "./catalog/share.ts";
import { singleMemberMutants } from "./catalog/single-member.ts";
import { strategyMutants } from "./catalog/strategy.ts";
import { trustMutants } from "./catalog/trust.ts";
import { worldMutants } from "./catalog/world.ts";
import { zoneMutants } from "./catalog/zone.ts";
import type { Mutant, ScenarioMutant } from "./types.ts";

/** Changes with which the core forgets a rule of what it may sign. */
const coreMutations = {
  "rule 0: a leader that comes back has forgotten what it proposed": [
    { file: "protocol/consensus/restart-recovery.ts", search: "{ ...own, proposed: true }", replace: "own" },
    {
      file: "protocol/consensus/restart-recovery.ts",
      search: "update(header.view, () => ({ proposal }));",
      replace: "update(header.view, () => ({}));",
    },
  ],
  "rule 1: a leader's second block replaces the first, and is voted for too": [
    {
      file: "protocol/consensus/state-machine-step.ts",
      search: "if (first && first.block.hash !== proposal.block.hash) {",
      replace: "if (first && first.block.header.proposer !== header.proposer) {",
    },
    {
      file: "protocol/consensus/state-machine-step.ts",
      search: 'if (first) return ignoreInput(draft, "proposal-duplicate");',
      replace: 'if (first?.block.hash === proposal.block.hash) return ignoreInput(draft, "proposal-duplicate");',
    },
    {
      file: "protocol/consensus/voting-rules.ts",
      search: "if (!proposal || round.own.notarize !== undefined ||",
      replace: "if (!proposal || round.own.notarize === proposal.block.hash ||",
    },
    {
      file: "protocol/consensus/view-state.ts",
      search: "return own.notarize === undefined &&",
      replace: "return own.notarize !== ballot.block &&",
    },
  ],
  "rule 2: a view that this member voted to skip is finalized by it all the same": [
    {
      file: "protocol/consensus/view-state.ts",
      search: "return own.finalize === undefined && !own.nullify;",
      replace: "return own.finalize === undefined;",
    },
    {
      file: "protocol/consensus/voting-rules.ts",
      search: "round.own.finalize !== undefined || round.own.nullify",
      replace: "round.own.finalize !== undefined",
    },
  ],
} as const satisfies Record<string, readonly Edit[]>;

const guardEdit = (search: string, replace: string): Edit => ({
  file: "validator/signing/signing-record.ts",
  search,
  replace,
});

/**
 * Returns two mutants: the mutated core alone, which the signing guard stops, and the same without the guard's rule.
 */
function withAndWithoutGuard(
  name: string,
  core: keyof typeof coreMutations,
  without: Edit,
  { scenario, violates }: Pick<ScenarioMutant, "scenario" | "violates">,
): readonly Mutant[] {
  const common = { breaks: core, scenario, seeds: 5 };
  const edits = coreMutations[core];
  return [
    {
      name: `${name}, stopped by the signing guard`,
      ...common,
      edits,
      violates: ["the core asks for nothing forbidden"],
    },
    { name, ...common, edits: [...edits, without], violates },
  ];
}

/** Returns a mutant whose signing guard lacks one of its rules. */
const guardMutant = (name: string, breaks: string, edit: Edit): Mutant => ({
  name: `signing guard: ${name}`,
  breaks,
  edits: [edit],
  scenario: "signing-record",
  seeds: 1,
  violates: ["the signing guard enforces the rules"],
});

export const mutants: readonly Mutant[] = [
  ...gatewayMutants,
  ...duplicateMutants,
  ...pendingMutants,
  ...shareMutants,
  ...peerMutants,
  ...trustMutants,
  ...leaderMutants,
  ...ledgerMutants,
  ...consortiumMutants,
  ...strategyMutants,
  ...schemeMutants,
  ...nettingMutants,
  ...aggregatorMutants,
  ...withAndWithoutGuard(
    "second notarize",
    "rule 1: a leader's second block replaces the first, and is voted for too",
    guardEdit("[kind, ...excludes[kind]]", "excludes[kind]"),
    { scenario: "equivocating-leader", violates: ["one notarize a view"] },
  ),
  ...withAndWithoutGuard(
    "finalize after nullify",
    "rule 2: a view that this member voted to skip is finalized by it all the same",
    guardEdit('finalize: ["nullify"],', "finalize: [],"),
    { scenario: "slow-links", violates: ["never nullify and finalize"] },
  ),
  ...withAndWithoutGuard(
    "re-proposal after restart",
    "rule 0: a leader that comes back has forgotten what it proposed",
    guardEdit("[kind, ...excludes[kind]]", "excludes[kind]"),
    { scenario: "leader-restarts", violates: ["one proposal a view"] },
  ),
  guardMutant("two of a kind", "rules 0 and 1", guardEdit("[kind, ...excludes[kind]]", "excludes[kind]")),
  guardMutant("finalize after nullify", "rule 2", guardEdit('finalize: ["nullify"],', "finalize: [],")),
  guardMutant("nullify after finalize", "rule 2", guardEdit('nullify: ["finalize"],', "nullify: [],")),
  guardMutant(
    "votes in a final view",
    "rule 5",
    guardEdit("&& view <= record.finalized;", "&& view < record.finalized;"),
  ),
  guardMutant("an earlier epoch", "rule 5", guardEdit("return epoch < record.epoch;", "return false;")),
  guardMutant("a view it has forgotten", "rule 5", guardEdit("&& view < record.knownFrom", "&& false")),
  guardMutant(
    "pruned too soon",
    "storage keeps less than the record needs",
    guardEdit("view >= floor.view :", "view > floor.view :"),
  ),
  {
    name: "forgotten at a restart",
    breaks: "the record is not read from the log: the others know better",
    edits: [
      {
        file: "validator/signing/double-sign-guard.ts",
        search: "[...log.ballots, ...log.proposals.map(proposalOf)]",
        replace: "[]",
      },
    ],
    scenario: "leader-restarts",
    seeds: 5,
    violates: ["only old copies are retired"],
  },
  {
    name: "old copy trusted",
    breaks: "a volume that was put back signs as if it were the newest",
    edits: [
      {
        file: "validator/driver/voting/stale-signing-record-check.ts",
        search: "if (ended) return;",
        replace: "if (!ended) return;",
      },
    ],
    scenario: "stale-volume",
    seeds: 3,
    violates: ["an old copy signs nothing"],
  },
  {
    name: "nullification check skipped",
    breaks: "rule 4: the views between a block and its parent need not be nullified",
    edits: [
      {
        file: "protocol/consensus/block-tree.ts",
        search: "if (!roundOf(state, toView(v)).nullification) return false;",
        replace: "roundOf(state, toView(v));",
      },
    ],
    scenario: "skipped-view",
    seeds: 5,
    violates: ["agreement"],
  },
  {
    name: "quorum one lower",
    breaks: "Model: quorums are Q = W − F, or two of them may share no correct member",
    edits: [
      {
        file: "protocol/consensus/voting-power.ts",
        search: "quorum: total - fault }",
        replace: "quorum: total - fault - 1 }",
      },
    ],
    scenario: "even-partition",
    seeds: 5,
    violates: ["agreement"],
  },
  {
    name: "send before persist",
    breaks: "durable before sent: votes and proposals leave while the disk still works on them",
    edits: [
      {
        file: "validator/driver/voting/vote-signing-queue.ts",
        search: ".then(() => durable)",
        replace: ".then(() => {})",
      },
    ],
    scenario: "power-cut",
    seeds: 5,
    violates: ["durable before sent"],
  },
  {
    name: "unwritten votes repeated",
    breaks: "durable before sent: after a checkpoint a member repeats votes that the disk still works on",
    edits: [
      {
        file: "validator/signing/double-sign-guard.ts",
        search: "statementsIn(durable, config.epoch)",
        replace: "statementsIn(record, config.epoch)",
      },
    ],
    scenario: "return-by-checkpoint",
    seeds: 3,
    violates: ["durable before sent"],
  },
  ...batchMutants,
  ...singleMemberMutants,
  ...reputationMutants,
  ...pacingMutants,
  ...patienceMutants,
  ...overloadMutants,
  ...keyMutants,
  ...zoneMutants,
  ...linkMutants,
  ...worldMutants,
  {
    name: "quarantine on a mere proposal",
    breaks: "Execution: one faulty leader makes correct members doubt their own state",
    edits: [
      {
        file: "protocol/consensus/state-machine-step.ts",
        search: "const { finalization } = proposal;",
        replace: "checkCertifiedRoot(draft, proposal.block.hash);\n  const { finalization } = proposal;",
      },
    ],
    scenario: "wrong-root",
    seeds: 5,
    violates: ["only a certificate causes quarantine"],
  },
  {
    name: "execution-lag deadlock",
    breaks: "Execution: beyond the lag no block is valid, where only payments should wait",
    edits: [
      {
        file: "protocol/consensus/block-tree.ts",
        search: "if (lagging && body.batches.length > 0) return",
        replace: "if (lagging) return",
      },
    ],
    scenario: "stalled-execution",
    seeds: 5,
    violates: ["finality without execution"],
  },
  {
    name: "payload beyond the lag",
    breaks: "Execution: payments that no block may carry yet still drive leaders, at the speed of messages",
    edits: [
      {
        file: "protocol/consensus/propose.ts",
        search: "const ready = lagging\n    ? Number",
        replace: "const ready = parent.closing\n    ? Number",
      },
      { file: "protocol/consensus/propose.ts", search: "const isSteady = lagging ||", replace: "const isSteady =" },
    ],
    scenario: "stalled-execution",
    seeds: 5,
    violates: ["back-pressure"],
  },
  {
    name: "timeout reset by a nullification",
    breaks: "Liveness: timeouts double since the last final block, not since the last nullification",
    edits: [
      {
        file: "protocol/consensus/view-timers.ts",
        search: "Math.max(finalized.view, pacedFrom)",
        replace:
          "Math.max(finalized.view, ...[...state.rounds.values()].filter((round) => round.nullification).map((round) => round.view))",
      },
    ],
    scenario: "high-latency",
    seeds: 5,
    violates: ["liveness"],
  },
  {
    name: "forged vote fills a slot",
    breaks: "Certificates: a vote is attributed to the signer that it names, regardless of its sender",
    edits: [
      {
        file: "validator/driver/messages/gossip-router.ts",
        search: "if (signer !== seat) return",
        replace: "if (signer < 0) return",
      },
      {
        file: "validator/driver/messages/gossip-router.ts",
        search: 'feed({ kind: "vote", from: seat,',
        replace: 'feed({ kind: "vote", from: signer,',
      },
    ],
    scenario: "impersonator",
    seeds: 5,
    violates: ["no member fills another's slot"],
  },
  {
    name: "one member's height believed",
    breaks: "the chain's height must be reported by members with more than F power",
    edits: [
      {
        file: "validator/driver/catch-up/peer-heights.ts",
        search: "highestCorroborated(reported, byzantinePower)",
        replace: "highestCorroborated(reported, 0)",
      },
    ],
    scenario: "inflated-height",
    seeds: 2,
    violates: ["no single member is trusted"],
  },
  {
    name: "late finalize refused",
    breaks: "Certificates: finalize votes count no more once the block is final",
    edits: [
      {
        file: "protocol/consensus/voting-rules.ts",
        search: 'vote.kind === "finalize" ? vote.view < state.finalized.view - lateViews :',
        replace: "vote.kind === undefined ? true :",
      },
      {
        file: "protocol/consensus/certificate-handling.ts",
        search: "if (more.length > 0) effects",
        replace: "if (more.length < 0) effects",
      },
    ],
    scenario: "distant-region",
    seeds: 3,
    violates: ["late votes cover"],
  },
  {
    name: "receipts not in the root",
    breaks: "Execution: the root commits to everything but what became of each payment",
    edits: [
      {
        file: "protocol/ledger/block-execution.ts",
        search: "historyLeaf(receipts, ",
        replace: "historyLeaf(new Uint8Array(32), ",
      },
    ],
    scenario: "divergent-receipts",
    seeds: 5,
    violates: ["the root commits to receipts"],
  },
  {
    name: "missed views not asked for",
    breaks: "rule 4: a member that missed more views than are resent never votes again",
    edits: [
      {
        file: "protocol/consensus/certificate-handling.ts",
        search: "if (state.fetchingViews) return;",
        replace: "if (state.view > 0) return;",
      },
    ],
    scenario: "long-partition",
    seeds: 2,
    violates: ["liveness"],
  },
  {
    name: "votes in hand not added",
    breaks: "Certificates: a finalization is taken as it comes, whatever votes are here that it lacks",
    edits: [
      {
        file: "protocol/consensus/certificate-handling.ts",
        search: "if (more.length > 0) effects",
        replace: "if (more.length < 0) effects",
      },
    ],
    scenario: "region-censorship",
    seeds: 3,
    violates: ["late votes cover"],
  },
  {
    name: "time bound ignores the parent",
    breaks: "Execution: a block's time is never above a bound ahead of the clocks, though its parent's is",
    edits: [
      {
        file: "protocol/consensus/clock-skew.ts",
        search: "Math.max(parent.time + 1, maxBlockTime(state, time))",
        replace: "maxBlockTime(state, time)",
      },
    ],
    scenario: "clock-correction",
    seeds: 2,
    violates: ["liveness"],
  },
  {
    name: "an old transaction ends an epoch",
    breaks: "a transaction may close an epoch only once",
    edits: [
      {
        file: "protocol/ledger/governance/proposals.ts",
        search: 'if (remembers(state, "closings", id))',
        replace: "if (false)",
      },
    ],
    scenario: "replayed-transaction",
    seeds: 3,
    violates: ["an epoch ends for a change"],
  },
  {
    name: "void transactions kept",
    breaks: "what no block can grant any more leaves the pools",
    edits: [
      {
        file: "validator/driver/messages/governance-pool.ts",
        search: 'return status.kind === "waits";',
        replace: "return true;",
      },
    ],
    scenario: "governors-replaced",
    seeds: 20,
    violates: ["liveness"],
  },
  {
    name: "one pool for everything",
    breaks: "Certificates: ordinary requests crowd evidence out of the pools",
    edits: [
      {
        file: "protocol/consensus/governance/pool.ts",
        search: 'if (lane === "evidence" || same.length < maxPerLane) return [...pool, next];',
        replace: "return pool.length < maxPerLane ? [...pool, next] : undefined;",
      },
    ],
    scenario: "full-pool",
    seeds: 3,
    violates: ["equivocation is detected"],
  },
  {
    name: "no equivocation detection",
    breaks: "Certificates: a member that sends each peer something different is detected when they compare",
    edits: [
      {
        file: "validator/driver/messages/equivocation-detector.ts",
        search: "if (verifyStatement(record.keys, statement)) send",
        replace: "if (!verifyStatement(record.keys, statement)) send",
      },
    ],
    scenario: "split-equivocation",
    seeds: 3,
    violates: ["equivocation is detected"],
  },
];
