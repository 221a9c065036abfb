import { create, type MessageInitShape } from "@bufbuild/protobuf";
import { expect, test } from "vitest";
import { refusedRecord } from "../../../gateway/chain/signed-message-builder.ts";
import { idOfStatedUetr } from "../../../gateway/iso20022/payment-ids.ts";
import { uuidToBytes } from "../../../gateway/iso20022/uetr.ts";
import { testDirectory } from "../../../gateway/testing/directory-fixture.ts";
import { codeIndexOf, referenceOfNumber } from "../../../protocol/codec/follow-up.ts";
import { entryLength, type PaymentRecord, writeRecord } from "../../../protocol/codec/payment-message.ts";
import { encodePrivatePayload } from "../../../protocol/codec/private-payload.ts";
import { receiptCode } from "../../../protocol/ledger/state/receipt-codes.ts";
import { SettledBlockSchema } from "../../../protocol/proto/validator/v1/validator_pb.js";
import type { ValidatorLink } from "../../live/validator-status-stream.ts";
import { createPaymentHistory, maxPayments } from "./payment-history.ts";

const record = new Uint8Array(entryLength);
const accounts = { debtor: 0, creditor: 2, amount: 12_345, currency: 978, valueDate: 0 };
writeRecord(record, 0, { uetr: new Uint8Array(16).fill(1), ...accounts, commitment: new Uint8Array(24) });
const directory = testDirectory();
const linkOf = (getDirectory: () => Promise<unknown>) =>
  ({
    settlement: { getDirectory, getPrivate: async () => ({ signed: [record], contents: [] }) },
  }) as unknown as ValidatorLink;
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

const UETR = "7d3c5a10-0000-4000-8000-000000000001";
const paid = { ...accounts, uetr: uuidToBytes(idOfStatedUetr("pacs.009", UETR)), commitment: new Uint8Array(24) };

/** Returns what the console lists after one block for each record, which has the given receipt and private fields. */
async function listed(...blocks: (readonly [PaymentRecord, code: number, fields?: object])[]) {
  const history = createPaymentHistory(() => {});
  for (const [at, [one, code, fields]] of blocks.entries()) {
    const signed = new Uint8Array(entryLength);
    writeRecord(signed, 0, one);
    const item = { salt: new Uint8Array(16), content: Buffer.from(JSON.stringify(fields ?? {})) };
    const getPrivate = async () => ({
      signed: [signed],
      contents: [fields ? encodePrivatePayload([item]) : new Uint8Array()],
    });
    const block = blockOf({ height: BigInt(at + 1), messages: [{ message, reasons: Uint8Array.of(code) }] });
    await history.add(block, { settlement: { ...link.settlement, getPrivate } } as unknown as ValidatorLink);
  }
  return history.all();
}

function followUp(type: "notice" | "return", isBack: boolean, code: string, number = 1): PaymentRecord {
  const sides = isBack
    ? { debtor: paid.creditor, creditor: paid.debtor }
    : { debtor: paid.debtor, creditor: paid.creditor };
  const reference = referenceOfNumber({ type, original: paid.uetr, occurrence: 0, ...sides }, number);
  return { ...paid, ...sides, type, uetr: new Uint8Array(16).fill(2), reference, number, codeIndex: codeIndexOf(code) };
}

test("a pacs.009 is listed under its own UETR, with all that has followed it", async () => {
  const delivered = receiptCode("delivered");
  const all = await listed(
    [{ ...paid, type: "institution-transfer" }, 0],
    [followUp("notice", true, "ACCC"), delivered],
    [followUp("notice", false, "DUPL"), delivered],
    [followUp("notice", true, "CNCL", 2), delivered],
    [followUp("return", true, "FOCR"), 0],
  );
  expect(all).toMatchObject([
    { type: "return", uetr: UETR, paymentId: "02".repeat(16) },
    { type: "interbank", uetr: UETR },
  ]);
  const steps = ["settled", "credited", "recall DUPL", "answer CNCL", "return of 123.45 EUR FOCR"];
  expect(all[1]!.timeline.map(({ text }) => text)).toEqual(steps);
});

test("a refused transfer has its amount and reason if the console may read them, and otherwise none", async () => {
  const refused = { ...paid, ...refusedRecord({}, "liquidity-transfer", 0) };
  const intended = { amount: "7.00", currency: "EUR", receivers: [] };
  const empty = { version: "", messageId: "", paymentType: "", terms: "", parties: "" };
  const fields = { ...empty, intended, reason: { code: "AC03", message: "" } };
  expect(await listed([refused, receiptCode("refused"), fields], [refused, receiptCode("refused")])).toMatchObject([
    { from: "QSWADEFFXXX", amount: "7.00", currency: "EUR", timeline: [{ text: "AC03 refused" }] },
    { from: "QSWADEFFXXX", amount: "", currency: "", timeline: [{ text: "refused" }] },
  ]);
});
