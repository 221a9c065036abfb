/** Mutants that trust what a single peer sends, each caught by a test with a Byzantine member. */
import type { Mutant } from "../types.ts";

export const peerMutants: readonly Mutant[] = [
  {
    name: "votes forgotten at a checkpoint, stopped by the signing guard",
    breaks: "rule 2: the core that a checkpoint starts knows nothing of its own votes",
    edits: [
      {
        file: "validator/driver/catch-up/crash-recovery.ts",
        search: "...ownVotesOf(signingGuard, before.config, self),",
        replace: "votes: [], statements: [],",
      },
    ],
    test: { file: "validator/driver/fork.test.ts", title: "does not finalize a view that it nullified" },
    failsWith: "refused by the signing guard",
  },
  {
    name: "votes forgotten at a checkpoint",
    breaks: "rule 2: neither that core nor the signing guard keeps a nullified view from being finalized",
    edits: [
      {
        file: "validator/driver/catch-up/crash-recovery.ts",
        search: "...ownVotesOf(signingGuard, before.config, self),",
        replace: "votes: [], statements: [],",
      },
      { file: "validator/signing/signing-record.ts", search: 'finalize: ["nullify"],', replace: "finalize: []," },
    ],
    test: { file: "validator/driver/fork.test.ts", title: "does not finalize a view that it nullified" },
    failsWith: "finalize after nullify",
  },
  {
    name: "notarization taken for finality",
    breaks: "only a certificate of finalize votes makes fetched blocks final",
    edits: [
      {
        file: "protocol/crypto/quorum-certificate-verification.ts",
        search: 'certificate?.kind !== "finalize" ||',
        replace: "!certificate ||",
      },
    ],
    test: { file: "validator/driver/byzantine-replies.test.ts", title: "merely notarized blocks" },
  },
  {
    name: "checkpoint ids unchecked",
    breaks: "a checkpoint's remembered ids must be those of the certified history",
    edits: [
      {
        file: "validator/driver/catch-up/remembered-ids/download.ts",
        search: "blocks && checkBlocks(blocks.ids, chunk.above, blocks.upTo, chunk.leaves!);",
        replace: "undefined;",
      },
    ],
    test: { file: "validator/driver/driver.slow.test.ts", title: "leaves remembered ids out of its checkpoint" },
  },
  {
    name: "old outcomes unchecked",
    breaks: "an old block's outcome must match the certified history",
    edits: [{ file: "validator/driver/catch-up/outcome-verification.ts", search: " || !matchesLeaf", replace: "" }],
    test: {
      file: "validator/driver/catch-up/backfill.slow.test.ts",
      title: "payments stay provable after log pruning",
    },
  },
  {
    name: "retired on a peer's word",
    breaks: "only a member's own signature shows that its volume is old",
    edits: [{ file: "validator/driver/voting/stale-signing-record-check.ts", search: " && isOwn()", replace: "" }],
    test: {
      file: "validator/driver/voting/stale-signing-record-check.test.ts",
      title: "whatever a Byzantine member claims",
    },
    failsWith: "node 2 is not running",
  },
  {
    name: "malformed gossip goes unpunished",
    breaks: "undecodable gossip costs its sender a penalty",
    edits: [
      {
        file: "validator/driver/messages/gossip-router.ts",
        search: 'if (kind !== "unknown") penalize',
        replace: "if (false) penalize",
      },
    ],
    test: { file: "validator/driver/driver.slow.test.ts", title: "malformed messages are refused" },
  },
  {
    name: "forged copy executed",
    breaks: "a message in a batch counts only with the signature of its institution",
    edits: [
      {
        file: "protocol/ledger/payments/message-execution.ts",
        search: "!authentic() || !bytesEqual(message.header.chainId, chainId)) return",
        replace: "!bytesEqual(message.header.chainId, chainId)) return",
      },
    ],
    test: { file: "validator/driver/forged-copy.test.ts", title: "ordering a forged copy" },
  },
  {
    name: "forged copy blocks the original",
    breaks: "a message that only waits uses up no id",
    edits: [
      {
        file: "validator/driver/mempool/submission/handler.ts",
        search: "if (answer) return answer;",
        replace: "if (answer) return answer;\nif (held && held.hash !== name) return duplicate;",
      },
    ],
    test: { file: "validator/driver/forged-copy.test.ts", title: "a copy with a false signature" },
  },
  {
    name: "invented batches awaited",
    breaks: "batches that only a failed proposal names are forgotten, and its leader is reported",
    edits: [
      { file: "protocol/consensus/batch-index.ts", search: "if (forgotten.length === 0) return;", replace: "return;" },
    ],
    test: { file: "validator/driver/liveness.slow.test.ts", title: "invented batches delay payments" },
  },
  {
    name: "omitted region degraded",
    breaks: "Certificates: votes that a finalization omits are added to it",
    edits: [
      {
        file: "protocol/consensus/certificate-handling.ts",
        search: "if (more.length > 0) effects",
        replace: "if (more.length < 0) effects",
      },
    ],
    test: { file: "validator/driver/liveness.slow.test.ts", title: "even if a member omits them" },
  },
  {
    name: "absences counted in a row",
    breaks: "regions that sign in turns are suspected too",
    edits: [
      {
        file: "protocol/consensus/regions/coverage.ts",
        search: "return blocks >= share * suspectBlocks &&",
        replace: "return lacking.length === uncovered.size && blocks >= share * suspectBlocks &&",
      },
    ],
    test: { file: "protocol/consensus/hidden-signatures.slow.test.ts", title: "two faulty members" },
  },
  {
    name: "outages do not lengthen",
    breaks: "a region that fails repeatedly stays degraded for ever longer",
    edits: [
      {
        file: "protocol/consensus/regions/coverage.ts",
        search: "minOutageMs * 2 ** (times - 1)",
        replace: "minOutageMs",
      },
    ],
    test: { file: "protocol/consensus/regions/faulty-region.test.ts", title: "signs only while it is not required" },
  },
  {
    name: "suspicion not refuted",
    breaks: "a member that has the signature of a suspected region shows it",
    edits: [
      {
        file: "protocol/consensus/region-votes.ts",
        search: "if (proof) rebroadcast",
        replace: "if (false) rebroadcast",
      },
    ],
    test: { file: "protocol/consensus/regions/regions.test.ts", title: "answered with its signature" },
  },
  {
    name: "nullified views not fetched",
    breaks: "rule 4: a member that missed views asks for their certificates",
    edits: [
      {
        file: "protocol/consensus/certificate-handling.ts",
        search: "if (state.fetchingViews) return;",
        replace: "return;",
      },
    ],
    test: { file: "protocol/consensus/rejoin.test.ts", title: "while a faulty one nullifies every view" },
    failsWith: "not reached in 5000 ms",
  },
  {
    name: "roots kept for any proposal",
    breaks: "only final blocks keep an old root in memory",
    edits: [
      {
        file: "protocol/consensus/state-machine-step.ts",
        search: "for (let block = blocks.get(finalized.hash); block; block = blocks.get(block.header.parent))",
        replace: "for (const block of blocks.values())",
      },
    ],
    test: { file: "protocol/consensus/cluster.slow.test.ts", title: "however old the roots are" },
  },
  {
    name: "core takes a vote in another's name",
    breaks: "Certificates: a vote counts only from its signer",
    edits: [{ file: "protocol/consensus/voting-rules.ts", search: "vote.signer !== from || ", replace: "" }],
    test: { file: "protocol/consensus/rules.test.ts", title: "cannot fill another's slot" },
  },
  {
    name: "gateway believes one validator's block",
    breaks: "an outcome needs reports of more than F power",
    edits: [
      { file: "client/block-quorum.ts", search: "believedReplies(trust, bySeat.values())", replace: "bySeat.values()" },
    ],
    test: { file: "client/block-quorum.test.ts", title: "can neither forge nor block" },
  },
  {
    name: "gateway awaits an invented height",
    breaks: "a height that more than F power has passed is skipped",
    edits: [{ file: "client/block-quorum.ts", search: "isBelieved(trust, denying)", replace: "false" }],
    test: { file: "client/block-quorum.test.ts", title: "a height that a Byzantine validator invented" },
  },
  {
    name: "gateway believes one validator's retention",
    breaks: "blocks are available only from more than F power",
    edits: [
      {
        file: "client/block-quorum.ts",
        search: "agreedHeight(trust, negated)",
        replace: "Math.max(...negated.values())",
      },
    ],
    test: { file: "client/block-quorum.test.ts", title: "whatever one of them claims" },
  },
  {
    name: "gateway believes claimed power",
    breaks: "a directory needs more than a third of the configured power",
    edits: [{ file: "client/trust.ts", search: "Math.floor(total / 3)", replace: "0" }],
    test: { file: "client/block-quorum.test.ts", title: "a directory needs more than F" },
  },
  {
    name: "gateway believes one validator's balances",
    breaks: "a read needs equal replies of more than F power",
    edits: [{ file: "client/quorum-read.ts", search: "isBelieved(trust, seats)", replace: "true" }],
    test: { file: "gateway/http/account-balances-handler.io.test.ts", title: "despite one Byzantine validator" },
  },
  {
    name: "gateway takes any private payload",
    breaks: "a private payload must match its commitment",
    edits: [
      {
        file: "gateway/chain/private-payload-fetcher.ts",
        search: "return isCommitted(item, commitment) ?",
        replace: "return true ?",
      },
      {
        file: "gateway/chain/private-payload-fetcher.ts",
        search: "(yield* matches)",
        replace: "true",
      },
    ],
    test: { file: "gateway/chain/private-payload-fetcher.test.ts", title: "a missing or forged message" },
  },
  {
    name: "relayed gossip unverified",
    breaks: "relayed gossip needs its author's signature",
    edits: [
      {
        file: "validator/network/gossip/gossip.ts",
        search: "!isSingleHop && !verifyEnvelope(envelope, topic)",
        replace: "false",
      },
    ],
    test: { file: "validator/network/gossip/gossip.test.ts", title: "needs its author's signature" },
  },
  {
    name: "every proposal verified",
    breaks: "a proposal is verified only if it may count",
    edits: [
      {
        file: "validator/driver/messages/gossip-router.ts",
        search: "proposalIgnoreReason(state(), header) !== undefined",
        replace: "false",
      },
    ],
    test: { file: "validator/driver/messages/gossip-router.test.ts", title: "only those of its turn are checked" },
  },
  {
    name: "learners' certificates unthrottled",
    breaks: "checks without a penalty take their sender's time share",
    edits: [
      {
        file: "validator/driver/messages/gossip-router.ts",
        search: "runThrottled(from, feedCertificate)",
        replace: "feedCertificate()",
      },
    ],
    test: { file: "validator/driver/messages/gossip-router.test.ts", title: "messages that cost their sender nothing" },
  },
  {
    name: "inbound queue unbounded",
    breaks: "a peer's waiting messages are bounded",
    edits: [
      {
        file: "validator/driver/messages/inbound-queue.ts",
        search: "queue.messages.length > messagesPerPeer || ",
        replace: "",
      },
    ],
    test: { file: "validator/driver/messages/gossip-router.test.ts", title: "however many another peer sends" },
  },
  {
    name: "gossip in another's name",
    breaks: "gossip needs its author's signature or connection",
    edits: [
      {
        file: "validator/network/gossip/gossip.ts",
        search: "!isSingleHop && !verifyEnvelope(envelope, topic)",
        replace: "false",
      },
    ],
    test: { file: "validator/network/malicious-peers.slow.test.ts", title: "in another's name" },
  },
  {
    name: "copied keys believed",
    breaks: "a validator proves its keys by signing a challenge",
    edits: [
      {
        file: "operator/observe/reports/parse-unverified-status.ts",
        search: " && verifyChallenge(identity, challenge, signature)",
        replace: "",
      },
    ],
    test: { file: "operator/observe/reports/byzantine-validators.slow.test.ts", title: "without a signed challenge" },
  },
];
