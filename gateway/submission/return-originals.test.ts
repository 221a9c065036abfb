import { readFileSync } from "node:fs";
import { expect, test } from "vitest";
import { isPending, receiptCode } from "../../protocol/ledger/payments/receipt-codes.ts";
import { GetMessageResponse_State as State } from "../../protocol/proto/validator/v1/validator_pb.js";
import { harness, statusesIn } from "../testing/harness.ts";

const it = harness();
const sample = readFileSync(new URL("../cases/50a-return-pacs004.xml", import.meta.url), "utf8");

test.for([
  ["held", 0, "AG09"],
  ["queued", 0, "AG09"],
  ["scheduled", 0, "AG09"],
  ["timed-out", 0, "AG09"],
  ["refused-by-creditor", 0, "AG09"],
  ["settled", 0, "ACTC"],
  ["duplicate-payment", 0, "ACTC"],
  ["held", 1, "ACTC"],
] as const)("a return to bank 0 with the UETR of a %s payment of bank %i gets %s", async ([name, sender, status]) => {
  const reason = receiptCode(name);
  const found = { state: isPending(reason) ? State.PENDING : State.SETTLED, reason, sender };
  it.swarm.scriptAll({
    getReceivedPayment: ({ sender: asked = sender }) => (asked === sender ? found : { state: State.UNKNOWN }),
  });
  const xml = sample.replaceAll("2026-12-21", new Date().toISOString().slice(0, 10));
  for (const copy of [xml, `${xml}\n`])
    expect(await statusesIn(await it.post(copy, { "x-institution": "QSWDSESSXXX" }))).toBe(status);
  await it.settle();
  expect(await it.feedOf("QSWADEFFXXX")).toHaveLength(status === "ACTC" ? 1 : 0);
});
