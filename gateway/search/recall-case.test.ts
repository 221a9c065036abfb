import { expect, test } from "vitest";
import { codeIndexOf } from "../../protocol/codec/follow-up.ts";
import type { PaymentRecord } from "../../protocol/codec/payment-message.ts";
import { type Calendar, noCalendar } from "../../protocol/ledger/state/business-days.ts";
import { receiptCode } from "../../protocol/ledger/state/receipt-codes.ts";
import { casesOf, describeCase, type FollowUpLists } from "./recall-case.ts";

const friday = 2027_01_08;
const receipt = (name: Parameters<typeof receiptCode>[0], record: Partial<PaymentRecord>) => ({
  code: receiptCode(name),
  record: { valueDate: friday, ...record } as PaymentRecord,
});
const payment = receipt("settled", { amount: 100 });
const recall = (number: number, returned = 0) => receipt("delivered", { number, amount: returned });
const answer = (status: string, to: number) => receipt("delivered", { amount: to, codeIndex: codeIndexOf(status) });
const listsOf = (some: Partial<FollowUpLists>): FollowUpLists => ({ recall: [], answer: [], return: [], ...some });

test.each<[string, Partial<FollowUpLists>, string[]]>([
  [
    "a reminder that raced a refusal opens a case of its own",
    { recall: [recall(1), recall(2)], answer: [answer("RJCR", 1)] },
    ["refused", "open"],
  ],
  [
    "a reminder after an acceptance belongs to its case",
    { recall: [recall(1), recall(2)], answer: [answer("CNCL", 1)] },
    ["accepted"],
  ],
  [
    "a return that raced a refusal outweighs it",
    { recall: [recall(1)], answer: [answer("RJCR", 1)], return: [receipt("settled", { amount: 100 })] },
    ["returned"],
  ],
  [
    "a return that waits or was rejected ends nothing",
    { recall: [recall(1)], return: [receipt("queued", { amount: 50 }), receipt("day-closed", { amount: 50 })] },
    ["open"],
  ],
  [
    "the rest of a partial return is a new case",
    { recall: [recall(1), recall(2, 60)], return: [receipt("settled", { amount: 60 })] },
    ["returned", "open"],
  ],
  [
    "notices that share their numbers are told apart",
    { recall: [recall(1), answer("RJCR", 1)], answer: [recall(1), answer("RJCR", 1)] },
    ["refused"],
  ],
  ["a confirmation answers nothing", { recall: [recall(1)], answer: [answer("RJCT", 1)] }, ["open"]],
])("%s", (_, followUps, states) => {
  expect(casesOf(payment, listsOf(followUps)).map(({ state }) => state)).toEqual(states);
});

test("a recall is overdue once the 15th business day after its date has closed", () => {
  const weekdays = ["monday", "tuesday", "wednesday", "thursday", "friday"] as const;
  const calendar: Calendar = { ...noCalendar, rule: { weekdays: [...weekdays], closes: "17:00" } };
  const [open] = casesOf(payment, listsOf({ recall: [recall(1)] }));
  const at = (time: string) => describeCase(open!, calendar, Date.parse(time));
  expect([at("2027-01-29T16:59Z"), at("2027-01-29T17:00Z")]).toEqual([
    { state: "open", deadline: "2027-01-29" },
    { state: "overdue", deadline: "2027-01-29" },
  ]);
  expect(describeCase(open!, noCalendar, 0).deadline).toBe("2027-01-23");
});
