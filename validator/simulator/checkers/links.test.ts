import { expect, test } from "vitest";
import type { Holding } from "../books/books.ts";
import { checkLinks } from "./links.ts";
import { type Event, history } from "./testing/histories.ts";

const homes = ["hub", "p", "p", "hub"];
const linked: Event = { kind: "linked", here: "hub", homes, openings: [10, 10], caps: [0, 5], past: [], from: 0 };
const move = (bank: number, to: string): Event => ({ kind: "move", height: 1, bank, to });
const restored = (chain: string): Event => ({
  kind: "elsewhere",
  height: 1,
  entry: { kind: "restore", chain, height: 0 },
});
const paid = (debtor: number, chain: string, id = `${debtor} ${chain}`): Event => {
  const transfer = { id, debtor, creditor: 0, amount: 3 };
  return { kind: "elsewhere", height: 1, entry: { kind: "transfer", chain, height: 1, transfer } };
};
const rulesOf = (events: Event[]) => checkLinks(history([linked, ...events])).map(({ rule }) => rule);

/** Returns the balances of accounts 0 and 1 on the hub and on p, each of which pays in its first home. */
const holdingsOf = (hub: number[], p: number[], cap = 5): Holding[] =>
  Object.entries({ hub, p }).flatMap(([chain, balances]) =>
    balances.map((balance, account) => {
      return { chain, account, balance, cap: account * (chain === "p" ? cap : 5), pays: homes[account] === chain };
    }),
  );

test.each([
  ["pays in its old home, and then in its new one", [paid(2, "p"), paid(2, "q")], []],
  ["pays in its old home again", [paid(2, "q"), paid(2, "p")], ["pays at home"]],
  ["does so after a restore of its new home", [paid(2, "q"), restored("q"), paid(2, "p")], []],
  ["pays where another was to move", [paid(1, "q")], ["pays at home"]],
])("a bank that %s", (_, events, rules) => {
  expect(rulesOf([move(2, "q"), ...events])).toEqual(rules);
});

const first = paid(1, "p", "first");
const made = ["no money is made"];

test.each([
  { what: "money is on its way", events: [first], hub: [10, 0], p: [3, 7], rules: [] },
  { what: "money is credited twice", events: [first], hub: [16, 0], p: [0, 7], rules: made },
  { what: "a cap is exceeded", events: [first], hub: [13, 0], p: [0, 7], cap: 6, rules: made },
  {
    what: "an undone credit is yet to be debited",
    events: [first, restored("p")],
    hub: [13, 0],
    p: [0, 10],
    rules: [],
  },
  {
    what: "it is there beside its resend",
    events: [first, restored("p"), first],
    hub: [16, 0],
    p: [0, 7],
    rules: made,
  },
  {
    what: "a resend settles beside the original",
    events: [first, first],
    hub: [10, 0],
    p: [6, 4],
    rules: ["paid once"],
  },
])("at any time, $what", ({ events, hub, p, cap, rules }) => {
  expect(rulesOf([...events, { kind: "holdings", height: 1, holdings: holdingsOf(hub, p, cap) }])).toEqual(rules);
});

test("an account that can pay on two chains is found before it does", () => {
  const holdings = holdingsOf([10, 0], [0, 10]).map((each) => ({ ...each, pays: each.pays || each.account === 0 }));
  expect(rulesOf([{ kind: "holdings", height: 1, holdings }])).toEqual(["pays at home"]);
});

test.each([
  { what: "all has arrived", hub: [13, 0], p: [0, 7], count: 0 },
  { what: "money is lost", hub: [12, 0], p: [0, 7], count: 1 },
  { what: "money is stranded", hub: [10, 0], p: [3, 7], count: 2 },
  { what: "an overdraft is left behind", hub: [13, -4], p: [0, 11], count: 2 },
  { what: "an undone credit is taken back", hub: [10, 0], p: [0, 10], after: [restored("p")], count: 0 },
  { what: "an undone credit stays", hub: [13, 0], p: [0, 10], after: [restored("p")], count: 1 },
  { what: "a cap is missing", hub: [13, 0], p: [0, 7], cap: 0, count: 1 },
  { what: "a suspension is missing", hub: [13, 0], p: [0, 7], suspended: true, count: 1 },
])("at rest, $what", ({ hub, p, cap, after = [], suspended = false, count }) => {
  const directories = [suspended, false].map((suspended) => homes.map((home) => ({ key: "", suspended, home })));
  const rest: Event = { kind: "at-rest", height: 1, holdings: holdingsOf(hub, p, cap), directories };
  expect(rulesOf([first, ...after, rest]).filter((rule) => rule === "money arrives")).toHaveLength(count);
});
