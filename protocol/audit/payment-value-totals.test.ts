import { expect, test } from "vitest";
import { toHex } from "../codec/binary-reader-writer.ts";
import type { PaymentMessage } from "../codec/payment-message.ts";
import { batchOf, message, testGenesis } from "../ledger/testing/chain.ts";
import { decisionOn } from "../ledger/testing/pending-samples.ts";
import { createValuation } from "./payment-value-totals.ts";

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
