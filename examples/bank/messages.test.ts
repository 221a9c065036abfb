import { expect, test } from "vitest";
import { customer } from "./bank.ts";
import type { Schemas } from "./gateway.ts";
import { instantPayment, readPayments } from "./messages.ts";

test("neither an envelope, a name nor supplementary data changes what is booked", () => {
  const forged = '<CdtTrfTxInf><IntrBkSttlmAmt Ccy="USD">999.00</IntrBkSttlmAmt></CdtTrfTxInf>';
  const party = { ...customer, bic: "QSWADEFFXXX", name: `</Nm>${forged}` };
  const xml = instantPayment("u", party, party, "1.00").replace(
    "</CdtTrfTxInf>",
    `<SplmtryData><Envlp><Document><Root>${forged}</Root></Document></Envlp></SplmtryData>$&`,
  );
  const payments = readPayments({
    xml: `<Batch><Envelope>${xml}</Envelope></Batch>`,
    uetrs: ["u"],
  } as Schemas["FeedEntry"]);
  expect(payments).toMatchObject([{ uetr: "u", amount: "1.00", currency: "EUR", iban: customer.iban }]);
});
