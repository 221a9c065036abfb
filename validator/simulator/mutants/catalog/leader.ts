/** Mutants that let a leader or voter equivocate, shift time or crowd out governance unnoticed. */
import type { Mutant } from "../types.ts";

export const leaderMutants: readonly Mutant[] = [
  {
    name: "statements not compared",
    breaks: "members relay what contradicts their view",
    edits: [
      {
        file: "validator/driver/messages/equivocation-detector.ts",
        search: "if (verifyStatement(record.keys, statement)) send",
        replace: "if (false) send",
      },
    ],
    test: {
      file: "validator/driver/messages/equivocation-detector.test.ts",
      title: "sends each member only one version",
    },
  },
  {
    name: "exit before comparing",
    breaks: "members compare statements before a fork ends their process",
    edits: [
      {
        file: "validator/driver/messages/equivocation-detector.ts",
        search: "!(error instanceof SafetyViolationError)",
        replace: "true",
      },
    ],
    test: {
      file: "validator/driver/messages/equivocation-detector.test.ts",
      title: "certificates that contradict each other",
    },
  },
  {
    name: "nullify votes not compared",
    breaks: "a nullify vote in a certified view is relayed",
    edits: [
      {
        file: "validator/driver/messages/equivocation-detector.ts",
        search: "record.isCertified &&",
        replace: "false &&",
      },
    ],
    test: { file: "validator/driver/messages/equivocation-detector.test.ts", title: "a member that nullifies a view" },
  },
  {
    name: "a forged statement stands",
    breaks: "a genuine statement replaces a forged one",
    edits: [
      {
        file: "validator/driver/messages/equivocation-detector.ts",
        search: "verifyStatement(record.keys, known)",
        replace: "true",
      },
    ],
    test: { file: "validator/driver/messages/equivocation-detector.test.ts", title: "hides no genuine one" },
  },
  {
    name: "every signature relayed",
    breaks: "a statement is relayed once",
    edits: [
      {
        file: "validator/driver/messages/equivocation-detector.ts",
        search: "return isRelayed ? undefined : penalize(",
        replace: "if (!isRelayed) penalize(",
      },
    ],
    test: { file: "validator/driver/messages/equivocation-detector.test.ts", title: "signs repeatedly" },
  },
  {
    name: "a forged vote hides a conflict",
    breaks: "a conflict with a forged vote is forgotten",
    edits: [{ file: "protocol/consensus/voting-rules.ts", search: "conflicts.delete(vote.signer);", replace: "" }],
    test: { file: "protocol/consensus/rules.test.ts", title: "hides no double vote" },
  },
  {
    name: "a second vote replaces the first",
    breaks: "a conflicting vote is evidence, and does not count",
    edits: [{ file: "protocol/consensus/voting-rules.ts", search: "if (other) return", replace: "if (false) return" }],
    test: { file: "protocol/consensus/rules.test.ts", title: "switching sides" },
  },
  {
    name: "old batch ordered again",
    breaks: "no vote for a batch that a final block has",
    edits: [
      { file: "protocol/consensus/voting-rules.ts", search: "if (fresh === proposal.block)", replace: "if (true)" },
    ],
    test: { file: "protocol/consensus/rules.test.ts", title: "a batch that a final block has ordered" },
  },
  {
    name: "uncertified blocks kept",
    breaks: "fetched blocks must lead to a certificate",
    edits: [
      { file: "protocol/consensus/state-machine-step.ts", search: "isAwaited(state, tip.hash)", replace: "true" },
    ],
    test: { file: "protocol/consensus/rules.test.ts", title: "lead to nothing certified" },
  },
  {
    name: "any proposal keeps a root",
    breaks: "only final blocks keep an old root in memory",
    edits: [
      {
        file: "protocol/consensus/state-machine-step.ts",
        search: "for (let block = blocks.get(finalized.hash); block; block = blocks.get(block.header.parent))",
        replace: "for (const block of blocks.values())",
      },
    ],
    test: { file: "protocol/consensus/rules.test.ts", title: "whichever a faulty leader's blocks name" },
  },
  {
    name: "one fast leader believed",
    breaks: "Block time: one leader widens the upper bound",
    edits: [{ file: "protocol/consensus/clock-skew.ts", search: "time), totals.fault)", replace: "time), 0)" }],
    test: { file: "protocol/consensus/clock-skew.test.ts", title: "a single member cannot move" },
  },
  {
    name: "peers followed any distance",
    breaks: "Block time: a wrong clock and a faulty member move it by hours",
    edits: [{ file: "protocol/consensus/clock-skew.ts", search: "ahead <= maxFollowAheadMs ||", replace: "true ||" }],
    test: { file: "protocol/consensus/clock-skew.test.ts", title: "far ahead only if it already was" },
  },
  {
    name: "samples survive a correction",
    breaks: "Block time: one member keeps it ahead of corrected clocks",
    edits: [
      {
        file: "protocol/consensus/clock-skew.ts",
        search: "known && { ...known, ahead: Math.min(maxAhead, known.ahead), offset }",
        replace: "known",
      },
    ],
    test: { file: "protocol/consensus/clock-skew.test.ts", title: "after all clocks were set back" },
  },
  {
    name: "samples never expire",
    breaks: "Block time: one member sustains another's old sample",
    edits: [{ file: "protocol/consensus/clock-skew.ts", search: "monotonic - at < sampleTtlMs", replace: "true" }],
    test: { file: "protocol/consensus/clock-skew.test.ts", title: "sample expires after a minute" },
  },
  {
    name: "slow clocks hold time back",
    breaks: "Block time: a slow member never follows the chain",
    edits: [
      {
        file: "protocol/consensus/clock-skew.ts",
        search: " || isBehindChain || !isContradicted(state, time)",
        replace: "",
      },
    ],
    test: { file: "validator/driver/guarded-clock.slow.test.ts", title: "a Byzantine member that agrees" },
  },
  {
    name: "repeated transaction closes an epoch",
    breaks: "a transaction may close an epoch only once",
    edits: [
      {
        file: "protocol/ledger/governance/proposals.ts",
        search: 'if (remembers(state, "closings", id))',
        replace: "if (false)",
      },
    ],
    test: { file: "validator/driver/messages/governance-pool.slow.test.ts", title: "a leader who repeats" },
  },
  {
    name: "one bank fills the pool",
    breaks: "a full pool evicts from the signer with the most requests",
    edits: [
      {
        file: "protocol/consensus/governance/pool.ts",
        search: "= pickRequestToEvict(same, next)",
        replace: "= undefined",
      },
    ],
    test: { file: "validator/driver/messages/governance-pool.slow.test.ts", title: "a bank that floods requests" },
  },
  {
    name: "requests not relayed",
    breaks: "a request that one member has reaches the leaders",
    edits: [
      {
        file: "validator/driver/messages/governance-pool.ts",
        search: "isWaiting(bytes) && !relay.wasSent(bytes)",
        replace: "false",
      },
    ],
    test: { file: "validator/driver/messages/governance-pool.slow.test.ts", title: "to one member only" },
  },
];
