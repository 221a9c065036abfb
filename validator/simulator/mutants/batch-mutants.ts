/** Mutants that break what holding a batch means, and how much of one member is held. */
import type { Mutant } from "./types.ts";

export const batchMutants: readonly Mutant[] = [
  {
    name: "finalize without the payments",
    breaks: "rule 3: a region counts as having payments that its members still fetch",
    edits: [
      {
        file: "protocol/consensus/voting-rules.ts",
        search: "lacking.length === 0 && state.awaitedBatches.size === 0",
        replace: "lacking.length === 0",
      },
    ],
    scenario: "cut-link",
    seeds: 5,
    violates: ["durable before sent"],
  },
  {
    name: "payload not durable",
    breaks: "a batch counts as held while the disk still works on it",
    edits: [
      {
        file: "validator/driver/mempool/batch-store.ts",
        search: "await guard.persist([...entries,",
        replace: "void guard.persist([...entries,",
      },
      // The member that received it looks again before it answers.
      { file: "validator/driver/mempool/batch-receiver.ts", search: "!batches.isHeld(digest)", replace: "false" },
    ],
    scenario: "all-killed",
    seeds: 5,
    violates: ["acknowledged is kept"],
  },
  {
    name: "accepted on one member's claim",
    breaks: "accepted needs direct acknowledgements from members with more than F power, or a final block",
    edits: [
      {
        file: "validator/driver/mempool/submit-handler.ts",
        search: "if (options.state().finalBatches.has(batch)) return",
        replace: "if (options.state()) return",
      },
    ],
    scenario: "false-holder-claim",
    seeds: 2,
    violates: ["no single member is trusted"],
  },
  {
    name: "announced batches are free",
    breaks: "a member's quota holds only for batches that it pushes",
    edits: [
      {
        file: "validator/driver/mempool/batch-fetcher.ts",
        search: "(wanted.get(digest) ?? entries.get(digest))?.payer",
        replace: "undefined",
      },
    ],
    scenario: "announcement-flood",
    seeds: 2,
    violates: ["each member's batches are bounded"],
  },
];
