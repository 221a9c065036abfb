/** Mutants of the rules of links between a hub and its shards. `world.ts` has more. */
import type { Mutant } from "../types.ts";

const folder = "protocol/ledger/links";
const file = "protocol/ledger/links/links.test.ts";
const debts = "protocol/ledger/links/debts.test.ts";
const givenUp = "protocol/ledger/links/given-up.test.ts";

/** Returns a mutant that lets some order of moves and restores break the banks' books. */
const foundInOrder = (name: string, title: string, source: string, search: string, replace: string): Mutant => ({
  name: `links: ${name}`,
  breaks: "banks can spend only what their books and caps allow",
  edits: [{ file: source, search, replace }],
  test: { file: "validator/simulator/links/orders.test.ts", title },
});

const sweeps = `${folder}/sweeps.ts`;

export const linkMutants: readonly Mutant[] = [
  {
    name: "links: a restored shard pays at once",
    breaks: "a bank pays only in its home",
    edits: [{ file: "protocol/ledger/state/links/timing.ts", search: "links.awaitsHub === true || ", replace: "" }],
    test: { file, title: "pays nothing until it has heard from the hub" },
  },
  {
    name: "links: the hub's directory lifts a shard's suspension",
    breaks: "governors can stop a bank without the hub",
    edits: [
      {
        file: `${folder}/suspensions.ts`,
        search: "if (!state.links.suspensions) return state;",
        replace: "return state;",
      },
    ],
    test: { file: "protocol/ledger/links/without-hub.test.ts", title: "outlasts the hub's later rows" },
  },
  {
    name: "links: a move sheds a shard's suspension",
    breaks: "governors can stop a bank without the hub",
    edits: [{ file: `${folder}/execution.ts`, search: "if (state.links.suspensions?.[index]) continue;", replace: "" }],
    test: { file: "protocol/ledger/links/without-hub.test.ts", title: "is not shed by a move" },
  },
  {
    name: "links: a packet outlasts the set-link of its block",
    breaks: "governors can end the trust in stolen keys",
    edits: [
      { file: `${folder}/execution.ts`, search: "findLink(after, name) === findLink(before, name)", replace: "true" },
    ],
    test: { file: "protocol/ledger/links/way-back.test.ts", title: "do not come back with their packet" },
  },
  {
    name: "links: a hub that has paid again takes a shard with a lost move",
    breaks: "a bank pays nothing twice",
    edits: [{ file: `${folder}/judgement.ts`, search: " || checkReport(state, taken.link, outbox)", replace: "" }],
    test: { file: givenUp, title: "is refused with the report" },
  },
  {
    name: "links: a hub takes a shard with a bank that it has given another home",
    breaks: "a bank pays nothing twice",
    edits: [{ file: `${folder}/roster.ts`, search: "this.checkLost(state, link, outbox.lost)", replace: '""' }],
    test: { file: givenUp, title: "has read the directory before that" },
  },
  {
    name: "links: a shard does not check the homes again when the hub's wait ends",
    breaks: "a bank pays only in its home",
    edits: [{ file: `${folder}/execution.ts`, search: ", links.awaitsShards];", replace: "];" }],
    test: { file: givenUp, title: "ends with another shard's report" },
  },
  {
    name: "links: moves are told apart by their numbers alone",
    breaks: "a bank pays nothing twice",
    edits: [
      {
        file: "protocol/ledger/state/links/homes.ts",
        search: "later.find(([, moves]) => moves >= newest)?.[0] !== hub",
        replace: "later.every(([, moves]) => moves < newest)",
      },
    ],
    test: { file: givenUp, title: "the bank has moved as often again" },
  },
  {
    name: "links: a second restore waits for the moves that the first gave up",
    breaks: "a bank pays nothing twice",
    edits: [
      {
        file: "protocol/ledger/state/links/state.ts",
        search: "links.awaitsShards ? (links.formerHubs ?? []) : []",
        replace: "links.formerHubs ?? []",
      },
    ],
    test: { file: givenUp, title: "the hub is restored again" },
  },
  {
    name: "links: a packet that was held back renews the directory",
    breaks: "a shard does not pay for ever on an old directory",
    edits: [{ file: `${folder}/execution.ts`, search: "Math.min(completeAt, time)", replace: "time" }],
    test: { file: "protocol/ledger/links/without-hub.test.ts", title: "held back or repeated" },
  },
  {
    name: "links: every packet begins at the directory's first page",
    breaks: "banks cannot hold back a shard's directory",
    edits: [{ file: `${folder}/directory.ts`, search: "end > from && ", replace: "" }],
    test: { file: "protocol/ledger/links/directory.test.ts", title: "hold back no suspension" },
  },
  {
    name: "links: a moved share is not cut to fit",
    breaks: "a move takes nothing from another bank's own share",
    edits: [
      {
        file: `${folder}/moved-shares.ts`,
        search: "fitShare(state, bic, unpackShare(movedShare))",
        replace: "unpackShare(movedShare)",
      },
    ],
    test: { file: "protocol/ledger/links/moved-shares.test.ts", title: "gets what its new home has left" },
  },
  {
    name: "links: a bank departs with a hold",
    breaks: "the old home has all verdicts when a move ends",
    edits: [{ file: `${folder}/execution.ts`, search: 'table.sentBy(index, "holds") + ', replace: "" }],
    test: { file, title: "a hold keeps the move open" },
  },
  {
    name: "links: an overdraft stays behind",
    breaks: "a bank owes no more than its debit cap",
    edits: [{ file: `${folder}/sweeps.ts`, search: "free === 0 ||", replace: "free <= 0 ||" }],
    test: { file: debts, title: "follows its bank, so funding repays it" },
  },
  {
    name: "links: the hub believes every debt",
    breaks: "a shard cannot take the money of other shards' banks",
    edits: [{ file: `${folder}/sweeps.ts`, search: "undone + repaid + overdraft)", replace: "-due)" }],
    test: { file: debts, title: "cannot take back what it has paid" },
  },
  foundInOrder(
    "the hub takes nothing back for a restored shard",
    "the payer leaves its restored shard",
    sweeps,
    "link.undoes ? everSent(received[account]!) : 0",
    "0",
  ),
  foundInOrder(
    "a restored hub pays at once",
    "the hub forgets that a bank has left it",
    "protocol/ledger/state/links/timing.ts",
    "links?.awaitsShards === true ||",
    "",
  ),
  foundInOrder(
    "a restored hub forgives an overdraft",
    "the hub forgets an overdraft",
    sweeps,
    "due > 0 && hubMayLackMove",
    "false",
  ),
  foundInOrder(
    "a moving bank withdraws",
    "a bank withdraws on its way",
    `${folder}/governance.ts`,
    "owner && isMoving(owner)",
    "false",
  ),
];
