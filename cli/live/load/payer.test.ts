import { expect, test } from "vitest";
import { readRecord } from "../../../protocol/codec/payment-message.ts";
import { type Bank, createLoadTarget, seed } from "../../testing/load-target-fixture.ts";
import { startLoad } from "./load-generator.ts";
import { describePayments, findPayer } from "./payer.ts";
import { assertAllSettled } from "./settlement-check.ts";

const able: Bank = { key: seed, funds: { EUR: 100 } };

test("the first institution pays if it can", async () => {
  expect(describePayments(await findPayer(createLoadTarget(able, able)))).toBe("0.01 EUR at a time from BANK0");
});

test.each<[string, Bank]>([
  ["has its key at another site", { funds: { EUR: 100 } }],
  ["has its key in a device", { ...able, key: "arn:aws:kms:eu-west-1:111122223333:key/bank" }],
  ["is suspended", { ...able, suspended: true }],
  ["has no funds", { ...able, funds: { EUR: 0 } }],
  ["has funds only in a currency of its own", { ...able, funds: { CHF: 100, EUR: 0 } }],
])("an institution that %s does not pay", async (_, first) => {
  expect(await findPayer(createLoadTarget(first, able, able))).toMatchObject({ bic: "BANK1" });
});

test("says why no institution can be the payer", async () => {
  const elsewhere = { funds: { EUR: 100 } };
  await expect(findPayer(createLoadTarget(elsewhere, elsewhere))).rejects.toThrow("no active institution has a key");
  const alone = createLoadTarget(able, { ...elsewhere, suspended: true });
  await expect(findPayer(alone)).rejects.toThrow("(BANK0) has funds in a currency that it shares");
});

test("a load is paid in the payer's currency, and its messages are looked up under the payer", async () => {
  const target = createLoadTarget({ funds: { JPY: 100 } }, { key: seed, funds: { USD: 100, JPY: 100 } });
  const load = await startLoad(target, 1);
  await load.stop();
  const { header, records } = target.messages[0]!;
  expect(header.institution).toBe(1);
  expect(readRecord(records, 0)).toMatchObject({ debtor: 2, creditor: 0, amount: 1, currency: 392 });
  await assertAllSettled(target, load, new Set(), 0);
});
