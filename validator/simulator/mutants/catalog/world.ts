/** Mutants that the random worlds' own checkers must find, with no scenario or test written for them. */
import type { Edit } from "../../../../lib/testing/source-text-patch.ts";
import type { Mutant } from "../types.ts";
import type { Property } from "../violation.ts";

/** `features`: a combination of `scenarios/random-features.ts`. */
function foundBy(rule: Property, features: string, seeds: number, name: string, ...edits: Edit[]): Mutant {
  return {
    name: `world: ${name}`,
    breaks: rule,
    edits,
    scenario: `world with ${features}`,
    seeds,
    violates: [rule],
  };
}

export const worldMutants: readonly Mutant[] = [
  foundBy("settles once", "copies", 4, "a rejected message leaves its id free", {
    file: "protocol/ledger/payments/message-execution.ts",
    search: "ids.add(kind | messageIdKind",
    replace: "if (codes.includes(0)) ids.add(kind | messageIdKind",
  }),
  foundBy("reservation", "reservations", 4, "a queue's round ignores reservations", {
    file: "protocol/ledger/payments/pending/queue-release.ts",
    search: "kept.get(entry) ?? 0n",
    replace: "0n",
  }),
  foundBy("newest order", "reservations", 4, "a delayed liquidity order undoes a newer one", {
    file: "protocol/ledger/payments/liquidity-orders.ts",
    search: "row[setting].orderedAt > orderedAt",
    replace: "false",
  }),
  foundBy("a rejection is final", "copies,days", 3, "an id is forgotten before its date", {
    file: "protocol/ledger/payments/id-lifetime.ts",
    search: "last <= Math.max(dates.last, days.latest) && !keepsLongest",
    replace: "true",
  }),
  foundBy(
    "no starvation",
    "volumes",
    3,
    "banks have no shares, of the ledger or of a volume",
    {
      file: "protocol/ledger/payments/shares/meter.ts",
      search: "const { sender, count } = records;",
      replace: "return undefined;",
    },
    { file: "protocol/ledger/payments/share-queries.ts", search: "freeIds >= unusedIds", replace: "true" },
  ),
  foundBy("governance can act", "volumes", 3, "volumes have no reserve", {
    file: "validator/storage/store.ts",
    search: "reserveBytes(use)",
    replace: "0",
  }),
  foundBy("governance can act", "expulsion", 3, "an expulsion needs no live quorum", {
    file: "protocol/ledger/governance/membership/live-quorum.ts",
    search: "voting >= quorum",
    replace: "true",
  }),
  foundBy("governance can act", "proposals", 2, "a new governor proves nothing", {
    file: "protocol/ledger/governance/governors.ts",
    search: "!before.keys.includes(key)",
    replace: "false",
  }),
  foundBy("revocation", "theft,netting", 4, "a writer outlives its key", {
    file: "protocol/ledger/netting/controls.ts",
    search: 'isStoppedBetween(before.institutions[bank]!, institution, "key")',
    replace: "false",
  }),
  foundBy("revocation", "theft,restore", 6, "a restore revives a stolen key", {
    file: "protocol/ledger/restore/corrections.ts",
    search: "actions.length === 0",
    replace: "true",
  }),
  foundBy("no stale proposal", "proposals", 4, "a withdrawn approval counts", {
    file: "protocol/ledger/governance/proposals.ts",
    search: "!isWithdrawn(governance, id, key)",
    replace: "true",
  }),
  foundBy("no money is made", "links,funding", 2, "links: each packet credits its totals again", {
    file: "protocol/ledger/links/sweeps.ts",
    search: "book.book(account, due);\n    received[account]! += BigInt(amount);",
    replace: "book.book(account, due);",
  }),
  foundBy("no money is made", "links,funding", 2, "links: a shard takes out what it likes", {
    file: "protocol/ledger/links/sweeps.ts",
    search: "(given[currency] ?? 0) + (credit[currency] ?? 0));",
    replace: "due);",
  }),
  {
    ...foundBy("no money is made", "links,restore", 3, "links: a shard books no debt", {
      file: "protocol/ledger/links/sweeps.ts",
      search: "const amount = book.book(account, due);",
      replace: "const amount = book.book(account, Math.max(0, due));",
    }),
    // Which rule first sees the unbooked debt depends on the world.
    violates: ["no money is made", "money arrives"],
  },
  foundBy("pays at home", "links,funding", 1, "links: a bank pays on any chain", {
    file: "protocol/ledger/state/links/homes.ts",
    search: "homeOf(bank) === nameOf(chain) && ",
    replace: "",
  }),
];
