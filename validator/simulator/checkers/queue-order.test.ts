import { expect, test } from "vitest";
import type { Priority } from "../../../protocol/codec/record-types.ts";
import { receiptCode } from "../../../protocol/ledger/state/receipt-codes.ts";
import type { Fact, SubmittedPayment } from "../run-history-types.ts";
import { checkQueueOrder } from "./queue-order.ts";
import { resolved, sent, settled } from "./testing/histories.ts";

const [first, second, change] = ["a", "b", "c"].map((digit) => digit.repeat(64)) as [string, string, string];

/** Two payments are queued, the first is changed, and then the second alone settles. Returns the broken rules. */
function check(priorities: readonly Priority[], code?: string, institution = 0, secondWaits = true) {
  const message = (more: Partial<SubmittedPayment>, by = 0) => ({
    ...sent("m"),
    institution: by,
    payments: [{ debtor: 0, creditor: 1, amount: 1, mayQueue: true, ...more }],
  });
  const submitted = new Map([
    [first, message({ priority: priorities[0] })],
    [second, message({ priority: priorities[1] })],
    [change, message({ decides: first.slice(0, 32), change: code }, institution)],
  ]);
  const events = [
    settled(1, first, [receiptCode("queued")]),
    settled(2, second, [secondWaits ? receiptCode("queued") : 0]),
    ...(code ? [settled(3, change, [receiptCode("applied")])] : []),
    ...(secondWaits ? [resolved(4, second, 0)] : []),
  ];
  const facts = events.map((event) => ({ ...event, at: 0 }) as Fact);
  return checkQueueOrder({ facts, submitted }).map(({ rule }) => rule);
}

test.each<[Priority, Priority, string[]]>([
  ["NORM", "NORM", []],
  ["HIGH", "URGT", []],
  ["HIGH", "NORM", ["queue order"]],
  ["HIGH", "HIGH", ["queue order"]],
  ["URGT", "HIGH", ["queue order"]],
])("while a %s payment waits, a later %s one that settles violates %j", (one, other, rules) => {
  expect([check([one, other]), check([one, other], undefined, 0, false)]).toEqual([rules, rules]);
});

test("a reorder changes which payment may pass, and only the sender makes one", () => {
  expect([check(["HIGH", "HIGH"], "DECR"), check(["HIGH", "NORM"], "NORM")]).toEqual([[], []]);
  expect([check(["HIGH", "HIGH"], "INCR"), check(["NORM", "HIGH"], "URGT")]).toEqual([
    ["queue order"],
    ["queue order"],
  ]);
  expect(check(["HIGH", "NORM"], "NORM", 1)).toEqual(["own queue"]);
});
