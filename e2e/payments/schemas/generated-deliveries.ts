/** Deliveries of documents of any shape that the schemas admit, without the rules that would refuse most of them. */
import { readDirectory } from "../../../gateway/chain/participant-directory.ts";
import { toSettledPayment } from "../../../gateway/delivery/feed-entry-builder.ts";
import { writeDelivery } from "../../../gateway/iso20022/output.ts";
import { writePrivateFields } from "../../../gateway/iso20022/private-fields.ts";
import { parseCreditTransfer } from "../../../gateway/iso20022/reader/parser.ts";
import { testDirectory } from "../../../gateway/testing/directory-fixture.ts";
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

/** Returns one for each transaction of `count` documents. Throws if the receiver would drop its details. */
export function deliverGenerated(message: string, random: (below: number) => number, count: number): readonly string[] {
  return Array.from({ length: count }, () => generateDocument(message, random)).flatMap((document) => {
    const parsed = parseCreditTransfer(Buffer.from(document));
    if (parsed.kind !== "parsed") return [];
    const { transfer } = parsed;
    return transfer.transactions.map((transaction) => {
      const item = { salt: zeros, content: Buffer.from(writePrivateFields(transfer, transaction, true)) };
      const payment = toSettledPayment({ ...record, type: transfer.type.recordType }, item, 0, 0, directory);
      if (payment.fields === undefined) throw new Error(`the details are dropped: ${document}`);
      return [...writeDelivery({ messageId: "D", time: 0, payments: [payment] }).xml].join("");
    });
  });
}
