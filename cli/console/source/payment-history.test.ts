import { create, type MessageInitShape } from "@bufbuild/protobuf";
import { expect, test } from "vitest";
import { testDirectory } from "../../../gateway/testing/directory-fixture.ts";
import { entryLength, writeRecord } from "../../../protocol/codec/payment-message.ts";
import { receiptCode } from "../../../protocol/ledger/state/receipt-codes.ts";
import { SettledBlockSchema } from "../../../protocol/proto/validator/v1/validator_pb.js";
import type { ValidatorLink } from "../../live/validator-status-stream.ts";
import { createPaymentHistory, maxPayments } from "./payment-history.ts";

const record = new Uint8Array(entryLength);
const accounts = { debtor: 0, creditor: 2, amount: 12_345, currency: 978, valueDate: 0 };
writeRecord(record, 0, { uetr: new Uint8Array(16).fill(1), ...accounts, commitment: new Uint8Array(24) });
const directory = testDirectory();
const linkOf = (getDirectory: () => Promise<unknown>) =>
  ({ settlement: { getDirectory, getPrivate: async () => ({ signed: [record] }) } }) as unknown as ValidatorLink;
const link = linkOf(async () => directory);
const blockOf = (fields: MessageInitShape<typeof SettledBlockSchema>) => create(SettledBlockSchema, fields);
const message = new Uint8Array(32);

const hold = blockOf({ height: 1n, messages: [{ message, reasons: Uint8Array.of(receiptCode("held")) }] });
const payment = { record, message, height: 1n, reason: receiptCode("held") };
const refusal = blockOf({
  height: 2n,
  resolutions: [{ payment, code: receiptCode("refused-by-creditor"), reasonCode: "AC04" }],
});
const timeline = [
  { state: "pending", text: "held", height: 1 },
  { state: "rejected", text: "AC04 refused by creditor", height: 2 },
];

test("payments from bundles are listed, and the oldest give way", async () => {
  const history = createPaymentHistory(() => {});
  for (let height = 1n; height <= maxPayments + 1; height++)
    await history.add(blockOf({ height, messages: [{ message }] }), link);
  const paid = { from: "QSWADEFFXXX", to: "QSWBUS33XXX", amount: "123.45", currency: "EUR" };
  expect(history.all()).toHaveLength(maxPayments);
  expect(history.all()[0]).toMatchObject({ ...paid, timeline: [{ state: "settled", height: 2 }] });
});

const slow = linkOf(() => new Promise((resolve) => setImmediate(resolve, directory)));
const broken = linkOf(() => Promise.reject(new Error("down")));

test.each([
  ["the hold is read last", slow, link],
  ["the hold cannot be read", broken, link],
  ["the resolution's block cannot be read", link, broken],
])("a payment has its whole timeline if %s", async (_, first, second) => {
  const history = createPaymentHistory(() => {});
  await Promise.all([history.add(hold, first), history.add(refusal, second)]);
  expect(history.all()).toMatchObject([{ timeline }]);
});
