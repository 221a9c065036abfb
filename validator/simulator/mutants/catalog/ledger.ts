/** Mutants whose ledger lets a key holder replay, forge or flood requests. */
import type { Mutant } from "../types.ts";

export const ledgerMutants: readonly Mutant[] = [
  {
    name: "retired keys all stay valid",
    breaks: "at most two retired keys overlap",
    edits: [
      {
        file: "protocol/ledger/governance/banks/institution-keys.ts",
        search: "maxOverlappingKeys = 2",
        replace: "maxOverlappingKeys = Infinity",
      },
    ],
    test: { file: "protocol/ledger/governance/banks/key-revocation.test.ts", title: "by any number of rotations" },
  },
  {
    name: "request in many forms",
    breaks: "a bank's request has one encoding",
    edits: [
      {
        file: "protocol/ledger/state/governance/transaction.ts",
        search: "remaining === 64",
        replace: "remaining % 64 === 0",
      },
    ],
    test: { file: "protocol/ledger/governance/banks/key-revocation.test.ts", title: "in one form only" },
  },
  {
    name: "owner's learners survive",
    breaks: "a revoked owner's learners are dismissed",
    edits: [
      {
        file: "protocol/ledger/governance/requester-roles.ts",
        search: "had.get(role) !== undefined && had.get(role) !== has.get(role)",
        replace: "false",
      },
    ],
    test: { file: "protocol/ledger/governance/banks/key-revocation.test.ts", title: "takes its operator, learners" },
  },
  {
    name: "one request voids the others",
    breaks: "a request ends only by its own signer",
    edits: [
      { file: "protocol/ledger/governance/authorization.ts", search: "replacesList ? now", replace: "true ? now" },
    ],
    test: { file: "protocol/ledger/governance/banks/key-revocation.test.ts", title: "voids no request of another" },
  },
  {
    name: "new operator brings a new turn",
    breaks: "an owner gains no turns by naming operators",
    edits: [
      {
        file: "protocol/ledger/governance/requester-roles.ts",
        search: "isSite ? (last?.notBefore ?? 0) : 0",
        replace: "0",
      },
    ],
    test: { file: "protocol/ledger/governance/banks/key-revocation.test.ts", title: "cannot use up that turn" },
  },
  {
    name: "operator ends epochs at any rate",
    breaks: "an operator's requests are rate-limited",
    edits: [
      {
        file: "protocol/ledger/governance/request-rate-limit.ts",
        search: "return Math.max(notBefore,",
        replace: "return 0 * Math.max(notBefore,",
      },
    ],
    test: { file: "protocol/ledger/governance/banks/key-revocation.test.ts", title: "ends eight epochs at once" },
  },
  {
    name: "owner ends epochs at any rate",
    breaks: "an owner's requests are rate-limited",
    edits: [
      {
        file: "protocol/ledger/governance/request-rate-limit.ts",
        search: "return Math.max(notBefore,",
        replace: "return 0 * Math.max(notBefore,",
      },
    ],
    test: { file: "validator/driver/messages/governance-pool.slow.test.ts", title: "for every epoch ahead" },
  },
  {
    name: "bank changes keys at any rate",
    breaks: "a bank's requests are rate-limited",
    edits: [
      {
        file: "protocol/ledger/governance/banks/institution-keys.ts",
        search: "notBefore: isOwn ?",
        replace: "notBefore: false ?",
      },
    ],
    test: { file: "validator/driver/stolen-keys.slow.test.ts", title: "requests are rate-limited" },
  },
  {
    name: "one governor suffices",
    breaks: "governance needs its threshold",
    edits: [
      {
        file: "protocol/ledger/governance/authorization.ts",
        search: "approvals.length < threshold",
        replace: "approvals.length < 1",
      },
    ],
    test: { file: "protocol/ledger/governance/proposals.slow.test.ts", title: "fewer keys than the threshold" },
  },
  {
    name: "forged message executed",
    breaks: "a message needs its institution's signature",
    edits: [
      {
        file: "protocol/ledger/payments/message-execution.ts",
        search: "!authentic() || !bytesEqual(message.header.chainId, chainId)) return",
        replace: "!bytesEqual(message.header.chainId, chainId)) return",
      },
    ],
    test: { file: "protocol/ledger/model.test.ts", title: "a forged copy of a message" },
  },
  {
    name: "forged entry decides a payment",
    breaks: "an entry with a bad signature has no outcome",
    edits: [
      {
        file: "protocol/ledger/payments/bundle-execution.ts",
        search: "if (!consumesNoId(codes[i] as number)) outcomes",
        replace: "outcomes",
      },
    ],
    test: { file: "protocol/ledger/payments/bundle-execution.slow.test.ts", title: "a forged bundle" },
  },
  {
    name: "old bundle replayed",
    breaks: "a delegate's signature must be newer than its delegation",
    edits: [
      { file: "protocol/ledger/payments/bundle-execution.ts", search: " || signed.at < delegation.since", replace: "" },
    ],
    test: { file: "protocol/ledger/payments/bundle-execution.slow.test.ts", title: "that is named again" },
  },
  {
    name: "forged proof refreshed",
    breaks: "a validator refreshes only proofs of its own history",
    edits: [
      {
        file: "validator/driver/queries/settlement-proofs.ts",
        search: "checkPaths(proof) !== undefined",
        replace: "false",
      },
    ],
    test: { file: "validator/driver/retired-keys.test.ts", title: "is not refreshed by today's" },
  },
  {
    name: "uncovered file judged by its first payment",
    breaks: "a file that asks for it is passed over if any of its payments is not covered",
    edits: [{ file: "protocol/ledger/payments/cover.ts", search: "at, atomic, before)", replace: "at, atomic)" }],
    test: { file: "protocol/ledger/payments/cover.test.ts", title: "is passed over as a whole" },
  },
];
