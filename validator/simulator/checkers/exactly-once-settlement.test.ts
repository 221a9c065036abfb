import { expect, test } from "vitest";
import { bicOf } from "../parties.ts";
import { type History, livenessBoundMs } from "../run-history-types.ts";
import { checkDurability } from "./durability.ts";
import { checkPayments } from "./exactly-once-settlement.ts";
import { checkLiveness } from "./liveness.ts";
import { checkConservation } from "./money-conservation.ts";
import { checkAccusations } from "./no-false-accusations.ts";
import { type Event, first, governed, history, named, sent, settled } from "./testing/histories.ts";

const acknowledged: Event = { kind: "acknowledged", node: 1, message: "paid" };
const healed: Event = { kind: "healed", message: "fresh" };
const balances = (height: number, ...accounts: readonly bigint[]): Event => ({
  kind: "balances",
  node: 0,
  height,
  accounts,
});
const rules = (violations: readonly { readonly rule: string }[]) => violations.map(({ rule }) => rule);

test("an accepted message settles, however many members report it and however often", () => {
  expect(checkPayments(history([acknowledged, settled(3, "paid"), settled(3, "paid", [0], 2)]))).toEqual([]);
});

test("an accepted message that never settles is refused", () => {
  expect(rules(checkPayments(history([acknowledged, settled(3, "fresh")])))).toEqual(["accepted is never lost"]);
});

const isLost = (past: History) => rules(checkPayments(past)).includes("accepted is never lost");
const voided = (reason: "bad-signature" | "expired", message = "paid"): Event => ({
  kind: "void",
  message,
  height: 5,
  reason,
});
const unsigned = voided("bad-signature");
const stolen: Event = { kind: "stolen", institution: 0, key: "key", delegates: ["delegate"] };
const rotation = (bank = 0) =>
  ({ kind: "rotate-institution", bic: bicOf(bank), key: "next", overlapSeconds: 0 }) as const;
const rotated = governed(4, rotation());
const undelegated = governed(4, { kind: "delegate-institution", bic: bicOf(0) });

test.each<[string, string, readonly Event[], boolean]>([
  ["a block has it after the rotation", "key", [rotated, unsigned], false],
  ["a block has it after the rotation", "delegate", [rotated, unsigned], false],
  ["a block has it after the delegate's end", "delegate", [undelegated, unsigned], false],
  ["only the delegate has ended", "key", [undelegated, unsigned], true],
  ["nothing else happens", "key", [], true],
  ["no block has it", "key", [rotated, voided("bad-signature", "other")], true],
  ["a block calls it expired", "key", [rotated, voided("expired")], true],
  ["the key is still valid", "key", [unsigned], true],
  ["the key is still valid", "delegate", [unsigned], true],
  ["the rotation follows it in the block", "key", [governed(5, rotation()), unsigned], true],
  ["the rotation is refused", "key", [governed(4, rotation(), { refusal: "no" }), unsigned], true],
  ["the rotation is another bank's", "key", [governed(4, rotation(1)), unsigned], true],
  ["it has the new key", "next", [rotated, unsigned], true],
])("after a theft, a message lacks a verdict and %s (signer: %s)", (_, signer, events, lost) => {
  const submitted = new Map([["paid", sent("paid", { signer })]]);
  expect(isLost(history([stolen, acknowledged, ...events], { submitted }))).toBe(lost);
});

const sleep = (hours: number): Event => ({ kind: "time-passed", milliseconds: hours * 3_600_000 });
const restart: Event = { kind: "started", node: 1 };

test.each<[string, readonly Event[], boolean]>([
  ["a block has it after a sleep", [sleep(2), voided("expired")], false],
  ["a member restarts after a sleep", [sleep(2), restart], false],
  ["it expires in a second sleep", [sleep(0.6), sleep(0.6), restart], false],
  ["no block has it, and no member can have dropped it", [restart, sleep(2)], true],
  ["a block called it expired before the sleep", [voided("expired"), sleep(2)], true],
  ["a block calls it unsigned", [sleep(2), unsigned], true],
  ["it outlasts the sleep", [sleep(0.5), restart, voided("expired")], true],
])("a message that is valid for an hour lacks a verdict, and %s", (_, events, lost) => {
  expect(isLost(history([acknowledged, ...events]))).toBe(lost);
});

