import { expect, test } from "vitest";
import { toHex } from "../codec/binary-reader-writer.ts";
import { messageHeaderLength, type PaymentMessage } from "../codec/payment-message.ts";
import { batchOf, message, testGenesis } from "../ledger/testing/chain.ts";
import { banksAt, LinkedChains } from "../ledger/testing/linked-chains.ts";
import { decisionOn } from "../ledger/testing/pending-samples.ts";
import { createValuation } from "./payment-value-totals.ts";
import { extractSearchFields } from "./search-fields.ts";
import type { AuditRecord } from "./trail/record.ts";

function totalsOf(late: readonly PaymentMessage[]) {
  const batch = batchOf(...late);
  const uetrs = late.map(({ records }) => toHex(records.subarray(0, 16)));
  const valuation = createValuation(new Map([[batch.digest, uetrs]]));
  valuation.scan(batch.bytes);
  return valuation.totals;
}

test("a hold counts once, whether it was late, its decision, or both", () => {
  const chain = testGenesis();
  const hold = message(chain, "hold", [{ id: 1, instant: true }]);
  const decide = (verdict: "accept" | "reject") => message(chain, verdict, [decisionOn(hold, 0, verdict)]);
  for (const late of [[hold], [decide("accept")], [hold, decide("accept")], [decide("reject"), hold]])
    expect(totalsOf(late)).toEqual([{ currency: 978, payments: 1, amount: 100n }]);
});

test("a link's packet is no payment, in a batch or in its record", () => {
  const packet = new LinkedChains(["p"], banksAt(["p"], 1)).packet("p", "hub");
  const payment = message(testGenesis(), "one", [{ id: 1 }]);
  expect(totalsOf([packet, payment])).toEqual([{ currency: 978, payments: 1, amount: 100n }]);
  const logged = [packet, payment].map(({ bytes }) => bytes.subarray(0, messageHeaderLength + 16));
  const record: Partial<AuditRecord> = { kind: "batch", content: Buffer.concat([new Uint8Array(32), ...logged]) };
  expect(extractSearchFields(record as AuditRecord).payments).toEqual([toHex(payment.records.subarray(0, 16))]);
});
