import { expect, test } from "vitest";
import { simEpochMs } from "../ports/sim-clock.ts";
import { checkDeadlines } from "./deadlines.ts";
import { type Event, first, history, sent } from "./testing/histories.ts";

const made: Event = { kind: "made-block", node: 0, block: first.hash };
const final: Event = { kind: "final", node: 1, height: 1, block: first.hash };
const ended = (code: number): Event => {
  return { kind: "settled", node: 1, height: 1, receipts: "", messages: [{ hash: "paid", codes: [code] }] };
};
const stepped = (milliseconds: number): Event => ({ kind: "clock-step", milliseconds });

/** Returns the broken rules if the payment expired so long before the history begins, ms. */
const broken = (late: number, ...events: readonly Event[]) => {
  const payments = [{ debtor: 0, creditor: 1, amount: 7 }];
  const submitted = new Map([["paid", sent("paid", { deadline: -late, payments })]]);
  return checkDeadlines(history(events, { submitted })).map(({ rule }) => rule);
};

test("a payment that had long expired when its block was made, and settled, is refused", () => {
  expect(broken(2_501, made, final, ended(0))).toEqual(["deadline"]);
  expect(broken(2_501, made, final, ended(0), made)).toEqual(["deadline"]);
  expect(broken(2_501, { ...made, kind: "saw-block" }, final, ended(0))).toEqual(["deadline"]);
});

test("what nearly expired, was rejected, or is a slow clock's doing is not", () => {
  expect(broken(2_500, made, final, ended(0))).toEqual([]);
  expect(broken(60_000, made, final, ended(11))).toEqual([]);
  expect(broken(60_000, stepped(-60_000), made, final, ended(0))).toEqual([]);
});

test.each([
  [1_100, 0, ["block time"]],
  [900, 1, []],
  [-2_600, 1, ["block time"]],
  [-2_600, 0, []],
])("a final block that is dated %i ms ahead and has %i batches breaks %j", (shift, length, rules) => {
  const batches = Array.from({ length }, () => ({ digest: first.hash, payments: 1, bytes: 1, zone: "" }));
  const block = { ...first, header: { ...first.header, time: simEpochMs + shift }, body: { ...first.body, batches } };
  const found = checkDeadlines(history([made, final], { blocks: new Map([[first.hash, block]]) }));
  expect(found.map(({ rule }) => rule)).toEqual(rules);
});
