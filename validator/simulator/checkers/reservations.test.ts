import { expect, test } from "vitest";
import { receiptCode } from "../../../protocol/ledger/state/receipt-codes.ts";
import type { FactOf, SubmittedMessage } from "../run-history-types.ts";
import { checkReservations } from "./reservations.ts";

const sent = { id: "", institution: 0, attempt: "", signer: "", deadline: 0 };
const paying = (amount: number, terms = {}) => ({ ...sent, payments: [{ debtor: 0, creditor: 1, amount, ...terms }] });
const ordering = (createdAt: number, changes: object) => ({
  ...sent,
  payments: [],
  order: { account: 0, currency: 978, createdAt, changes },
});
const submitted = new Map<string, SubmittedMessage>([
  ["reserve", ordering(2, { urgentReservation: 60 })],
  ["older", ordering(1, { urgentReservation: 0 })],
  ["floor", ordering(1, { floor: 60 })],
  ["40", paying(40)],
  ["41", paying(41)],
  ["urgent", paying(41, { priority: "URGT" })],
]);

type Block = Partial<FactOf<"settled">>;
const having = (hash: string, more: Block = {}): Block => ({
  messages: [{ hash, codes: [submitted.get(hash)!.order ? receiptCode("applied") : 0] }],
  ...more,
});
const told = (balance: number): Block => ({ crossings: [{ kind: "floor", account: 0, balance }] });
const released = (priority: "NORM" | "URGT"): Block => ({
  resolutions: [{ hash: "urgent", index: 0, code: 0, waitedAs: receiptCode("queued"), priority }],
});

test.each<[string, Block[], string[]]>([
  ["all that is free is paid", [having("reserve"), having("40")], []],
  ["more is paid", [having("reserve"), having("41")], ["reservation"]],
  ["an urgent payment takes more", [having("reserve"), having("urgent"), having("40")], []],
  ["it does so from the queue", [having("reserve"), released("URGT")], []],
  ["it does so after losing its priority", [having("reserve"), released("NORM")], ["reservation"]],
  ["an older order follows", [having("reserve"), having("older")], ["newest order"]],
  ["a floor is crossed and told", [having("floor"), having("41", told(59))], []],
  ["it is not told", [having("floor"), having("41")], ["balance notice"]],
  ["it is told with another balance", [having("floor"), having("41", told(58))], ["balance notice"]],
  ["it is told twice", [having("floor"), having("41", told(59)), told(59)], ["balance notice"]],
  ["it is told too early", [having("floor"), having("40", told(60))], ["balance notice"]],
])("%s", (_, blocks, rules) => {
  const empty = { kind: "settled", at: 0, node: 0, receipts: "", messages: [] } as const;
  const facts = blocks.map((block, height) => ({ ...empty, height, ...block }));
  expect(checkReservations({ facts, submitted, openings: [100n, 0n] }).map(({ rule }) => rule)).toEqual(rules);
});
