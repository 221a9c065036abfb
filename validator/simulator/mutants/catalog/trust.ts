/** Mutants whose verifiers believe retired keys, or claims without proof. */
import type { Mutant } from "../types.ts";

export const trustMutants: readonly Mutant[] = [
  {
    name: "trust: expiry by the proof's own date",
    breaks: "a set expires by the verifier's clock",
    edits: [
      {
        file: "protocol/ledger/proofs/settlement-proof.ts",
        search: "checkExpiry(anchor, clock)",
        replace: "checkExpiry(anchor, { ...clock, now: header.time })",
      },
    ],
    test: { file: "validator/driver/retired-keys.test.ts", title: "is believed for 14 days" },
  },
  {
    name: "trust: headers from the future",
    breaks: "a header may not be ahead of the verifier's clock",
    edits: [
      { file: "protocol/ledger/proofs/settlement-proof.ts", search: "checkHeaderTime(header, clock) ??", replace: "" },
    ],
    test: { file: "validator/driver/retired-keys.test.ts", title: "dated in the verifier's future" },
  },
  {
    name: "trust: any earlier set",
    breaks: "more than F power of the trusted set must have signed, in earlier epochs too",
    edits: [
      {
        file: "protocol/ledger/proofs/validator-set-handover.ts",
        search: "if (signed <= trustThreshold(trusted))",
        replace: "if (signed <= trustThreshold(trusted) && header.epoch > trusted.epoch)",
      },
    ],
    test: { file: "protocol/ledger/proofs/settlement-proof.slow.test.ts", title: "until its signers have left" },
  },
  {
    name: "trust: one key on every seat",
    breaks: "a trusted member counts once",
    edits: [
      {
        file: "protocol/ledger/proofs/validator-set-handover.ts",
        search: ".size < set.members.length",
        replace: ".size < 0",
      },
    ],
    test: {
      file: "protocol/ledger/proofs/settlement-proof.slow.test.ts",
      title: "takes every seat of an invented set",
    },
  },
  {
    name: "trust: unproven banks",
    breaks: "both banks are under the state root",
    edits: [{ file: "protocol/ledger/proofs/settlement-proof.ts", search: " ?? checkParties(proof)", replace: "" }],
    test: { file: "protocol/ledger/proofs/settlement-proof.slow.test.ts", title: "neither can be swapped" },
  },
  {
    name: "trust: joining by an expired set",
    breaks: "a validator whose set is superseded runs no consensus with it",
    edits: [
      { file: "validator/driver/driver.ts", search: "needsCheckpoint ? () => {} : core.feed", replace: "core.feed" },
    ],
    test: { file: "validator/driver/retired-keys.test.ts", title: "follows no chain of retired keys" },
  },
  {
    name: "trust: checkpoints from genesis alone",
    breaks: "a checkpoint must follow from the anchor",
    edits: [
      {
        file: "validator/driver/catch-up/checkpoint-verification.ts",
        search: "if (untrusted) return",
        replace: "if (false) return",
      },
    ],
    test: { file: "validator/driver/retired-keys.test.ts", title: "is not taken for a backup" },
  },
  {
    name: "trust: one pod renews it",
    breaks: "more than a third of the pods must agree after expiry",
    edits: [
      {
        file: "client/trusted-sets.ts",
        search: "isBelieved(equalTrust(all.map(seatOf)), agreeing.map(seatOf))",
        replace: "true",
      },
    ],
    test: { file: "client/trusted-sets.test.ts", title: "one pod's signatures prove nothing" },
  },
  {
    name: "trust: F power is enough",
    breaks: "a report counts only with more than F voting power",
    edits: [{ file: "client/trust.ts", search: "> trust.faultPower", replace: ">= trust.faultPower" }],
    test: { file: "client/trust.test.ts", title: "neither forge nor block" },
    failsWith: "Property failed",
  },
  {
    name: "trust: the listed seats are the whole chain",
    breaks: "a reply must also satisfy the powers that it states",
    edits: [{ file: "client/trust.ts", search: "!isBelieved(stated, seats)", replace: "false" }],
    test: { file: "netting/chain.test.ts", title: "does not decide what the agent believes" },
    failsWith: "instead of rejecting",
  },
  {
    name: "trust: one seat raises the agent's height",
    breaks: "a high-water mark is a height that a correct seat has reached",
    edits: [
      {
        file: "netting/chain.ts",
        search: "agreedHeight(reply.stated, heights)",
        replace: "Math.max(...heights.values())",
      },
    ],
    test: { file: "netting/chain.test.ts", title: "at a false height" },
    failsWith: "(it lags)",
  },
];
