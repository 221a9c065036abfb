import { expect, test } from "vitest";
import { debtorAgentIn, readPrivateFields } from "./private-fields.ts";

test("unknown fields from a later release do not hide a payment's other fields from the creditor's bank", () => {
  const fields = {
    version: "pacs.008.001.08",
    messageId: "M",
    endToEndId: "E",
    paymentType: "",
    terms: "",
    parties: "<Dbtr/>",
  };
  expect(readPrivateFields(Buffer.from(JSON.stringify({ ...fields, purpose: "rent" })))).toStrictEqual(fields);
});

test.each([
  ["a BIC", "<BICFI>KLNBDE33</BICFI><ClrSysMmbId><MmbId>1</MmbId></ClrSysMmbId>", "KLNBDE33"],
  ["a BIC in an old version", "<BIC>KLNBDE33</BIC>", "KLNBDE33"],
  ["a number", "<ClrSysMmbId><ClrSysId><Cd>USABA</Cd></ClrSysId><MmbId>0110</MmbId></ClrSysMmbId>", "USABA/0110"],
  ["a number without its system", "<ClrSysMmbId><MmbId>0110</MmbId></ClrSysMmbId>", "/0110"],
  ["nothing but a placeholder", "<Othr><Id>NOTPROVIDED</Id></Othr>", undefined],
] as const)("the debtor's agent is found in a payment's XML by %s", (_, institution, expected) => {
  const parties = `<Dbtr/><DbtrAgt><FinInstnId>${institution}</FinInstnId></DbtrAgt><CdtrAgt/>`;
  const fields = { version: "pacs.008.001.08", messageId: "M", endToEndId: "E", paymentType: "", terms: "", parties };
  expect(debtorAgentIn(fields)).toBe(expected);
});

test.each([
  { version: undefined },
  { parties: ["<Dbtr/>"] },
  { messageId: "M".repeat(141) },
  { endToEndId: null },
  { filePayments: 1.5 },
  { fileParts: 1.5 },
  { findings: [{ code: "<a/>", message: "" }] },
  { screening: { verdict: "clear" } },
  { reason: { code: "<a/>", message: "" } },
  { reason: { code: "AM04" } },
])("fields with %j are not read", (change) => {
  const fields = { version: "pacs.008.001.08", messageId: "M", paymentType: "", terms: "", parties: "" };
  expect(readPrivateFields(Buffer.from(JSON.stringify(fields)))).toBeDefined();
  expect(readPrivateFields(Buffer.from(JSON.stringify({ ...fields, ...change })))).toBeUndefined();
});

const REQUIRED = { version: "pacs.008.001.08", messageId: "M1", paymentType: "", terms: "", parties: "" };
const REASON = { code: "AM04", message: "insufficient funds" };

test.each([
  ["usual fields are kept", { endToEndId: "E1", filePayments: 2 }, { ...REQUIRED, endToEndId: "E1", filePayments: 2 }],
  ["an unknown key is dropped", { later: 1 }, REQUIRED],
  ["an unknown key of a reason is dropped", { reason: { ...REASON, later: 1 } }, { ...REQUIRED, reason: REASON }],
  ["a missing key refuses all", { terms: undefined }, undefined],
  ["a long reference refuses all", { endToEndId: "E".repeat(141) }, undefined],
  ["a null reference refuses all", { endToEndId: null }, undefined],
])("reading private fields: %s", (_, fields, expected) => {
  expect(readPrivateFields(Buffer.from(JSON.stringify({ ...REQUIRED, ...fields })))).toStrictEqual(expected);
});
