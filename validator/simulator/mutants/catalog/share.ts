/** Mutants of the rules that keep one bank from using up what all share. */
import type { Mutant } from "../types.ts";

const file = "protocol/ledger/payments/shares/shares.test.ts";

export const shareMutants: readonly Mutant[] = [
  {
    name: "messages beyond the share",
    breaks: "a bank's messages end at its share",
    edits: [
      {
        file: "protocol/ledger/payments/message-execution.ts",
        search: "meter.findShortage(records)",
        replace: "false",
      },
    ],
    test: { file, title: "is told to retry" },
  },
  {
    name: "entries beyond the share",
    breaks: "a delegate uses its bank's share",
    edits: [
      { file: "protocol/ledger/payments/bundle-execution.ts", search: "meter.findShortage(records)", replace: "false" },
    ],
    test: { file, title: "is told to retry" },
  },
  {
    name: "receiver pays for holds",
    breaks: "no bank uses another's share",
    edits: [{ file: "protocol/ledger/payments/shares/meter.ts", search: "entry.reason !== held", replace: "true" }],
    test: { file, title: "holds cost their receiver nothing" },
  },
  {
    name: "free decisions",
    breaks: "only a decision with an effect passes a full share",
    edits: [{ file: "protocol/ledger/payments/shares/meter.ts", search: "this.isPaidFor(records)", replace: "true" }],
    test: { file, title: "no useless decision" },
  },
  {
    name: "queues divide one round",
    breaks: "a gridlock does not depend on other queues",
    edits: [
      {
        file: "protocol/ledger/payments/pending/queue-release.ts",
        search: "!.gridlock)",
        replace: "!.gridlock / table.queueing.size | 0)",
      },
    ],
    test: { file, title: "whatever waits" },
  },
  {
    name: "one bank fills a small volume",
    breaks: "a volume that is too small for the shares keeps room for the other banks",
    edits: [{ file: "protocol/ledger/payments/share-queries.ts", search: "freeIds >= unusedIds", replace: "true" }],
    test: { file: "validator/driver/flooded-volumes.slow.test.ts", title: "leave room for the others" },
  },
  {
    name: "votes use the reserve",
    breaks: "volumes keep room for governance",
    edits: [{ file: "protocol/consensus/state-machine-step.ts", search: "= input.reserveOnly", replace: "= false" }],
    test: { file: "validator/driver/flooded-volumes.slow.test.ts", title: "keep their reserve for governance" },
  },
];
