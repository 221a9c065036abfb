import { expect, test } from "vitest";
import { type ReceiptName, receiptCode } from "../../../protocol/ledger/state/receipt-codes.ts";
import { checkNumberedOnce, checkPaidOnce } from "./paid-once.ts";
import { type Event, history, sent as message } from "./testing/histories.ts";

test.each<[ReceiptName, ReceiptName, string[]]>([
  ["settled", "duplicate-payment", []],
  ["settled", "forgotten-date", []],
  ["insufficient-funds", "settled", []],
  ["settled", "settled", ["paid once"]],
  ["settled", "insufficient-funds", ["true answer"]],
  ["insufficient-funds", "duplicate-payment", ["true answer"]],
])("%s and then %s under one reference violates %j", (first, second, rules) => {
  const sent = (id: string) =>
    [id, { ...message(id), payments: [{ debtor: 0, creditor: 1, amount: 1, ids: [id, "reference"] }] }] as const;
  const block = (height: number, hash: string, name: ReceiptName): Event => {
    return { kind: "settled", node: 0, height, receipts: "", messages: [{ hash, codes: [receiptCode(name)] }] };
  };
  const events = [block(2, "b", second), block(1, "a", first), block(1, "a", first)];
  const violations = checkPaidOnce(history(events, { submitted: new Map([sent("a"), sent("b")]) }));
  expect(violations.map(({ rule }) => rule)).toEqual(rules);
});

test.each<[ReceiptName, ReceiptName, number]>([
  ["settled", "number-taken", 0],
  ["queued", "settled", 1],
  ["insufficient-funds", "settled", 1],
])("%s and then %s under one number makes %i violations", (first, second, count) => {
  const payments = [{ debtor: 0, creditor: 1, amount: 1, number: "1" }];
  const messages = [first, second].map((name, at) => ({ hash: `${at}`, codes: [receiptCode(name)] }));
  const submitted = new Map(messages.map(({ hash }) => [hash, { ...message(hash), payments }]));
  const events: Event[] = [{ kind: "settled", node: 0, height: 1, receipts: "", messages }];
  expect(checkNumberedOnce(history(events, { submitted }))).toHaveLength(count);
});
