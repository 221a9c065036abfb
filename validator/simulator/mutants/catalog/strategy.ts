/** Mutants that a strategy must expose, in a world without other faults or in random ones. */
import type { Mutant } from "../types.ts";

const inRandomWorlds = (strategy: string) =>
  ({
    name: `no defence against ${strategy}`,
    scenario: `strategy ${strategy}`,
    seeds: 4,
    violates: ["the attack does no harm"],
  }) as const;

const inQuietWorld = (strategy: string) => ({
  name: `no defence against ${strategy}`,
  test: { file: "validator/simulator/strategies/all.test.ts", title: strategy },
});

export const strategyMutants: readonly Mutant[] = [
  {
    ...inQuietWorld("equivocating-leader"),
    breaks: "Certificates: equivocation is not reported",
    edits: [
      {
        file: "validator/driver/messages/evidence-reporter.ts",
        search: 'observe({ kind: "equivocation"',
        replace: 'return;\nobserve({ kind: "equivocation"',
      },
    ],
  },
  {
    ...inQuietWorld("conflicting-voter"),
    breaks: "Certificates: conflicting votes are not reported",
    edits: [
      {
        file: "validator/driver/messages/evidence-reporter.ts",
        search: 'observe({ kind: "equivocation"',
        replace: 'return;\nobserve({ kind: "equivocation"',
      },
    ],
  },
  {
    ...inQuietWorld("impersonator"),
    // A member retires when a certificate shows a signature that it never made.
    failsWith: "is not running",
    breaks: "Certificates: a received certificate is not verified",
    edits: [
      {
        file: "validator/driver/messages/signature-verifier.ts",
        search: "verifyCertificate(keys(), certificate)",
        replace: "certificate",
      },
    ],
  },
  {
    ...inQuietWorld("slot-filler"),
    breaks: "a vote with a bad signature costs no penalty",
    edits: [
      {
        file: "validator/driver/messages/signature-verifier.ts",
        search: "const seat of bad",
        replace: "const seat of []",
      },
    ],
  },
  {
    ...inQuietWorld("garbling"),
    breaks: "a vote with a bad signature costs no penalty",
    edits: [
      {
        file: "validator/driver/messages/signature-verifier.ts",
        search: "const seat of bad",
        replace: "const seat of []",
      },
    ],
  },
  {
    ...inQuietWorld("nullify-only"),
    breaks: "a region that does not sign is never degraded",
    edits: [
      { file: "protocol/consensus/propose.ts", search: 'certificate.kind === "suspect" &&', replace: "false &&" },
    ],
  },
  {
    ...inQuietWorld("finalize-withholding"),
    breaks: "a region that does not sign is never degraded",
    edits: [
      { file: "protocol/consensus/propose.ts", search: 'certificate.kind === "suspect" &&', replace: "false &&" },
    ],
  },
  {
    ...inRandomWorlds("wrong-root-leader"),
    breaks: "Execution: a proposal's root is not compared",
    edits: [
      { file: "protocol/consensus/block-tree.ts", search: "own.root !== header.root", replace: "false" },
      { file: "protocol/consensus/block-tree.ts", search: " && header.root === parent.root", replace: "" },
    ],
  },
  {
    ...inRandomWorlds("payload-withholding"),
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
    ...inRandomWorlds("false-ranges"),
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
    ...inRandomWorlds("time-shifting"),
    breaks: "Block time: no upper bound",
    edits: [{ file: "protocol/consensus/clock-skew.ts", search: "maxBlockTime(state, time)", replace: "Infinity" }],
  },
];