test("a sleep excuses no message that had expired before it, or that a healed world had left overdue", () => {
  function isLostBySleepAt(at: number, ...before: readonly Event[]): boolean {
    const early = history([...before, acknowledged]);
    const late = [sleep(2), restart].map((event) => ({ ...event, at }));
    return isLost({ ...early, facts: [...early.facts, ...late] });
  }
  expect(isLostBySleepAt(3_600_001)).toBe(true);
  expect(isLostBySleepAt(livenessBoundMs + 1)).toBe(false);
  expect(isLostBySleepAt(livenessBoundMs + 1, healed)).toBe(true);
  expect(isLostBySleepAt(livenessBoundMs, healed)).toBe(false);
});

test("a message that settles in two blocks, or was never submitted, or has other payments, is refused", () => {
  expect(rules(checkPayments(history([settled(3, "paid"), settled(4, "paid")])))).toEqual(["settles once"]);
  expect(rules(checkPayments(history([settled(3, "invented")])))).toEqual(["settles once"]);
  expect(rules(checkPayments(history([settled(3, "paid", [0, 0])])))).toEqual(["settles once"]);
});

test("of different messages under one id one settles, and two are refused", () => {
  const message = (amount: number) => sent("a", { payments: [{ debtor: 0, creditor: 1, amount }] });
  const submitted = new Map([
    ["one", message(1)],
    ["other", message(2)],
  ]);
  expect(checkPayments(history([settled(3, "one"), settled(4, "other", [9])], { submitted }))).toEqual([]);
  expect(rules(checkPayments(history([settled(3, "one"), settled(4, "other")], { submitted })))).toEqual([
    "settles once",
  ]);
});

test("balances that follow from the settled payments up to their height are money conserved", () => {
  const facts = [settled(3, "paid"), settled(5, "fresh", [999])];
  expect(checkConservation(history([...facts, balances(2, 100n, 100n), balances(5, 93n, 107n)]))).toEqual([]);
});

test("money made, money lost and money in the wrong place are refused", () => {
  const paid = settled(3, "paid");
  expect(rules(checkConservation(history([paid, balances(3, 100n, 107n)])))).toEqual(["conservation"]);
  expect(rules(checkConservation(history([paid, balances(3, 93n, 100n)])))).toEqual(["conservation"]);
  expect(rules(checkConservation(history([paid, balances(3, 100n, 100n)])))).toEqual(["conservation"]);
  expect(rules(checkConservation(history([settled(3, "paid", [999]), balances(3, 93n, 107n)])))).toEqual([
    "conservation",
  ]);
});

test("a batch that a vote relied on and a power cut took is refused", () => {
  const lost: Event = { kind: "payload-missing", node: 2, block: first.hash, batch: named("batch") };
  expect(rules(checkDurability(history([lost])))).toEqual(["durable payload"]);
  expect(checkDurability(history([acknowledged]))).toEqual([]);
});

test("a vote that left before it was on the disk is refused", () => {
  const early: Event = { kind: "not-durable", node: 2, statement: "nullify in view 3 of epoch 0" };
  expect(rules(checkDurability(history([early])))).toEqual(["durable before sent"]);
});

test("a correct member that is held at fault is refused; a faulty one that is, is not", () => {
  const accused = (of: number): Event => ({ kind: "accused", node: 0, of, why: "its nullify has a bad signature" });
  expect(rules(checkAccusations(history([accused(2)])))).toEqual(["no false accusation"]);
  expect(checkAccusations(history([accused(3)]))).toEqual([]);
});

const caughtUp = (node: number, height: number): Event => ({ kind: "caught-up", node, height });
const live = [healed, settled(7, "fresh"), ...[0, 1, 2].map((node) => caughtUp(node, 8))];

test("a world that settles the new message on every correct member in time is live", () => {
  expect(checkLiveness(history(live), 10)).toEqual([]);
});

test("a world that never heals, settles nothing new, settles too late, or leaves a member behind is refused", () => {
  expect(rules(checkLiveness(history(live.slice(1)), 10))).toEqual(["liveness"]);
  expect(rules(checkLiveness(history([healed, settled(7, "paid")]), 10))).toEqual(["liveness"]);
  expect(rules(checkLiveness(history(live), 0))).toEqual(["liveness"]);
  expect(rules(checkLiveness(history([...live.slice(0, 3), caughtUp(1, 6), caughtUp(2, 8)]), 10))).toEqual([
    "liveness",
  ]);
});
