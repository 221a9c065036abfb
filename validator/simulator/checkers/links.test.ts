import { expect, test } from "vitest";
import { checkLinks } from "./links.ts";
import { type Event, history } from "./testing/histories.ts";

const homes = ["hub", "p", "p", "hub"];
const linked = (undone: bigint[] = []): Event => {
  return { kind: "linked", here: "hub", homes, move: { bank: 2, to: "q" }, openings: [10n, 10n], undone };
};
const paid = (debtor: number, chain: string): Event => {
  return { kind: "paid-elsewhere", chain, height: 1, debtor, creditor: 0, amount: 3 };
};
const rulesOf = (events: Event[]) => checkLinks(history(events)).map(({ rule }) => rule);

test.each([
  [2, ["p", "q", "q"], []],
  [2, ["q", "p"], ["pays at home"]],
  [1, ["q"], ["pays at home"]],
])("bank %i paying in %j violates %j", (bank, chains, rules) => {
  expect(rulesOf([linked(), ...chains.map((chain) => paid(bank, chain))])).toEqual(rules);
});

test.each([
  { what: "all has arrived", hub: [13n, 0n], p: [0n, 7n], count: 0 },
  { what: "money is lost", hub: [12n, 0n], p: [0n, 7n], count: 1 },
  { what: "money is credited twice", hub: [16n, 0n], p: [0n, 7n], count: 1 },
  { what: "money is stranded", hub: [10n, 0n], p: [3n, 7n], count: 2 },
  { what: "an undone credit stays", hub: [13n, 0n], p: [0n, 9n], undone: [0n, 2n], count: 0 },
  { what: "more than that stays", hub: [13n, 0n], p: [0n, 10n], undone: [0n, 2n], count: 1 },
  { what: "a suspension is missing", hub: [13n, 0n], p: [0n, 7n], suspended: true, count: 1 },
])("at rest, $what", ({ hub, p, undone, suspended = false, count }) => {
  const banks = (suspended: boolean) => homes.map((home) => ({ key: "", suspended, home }));
  const books = [
    { chain: "hub", banks: banks(suspended), balances: hub },
    { chain: "p", banks: banks(false), balances: p },
  ];
  const events: Event[] = [linked(undone), paid(1, "p"), { kind: "at-rest", height: 1, books }];
  expect(rulesOf(events)).toEqual(Array(count).fill("money arrives"));
});
