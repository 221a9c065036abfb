/** Mutants that a strategy must expose in random worlds, and that do no harm there without an attacker. */
import type { Mutant } from "./types.ts";

const exposedBy = (strategy: string) =>
  ({
    name: `no defence against ${strategy}`,
    scenario: `strategy ${strategy}`,
    seeds: 4,
    violates: ["the attack does no harm"],
  }) as const;

export const strategyMutants: readonly Mutant[] = [
  {
    ...exposedBy("equivocating-leader"),
    breaks: "rule 1: a notarization needs only half of the power",
    edits: [
      {
        file: "protocol/consensus/certificate-handling.ts",
        search: "filter((vote) => vote.block === block)",
        replace: "filter(() => true)",
      },
    ],
  },
  {
    ...exposedBy("twins"),
    breaks: "x",
    edits: [
      {
        file: "protocol/consensus/certificate-handling.ts",
        search: "filter((vote) => vote.block === block)",
        replace: "filter(() => true)",
      },
    ],
  },
  {
    ...exposedBy("wrong-root-leader"),
    breaks: "Execution: a proposal's root is not compared",
    edits: [
      { file: "protocol/consensus/block-tree.ts", search: "own.root !== header.root", replace: "false" },
      { file: "protocol/consensus/block-tree.ts", search: " && header.root === parent.root", replace: "" },
    ],
  },
  {
    ...exposedBy("conflicting-voter"),
    breaks: "Certificates: conflicting votes are not reported",
    edits: [
      {
        file: "validator/driver/signing/evidence-reporter.ts",
        search: 'observe({ kind: "equivocation"',
        replace: 'return;\nobserve({ kind: "equivocation"',
      },
    ],
  },
  {
    ...exposedBy("nullify-only"),
    breaks: "one member's nullify vote ends a view",
    edits: [
      {
        file: "protocol/consensus/certificate-handling.ts",
        search: ") < state.totals.quorum",
        replace: ') < (kind === "nullify" ? 1 : state.totals.quorum)',
      },
    ],
  },
  {
    ...exposedBy("finalize-withholding"),
    breaks: "a region that does not sign is never degraded",
    edits: [
      { file: "protocol/consensus/propose.ts", search: 'certificate.kind === "suspect" &&', replace: "false &&" },
    ],
  },
  {
    ...exposedBy("impersonator"),
    breaks: "Certificates: a received certificate is not verified",
    edits: [
      {
        file: "validator/driver/signing/signature-verifier.ts",
        search: "verifyCertificate(keys(), certificate)",
        replace: "certificate",
      },
    ],
  },
  {
    ...exposedBy("garbling"),
    breaks: "Certificates: a received certificate is not verified",
    edits: [
      {
        file: "validator/driver/signing/signature-verifier.ts",
        search: "verifyCertificate(keys(), certificate)",
        replace: "certificate",
      },
    ],
  },
  {
    ...exposedBy("slot-filler"),
    breaks: "Certificates: votes with bad signatures keep their slots",
    edits: [
      {
        file: "protocol/consensus/state-machine-step.ts",
        search: "return dropVotes(draft, input.ballot, input.bad);",
        replace: "return;",
      },
    ],
  },
  {
    ...exposedBy("payload-withholding"),
    breaks: "rule 3: a member votes without the batches",
    edits: [
      {
        file: "protocol/consensus/voting-rules.ts",
        search: "if (!isPayloadHeld(state, fresh)) return fetch",
        replace: "if (!isPayloadHeld(state, fresh)) fetch",
      },
    ],
  },
  {
    ...exposedBy("false-heights"),
    breaks: "one member's heights are believed",
    edits: [
      {
        file: "validator/driver/catch-up/peer-heights.ts",
        search: "(reported, byzantinePower)",
        replace: "(reported, 0)",
      },
    ],
  },
  {
    ...exposedBy("old-checkpoints"),
    breaks: "one member's pruning is believed",
    edits: [
      {
        file: "validator/driver/catch-up/peer-heights.ts",
        search: "(reported, byzantinePower)",
        replace: "(reported, 0)",
      },
    ],
  },
  {
    ...exposedBy("false-ranges"),
    breaks: "fetched blocks are kept without a certificate",
    edits: [
      {
        file: "validator/driver/catch-up/block-sync.ts",
        search: "if (decoded) claims",
        replace: 'if (decoded) feed({ kind: "blocks", blocks: decoded.blocks });\nif (decoded) claims',
      },
      { file: "protocol/consensus/state-machine-step.ts", search: "isAwaited(state, tip.hash)", replace: "true" },
    ],
  },
  {
    ...exposedBy("entry-stealing"),
    breaks: "an entry with a bad signature decides its payment",
    edits: [
      {
        file: "protocol/ledger/bundle-execution.ts",
        search: "if (!isInconclusiveCode(codes[i] as number)) outcomes",
        replace: "outcomes",
      },
    ],
  },
  {
    ...exposedBy("time-shifting"),
    breaks: "Block time: no upper bound",
    edits: [{ file: "protocol/consensus/block-tree.ts", search: "maxBlockTime(state, time)", replace: "Infinity" }],
  },
  {
    ...exposedBy("stale-replay"),
    breaks: "a repeated proposal is taken for equivocation",
    edits: [
      {
        file: "validator/driver/signing/equivocation-detector.ts",
        search: "if (isSame(known) && bytesEqual(known.signature, signature)) return;",
        replace: "",
      },
    ],
  },
  {
    ...exposedBy("selective-sender"),
    breaks: "a member does not fetch a block that it missed",
    edits: [
      { file: "validator/driver/catch-up/block-sync.ts", search: "if (isChainTo) feed(", replace: "if (false) feed(" },
    ],
  },
  {
    ...exposedBy("batch-repeating"),
    breaks: "a member votes for a batch that a final block has",
    edits: [
      { file: "protocol/consensus/voting-rules.ts", search: "if (fresh === proposal.block)", replace: "if (true)" },
    ],
  },
];
