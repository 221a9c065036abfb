/** Mutants of the rules that limit a stolen key. */
import type { Mutant } from "../types.ts";

export const keyMutants: readonly Mutant[] = [
  {
    name: "delegate survives revocation",
    breaks: "a revoked bank key's delegate keeps paying",
    edits: [
      { file: "protocol/ledger/governance/banks/institution-keys.ts", search: "delegate: undefined, ", replace: "" },
    ],
    scenario: "stolen-bank-key",
    seeds: 1,
    violates: ["revocation"],
  },
  {
    name: "granted access survives revocation",
    breaks: "a system that the thief has named keeps paying through gateways",
    edits: [
      {
        file: "protocol/ledger/governance/banks/institution-keys.ts",
        search: "dropOwnOrders(rotated, time)",
        replace: "rotated",
      },
    ],
    test: { file: "protocol/ledger/governance/banks/policy-changes.test.ts", title: "loses what a stolen key" },
  },
  {
    name: "weakening does not wait",
    breaks: "one order erases records before anyone can cancel it",
    edits: [
      {
        file: "protocol/ledger/governance/banks/policy-changes.ts",
        search: "weakens(name, from, to)",
        replace: "false",
      },
    ],
    test: { file: "protocol/ledger/governance/banks/policy-changes.test.ts", title: "only after the delay" },
  },
  {
    name: "revocation forestalled",
    breaks: "a thief who names governance's new key first keeps the stolen one",
    edits: [
      {
        file: "protocol/ledger/governance/banks/institution-keys.ts",
        search: "institution.selfRotated === true",
        replace: "false",
      },
    ],
    scenario: "stolen-bank-key",
    seeds: 1,
    violates: ["revocation"],
  },
  {
    name: "overlap survives revocation",
    breaks: "an overlap that the thief chose outlasts the revocation",
    edits: [
      {
        file: "protocol/ledger/governance/banks/institution-keys.ts",
        search: "Math.min(each.until, ",
        replace: "Math.max(each.until, ",
      },
    ],
    test: { file: "protocol/ledger/governance/banks/key-revocation.test.ts", title: "cannot prevent its revocation" },
  },
  {
    name: "revoked key stays valid",
    breaks: "a revoked key signs no more payments",
    edits: [
      {
        file: "protocol/ledger/governance/banks/institution-keys.ts",
        search: "1_000 * overlapSeconds",
        replace: "86_400_000",
      },
    ],
    scenario: "world with theft",
    seeds: 4,
    violates: ["revocation"],
  },
  {
    name: "undeclared version activated",
    breaks: "the chain activates a version that no quorum knows",
    edits: [{ file: "protocol/ledger/state/protocol-version.ts", search: "power >= quorum", replace: "true" }],
    test: {
      file: "protocol/ledger/state/protocol-version.test.ts",
      title: "a version needs the declarations of a quorum",
    },
  },
  {
    name: "operator sets any parameter",
    breaks: "an online key chooses parameters that flood or stall the chain",
    edits: [
      { file: "protocol/ledger/governance/sites/limits.ts", search: "value < min || value > max", replace: "false" },
    ],
    scenario: "stolen-operator-key",
    seeds: 1,
    violates: ["no key ends the chain"],
  },
  {
    name: "seats given to dead keys",
    breaks: "one key rotates seats until those that vote are no quorum",
    edits: [
      { file: "protocol/ledger/governance/membership/live-quorum.ts", search: "voting >= quorum", replace: "true" },
    ],
    scenario: "stolen-operator-key",
    seeds: 1,
    violates: ["no key ends the chain"],
  },
  {
    name: "rate limit only in pools",
    breaks: "a leader that owns its seat ends an epoch with each block",
    edits: [
      {
        file: "protocol/ledger/governance/authorization.ts",
        search: "time < limitsOf(now, transaction).notBefore",
        replace: "false",
      },
    ],
    scenario: "epoch-ending-owner",
    seeds: 1,
    violates: ["each key has its own turn"],
  },
  {
    name: "requests end with their epoch",
    breaks: "one owner's change voids another's request",
    edits: [
      { file: "protocol/ledger/governance/authorization.ts", search: "replacesList ? now", replace: "true ? now" },
    ],
    scenario: "epoch-ending-owner",
    seeds: 1,
    violates: ["each key has its own turn"],
  },
  {
    name: "learners survive revocation",
    breaks: "a revoked key's learners keep following the chain",
    edits: [
      { file: "protocol/ledger/governance/requester-roles.ts", search: "!orphans.includes(peerKey)", replace: "true" },
    ],
    test: {
      file: "protocol/ledger/governance/banks/key-revocation.test.ts",
      title: "takes its learners and open requests along",
    },
  },
  {
    name: "delegates share a day limit",
    breaks: "a revoked delegate has used up its successor's limit",
    edits: [
      {
        file: "protocol/ledger/governance/banks/institutions.ts",
        search: "accounts.columns.dayDelegated[i] = 0;",
        replace: "",
      },
    ],
    test: { file: "protocol/ledger/governance/banks/key-revocation.test.ts", title: "does not use up the day's limit" },
  },
  {
    name: "learner key taken",
    breaks: "an owner takes the key that another seat is about to get",
    edits: [{ file: "protocol/ledger/governance/set-change-rules.ts", search: 'unproven !== ""', replace: "false" }],
    test: { file: "protocol/ledger/state/membership/peer-proof.test.ts", title: "needs the key's own proof" },
  },
  {
    name: "granted version never lapses",
    breaks: "a version comes into force after members went back to another release",
    edits: [{ file: "protocol/ledger/state/protocol-version.ts", search: "next && !lapses", replace: "next" }],
    test: {
      file: "protocol/ledger/state/protocol-version.test.ts",
      title: "a version needs the declarations of a quorum",
    },
    failsWith: "are not known to this release",
  },
  {
    name: "operator outgrows the owners",
    breaks: "an operator adds seats until the others are no quorum",
    edits: [
      { file: "protocol/ledger/governance/sites/limits.ts", search: "to > Math.max(from, weight)", replace: "false" },
    ],
    scenario: "operator-among-owners",
    seeds: 1,
    violates: ["no key ends the chain"],
  },
  {
    name: "bank's rate only in pools",
    breaks: "a leader with a bank's key changes it without pause",
    edits: [
      {
        file: "protocol/ledger/governance/banks/institutions.ts",
        search: "now.time < (institution.notBefore ?? 0)",
        replace: "false",
      },
    ],
    test: { file: "protocol/ledger/governance/banks/key-revocation.test.ts", title: "is held to its rate" },
  },
  {
    name: "thief's payments always count",
    breaks: "a revoked key has used up the account's day limit",
    edits: [
      {
        file: "protocol/ledger/governance/banks/accounts.ts",
        search: "accounts.columns.dayTotal[index] = counted;",
        replace: "",
      },
    ],
    test: { file: "protocol/ledger/governance/banks/key-revocation.test.ts", title: "governance exempts" },
  },
  {
    name: "revoked validator keys convict",
    breaks: "a thief convicts the seat after governance replaced its keys",
    edits: [
      {
        file: "protocol/ledger/governance/membership/accountability.ts",
        search: "if (isRevoked)",
        replace: "if (false)",
      },
    ],
    test: {
      file: "protocol/ledger/governance/membership/equivocation-evidence.test.ts",
      title: "keys that governance revoked",
    },
  },
  {
    name: "former keys convict for ever",
    breaks: "a discarded volume convicts its seat a month later",
    edits: [
      {
        file: "protocol/ledger/governance/membership/accountability.ts",
        search: "time < until",
        replace: "true",
      },
    ],
    test: {
      file: "protocol/ledger/governance/membership/equivocation-evidence.test.ts",
      title: "former keys convict for a limited time",
    },
  },
];
