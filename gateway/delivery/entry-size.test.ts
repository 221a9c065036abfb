import { readdirSync } from "node:fs";
import { join } from "node:path";
import * as fc from "fast-check";
import { expect, test } from "vitest";
import { readDirectory } from "../chain/participant-directory.ts";
import { reportOutput, writeDelivery } from "../iso20022/output.ts";
import { writePrivateFields } from "../iso20022/private-fields.ts";
import { parseCreditTransfer } from "../iso20022/reader/parser.ts";
import { buildRequestReport } from "../outcomes/status-report-builder.ts";
import { testDirectory } from "../testing/directory-fixture.ts";
import { uetrAt } from "../testing/pacs008-fixtures.ts";
import { sample } from "../testing/sample-documents.ts";
import { deliveryId, isDeliveredAs } from "./delivery-id.ts";
import { cutEntries, deliveredBytes, reportedBytes } from "./entry-size.ts";
import { toSettledPayment } from "./feed-entry-builder.ts";

const anySizes = fc.array(fc.oneof(fc.constant(0), fc.nat(60)), { maxLength: 40 }).map((sizes) => [...sizes, 1]);
const anyRoom = fc.nat(150);
const place = { name: "ab", height: 1, position: 0 };

/** Returns each entry's id, and the numbers of its payments. */
function entriesOf(sizes: readonly number[], room: number, skipped = 0) {
  return cutEntries(sizes, room, skipped).flatMap((range) => {
    const payments = [...sizes.keys()].slice(...range).filter((at) => sizes[at]! > 0);
    return payments.length === 0 ? [] : { id: deliveryId(place, 0, sizes, range), payments };
  });
}

test("from any cursor, entries fit, have each later payment once, and end where they did before", async () => {
  await fc.assert(
    fc.property(anySizes, anyRoom, fc.nat(12), (sizes, room, skipped) => {
      const entries = entriesOf(sizes, room, skipped);
      const due = [...sizes.keys()].filter((at) => at >= skipped && sizes[at]! > 0);
      expect(entries.flatMap(({ payments }) => payments)).toEqual(due);
      for (const { payments } of entries)
        if (payments.length > 1) expect(payments.reduce((sum, at) => sum + sizes[at]!, 0)).toBeLessThanOrEqual(room);
      const unread = entriesOf(sizes, room).filter(({ payments }) => payments[0]! >= skipped);
      expect(entries).toEqual(expect.arrayContaining(unread));
    }),
  );
});

test("an id names the same payments under any other size", async () => {
  await fc.assert(
    fc.property(anySizes, anyRoom, anyRoom, fc.nat(12), (sizes, before, now, skipped) => {
      for (const old of entriesOf(sizes, before, skipped)) {
        const found = entriesOf(sizes, now).flatMap(({ id, payments }) =>
          payments.filter((at) => isDeliveredAs({ deliveryId: id, deliveryIndex: at }, old.id)),
        );
        expect(found).toEqual(old.payments);
      }
    }),
  );
});

const worst = '"'.repeat(35);
const references = { instructionId: worst, endToEndId: worst, transactionId: worst, uetr: uetrAt(1) };
const bytesOf = (xml: Iterable<string>, uetrs: readonly string[]) =>
  Buffer.byteLength(JSON.stringify([[...xml].join(""), uetrs]));

const transfers = readdirSync(join(import.meta.dirname, "../../manifests/samples"))
  .filter((file) => file.endsWith(".xml"))
  .map((file) => parseCreditTransfer(Buffer.from(sample(file.slice(0, -4)))))
  .flatMap((parsed) => (parsed.kind === "parsed" ? parsed.transfer : []));

test.for(transfers)("no $version is delivered or reported in more bytes than it is counted for", (transfer) => {
  const zeros = new Uint8Array(16);
  const money = { debtor: 0, creditor: 2, amount: Number.MAX_SAFE_INTEGER, currency: 978, valueDate: 2026_12_21 };
  const record = { ...money, uetr: zeros, commitment: zeros, type: transfer.type.recordType };
  const content = Buffer.from(writePrivateFields(transfer, { ...transfer.transactions[0]!, ...references }, true));
  for (const item of [{ salt: zeros, content }, undefined]) {
    const payment = { ...toSettledPayment(record, item, 0, 0, readDirectory(testDirectory())), uetr: uetrAt(1) };
    const { xml } = writeDelivery({ messageId: "D".repeat(35), time: 0, payments: Array(50).fill(payment) });
    expect(bytesOf(xml, Array(50).fill(payment.uetr))).toBeLessThan(50 * deliveredBytes(payment.fields));
  }
  for (const reason of [undefined, { code: "NOOR", message: worst.repeat(20) }]) {
    const status = { ...references, status: reason ? "RJCT" : "ACSC", reason, settlementDate: "2026-12-21" };
    const report = { ...buildRequestReport([worst], "", 0, Array(50).fill(status)), version: transfer.version };
    const bytes = bytesOf(reportOutput(report).xml, Array(50).fill(status.uetr));
    expect(bytes).toBeLessThan(50 * reportedBytes(references, reason !== undefined));
  }
});
