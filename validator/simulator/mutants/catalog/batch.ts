/** Mutants that break what holding a batch means, and how much of one member is held. */
import type { Mutant } from "../types.ts";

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
        file: "validator/driver/mempool/batches/store.ts",
        search: "await guard.persist([...entries,",
        replace: "void guard.persist([...entries,",
      },
      // The member that received it looks again before it answers.
      { file: "validator/driver/mempool/batches/receiver.ts", search: "!batches.isHeld(digest)", replace: "false" },
      { file: "validator/driver/mempool/batches/receiver.ts", search: "batches.isHeld(digest) ?", replace: "true ?" },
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
        file: "validator/driver/mempool/submission/handler.ts",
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
        file: "validator/driver/mempool/batches/fetcher.ts",
        search: "(wanted.get(digest) ?? entries.get(digest))?.payer",
        replace: "undefined",
      },
    ],
    scenario: "announcement-flood",
    seeds: 2,
    violates: ["each member's batches are bounded"],
  },
  {
    name: "any private payload stored",
    breaks: "a private payload must match its commitment",
    edits: [
      {
        file: "validator/driver/mempool/batches/receiver.ts",
        search: "!(yield* matchesMessage(message, items.value, sha256))",
        replace: "false",
      },
    ],
    test: { file: "validator/driver/residency.slow.test.ts", title: "does not match its commitment" },
  },
  {
    name: "refused batch proposed for ever",
    breaks: "a leader leaves out a batch that others keep refusing",
    edits: [{ file: "protocol/consensus/batch-index.ts", search: " && !isBackedOff(state, entry)", replace: "" }],
    test: { file: "validator/driver/rejoin.slow.test.ts", title: "that forgot it in a restart" },
  },
  {
    name: "batch without a nonce",
    breaks: "a member makes no batch that an old block has",
    edits: [
      {
        file: "validator/driver/mempool/submission/sealer.ts",
        search: "random(batchNonceLength)",
        replace: "new Uint8Array(batchNonceLength)",
      },
    ],
    test: { file: "validator/driver/forgotten-batches.test.ts", title: "a message that a block passed over" },
  },
  {
    name: "lone timeout wakes nobody",
    breaks: "a member that has given up on a view asks for blocks",
    edits: [
      {
        file: "validator/driver/block-demand.ts",
        search: "roundOf(core, core.view).giveUp !== undefined",
        replace: "false",
      },
    ],
    test: { file: "validator/driver/forgotten-batches.test.ts", title: "while the chain rests" },
  },
  {
    name: "one member fills the index",
    breaks: "a full index evicts from the member with the most batches",
    edits: [
      { file: "protocol/consensus/batch-index.ts", search: "fullest === maker && !isNeeded", replace: "!isNeeded" },
    ],
    test: { file: "protocol/consensus/batch-index.test.ts", title: "a full index evicts" },
  },
  {
    name: "dead block's batches kept",
    breaks: "batches that only a failed proposal names are forgotten",
    edits: [{ file: "protocol/consensus/batch-index.ts", search: "stopFetching(state, forgotten);", replace: "" }],
    test: { file: "protocol/consensus/batch-index.test.ts", title: "only a dead block names" },
  },
];
