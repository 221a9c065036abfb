import { expect, test } from "vitest";
import { everyUtcDate } from "../../../protocol/ledger/state/calendar-rule.ts";
import { type ReceiptName, receiptCode } from "../../../protocol/ledger/state/receipt-codes.ts";
import { punctualBank } from "../../driver/testing/swarm.ts";
import { checkBusinessDays } from "./business-days.ts";
import { type Event, history, sent } from "./testing/histories.ts";

test.each<[ReceiptName, "customer" | "interbank" | "all", number, string, number]>([
  ["settled", "customer", punctualBank, "02T12:00:00", 0],
  ["settled", "interbank", 0, "01T23:00:00", 1],
  ["settled", "interbank", punctualBank, "03T00:00:00", 1],
  ["settled", "interbank", 0, "03T00:00:00", 0],
  ["settled", "customer", 0, "02T23:59:58", 1],
  ["settled", "all", punctualBank, "03T00:00:00", 0],
  ["late", "customer", punctualBank, "02T23:59:58", 0],
  ["late", "interbank", punctualBank, "02T23:59:58", 1],
  ["late", "customer", 0, "03T00:00:00", 1],
  ["late", "all", punctualBank, "03T00:00:00", 1],
])("for the 2nd, %s with %s hours from bank %i at %s makes %i violations", (name, hours, institution, when, count) => {
  const action = { kind: "set-calendar", currency: "EUR", calendar: everyUtcDate } as const;
  const messages = [{ hash: "a", codes: [receiptCode(name)] }];
  const events: Event[] = [
    { kind: "governed", height: 1, authority: "governance", action, signers: [], refusal: "" },
    { kind: "settled", node: 0, height: 2, receipts: "", messages, time: Date.parse(`2026-01-${when}Z`) },
  ];
  const submitted = new Map([["a", { ...sent("a"), institution, timing: { valueDate: 2026_01_02, hours } }]]);
  expect(checkBusinessDays(history(events, { submitted }))).toHaveLength(count);
});
