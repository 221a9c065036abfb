/** Deliveries and statements of documents of any shape that the schemas admit, without the rules that would refuse most of them. */
import { readDirectory } from "../../../gateway/chain/participant-directory.ts";
import { toSettledPayment } from "../../../gateway/delivery/feed-entry-builder.ts";
import { writeDelivery } from "../../../gateway/iso20022/output.ts";
import { documentFieldsOf, writePrivateFields } from "../../../gateway/iso20022/private-fields.ts";
import { parseCreditTransfer } from "../../../gateway/iso20022/reader/parser.ts";
import { writeStatementEntry, writeStatementFrame } from "../../../gateway/iso20022/statement/writer.ts";
import { testDirectory } from "../../../gateway/testing/directory-fixture.ts";
import { currencyOf } from "../../../protocol/ledger/state/accounts/currencies.ts";
import { generateDocument } from "./document-generator.ts";

const directory = readDirectory(testDirectory());
const zeros = new Uint8Array(16);
const record = {
  uetr: zeros,
  commitment: zeros,
  debtor: 0,
  creditor: 2,
  amount: 1,
  currency: 978,
  valueDate: 2026_12_21,
};

const generateTransfers = (message: string, random: (below: number) => number, count: number) =>
  Array.from({ length: count }, () => generateDocument(message, random)).flatMap((document) => {
    const parsed = parseCreditTransfer(Buffer.from(document));
    return parsed.kind === "parsed" ? { document, transfer: parsed.transfer } : [];
  });

/** Returns one for each transaction of `count` documents. Throws if the receiver would drop its details. */
export function deliverGenerated(message: string, random: (below: number) => number, count: number): readonly string[] {
  return generateTransfers(message, random, count).flatMap(({ document, transfer }) => {
    return transfer.transactions.map((transaction) => {
      const item = { salt: zeros, content: Buffer.from(writePrivateFields(transfer, transaction, true)) };
      const payment = toSettledPayment({ ...record, type: transfer.type.recordType }, item, 0, 0, directory);
      if (payment.fields === undefined) throw new Error(`the details are dropped: ${document}`);
      return [...writeDelivery({ messageId: "D", time: 0, payments: [payment] }).xml].join("");
    });
  });
}

/** Returns a camt.053 for each of `count` documents, with an entry for each of its transactions. */
export function bookGenerated(message: string, random: (below: number) => number, count: number): readonly string[] {
  const currency = currencyOf("EUR")!;
  const date = record.valueDate;
  const account = { iban: undefined, id: "1", owner: "QSWADEFFXXX" };
  const day = { date, number: 1, from: 0, to: 0, opening: 0n, closing: 0n };
  const [head, tail] = writeStatementFrame({ name: "camt.053", id: "1", time: 0, account, currency, day });
  const entry = { reference: "1", amount: 1n, date, time: 0, uetr: undefined, agents: undefined };
  return generateTransfers(message, random, count).map(({ transfer }) => {
    const entries = transfer.transactions.map((transaction) => {
      const fields = documentFieldsOf(transfer, transaction);
      return writeStatementEntry({ ...entry, code: ["ICDT", "RRTN"], fields }, currency);
    });
    return head + entries.join("") + tail;
  });
}
