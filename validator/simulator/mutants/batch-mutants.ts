/** Mutants that break what holding a batch means, and how much of one member is held. */
import type { Mutant } from "./mutants.ts";

export const batchMutants: readonly Mutant[] = [
  {
    name: "finalize without the payments",
    breaks: "rule 3: a region counts as having payments that its members still fetch",
    edits: [
      {
        file: "protocol/consensus/vote.ts",
        search: "lacking.length === 0 && state.awaitedBatches.size === 0",
        replace: "lacking.length === 0",
      },
    ],
    scenario: "cut-link",
    seeds: 5,
    violates: ["durable before sent"],
  },
  {
    name: "held by the zones of before",
    breaks: "a member of a zone holds a batch only with its private payloads, also if it joined the zone later",
    edits: [
      {
        file: "validator/driver/mempool/batches.ts",
        search: "isHere(digest) && lacks(digest) === undefined",
        replace: "isHere(digest)",
      },
    ],
    scenario: "joined-zone",
    seeds: 3,
    violates: ["durable before sent"],
  },
  {
    name: "payload not durable",
    breaks: "a batch counts as held while the disk still works on it",
    edits: [
      {
        file: "validator/driver/mempool/batches.ts",
        search: "await guard.persist([...entries,",
        replace: "void guard.persist([...entries,",
      },
      // The member that received it looks again before it answers.
      {
        file: "validator/driver/mempool/receiving.ts",
        search: "!batches.isHeld(digest)",
        replace: "false",
      },
    ],
    scenario: "all-killed",
    seeds: 5,
    violates: ["acknowledged is kept"],
  },
  {
    name: "accepted on hearsay",
    breaks: "accepted needs the word of members with more than F power, each for itself, or a final block",
    edits: [
      {
        file: "validator/driver/mempool/payload.ts",
        search: "if (options.state().finalBatches.has(batch)) return",
        replace: "if (options.state()) return",
      },
    ],
    scenario: "hearsay",
    seeds: 2,
    violates: ["nobody is believed alone"],
  },
  {
    name: "announced batches are free",
    breaks: "a member's quota holds only for batches that it pushes",
    edits: [
      {
        file: "validator/driver/mempool/fetching.ts",
        search: "(wanted.get(digest) ?? entries.get(digest))?.payer",
        replace: "undefined",
      },
    ],
    scenario: "announcer",
    seeds: 2,
    violates: ["each member's batches are bounded"],
  },
];
