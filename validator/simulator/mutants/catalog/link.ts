/** Mutants of the rules of links between a hub and its shards. `world.ts` has more. */
import type { Mutant } from "../types.ts";

const folder = "protocol/ledger/links";
const file = "protocol/ledger/links/links.test.ts";

export const linkMutants: readonly Mutant[] = [
  {
    name: "links: a restored shard pays at once",
    breaks: "a bank pays only in its home",
    edits: [{ file: "protocol/ledger/state/links/timing.ts", search: "links.awaitsHub === true || ", replace: "" }],
    test: { file, title: "pays nothing until it has heard from the hub" },
  },
  {
    name: "links: a bank leaves with a lost hub's money",
    breaks: "a restore and a move create no money",
    edits: [{ file: `${folder}/execution.ts`, search: "directory?.isWhole ? takeBack", replace: "false ? takeBack" }],
    test: { file, title: "is not credited again to a bank that moves" },
  },
  {
    name: "links: a bank departs with a hold",
    breaks: "the old home has all verdicts when a move ends",
    edits: [{ file: `${folder}/execution.ts`, search: 'table.sentBy(index, "holds") + ', replace: "" }],
    test: { file, title: "a hold keeps the move open" },
  },
  {
    name: "links: a bank departs with an overdraft",
    breaks: "a bank owes no more than its debit cap",
    edits: [{ file: `${folder}/execution.ts`, search: "if (!debtors.has(index)) ", replace: "" }],
    test: { file, title: "so that no cap is granted twice" },
  },
];
