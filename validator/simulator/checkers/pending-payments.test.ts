import { expect, test } from "vitest";
import { type ReceiptName, receiptCode } from "../../../protocol/ledger/state/receipt-codes.ts";
import { simEpochMs } from "../ports/sim-clock.ts";
import type { Fact } from "../run-history-types.ts";
import { checkPendingPayments } from "./pending-payments.ts";
import { sent } from "./testing/histories.ts";

test.each<[number, ReceiptName[], number, string[]]>([
  [99, ["settled"], 10, []],
  [100, ["timed-out"], 10, []],
  [100, ["settled"], 10, ["hold deadline"]],
  [99, ["timed-out"], 10, ["hold deadline"]],
  [100, [], 10, ["hold deadline"]],
  [99, ["refused-by-creditor", "settled"], 10, ["resolved once"]],
  [100, ["timed-out"], 11, ["holds are covered"]],
])("a hold until 100 that ends at %i as %j, for %i of 10, violates %j", (time, results, amount, rules) => {
  const block = { kind: "settled", at: 0, node: 0, receipts: "" } as const;
  const resolutions = results.map((name) => ({ hash: "a", index: 0, code: receiptCode(name) }));
  const facts: Fact[] = [
    { ...block, height: 1, messages: [{ hash: "a", codes: [receiptCode("held")] }] },
    { ...block, height: 2, time: simEpochMs + time, messages: [], resolutions },
  ];
  const submitted = new Map([["a", { ...sent("a"), deadline: 100, payments: [{ debtor: 0, creditor: 1, amount }] }]]);
  expect(checkPendingPayments({ facts, submitted, openings: [10n, 0n] }).map(({ rule }) => rule)).toEqual(rules);
});
