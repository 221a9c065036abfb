import { expect, test } from "vitest";
import type { PrivateFields } from "../iso20022/private-fields.ts";
import { transactionCodeOf } from "./transaction-code.ts";

const domestic = ["QSWADEFFXXX", "KLNBDE33XXX"] as const;
const sepa = { paymentType: "<PmtTpInf><SvcLvl><Cd>SEPA</Cd></SvcLvl></PmtTpInf>" };
const fromAbroad = { parties: "<DbtrAgt><FinInstnId><BICFI>QSWZINBB</BICFI></FinInstnId></DbtrAgt>" };
const toAgent = (id: string) => ({ parties: `<CdtrAgt><FinInstnId>${id}</FinInstnId></CdtrAgt>` });
const toMember = (system: string) =>
  toAgent(`<ClrSysMmbId><ClrSysId><Cd>${system}</Cd></ClrSysId><MmbId>1</MmbId></ClrSysMmbId>`);

test.each([
  ["a domestic transfer", {}, {}, domestic, "ICDT/DMCT RCDT/DMCT"],
  ["one between two countries", {}, {}, ["QSWADEFFXXX", "QSWDSESSXXX"], "ICDT/XBCT RCDT/XBCT"],
  ["the domestic leg of one from abroad", {}, fromAbroad, domestic, "ICDT/XBCT RCDT/XBCT"],
  ["one to a domestic bank code", {}, toMember("DEBLZ"), domestic, "ICDT/DMCT RCDT/DMCT"],
  ["one to a foreign bank code", {}, toMember("INFSC"), domestic, "ICDT/XBCT RCDT/XBCT"],
  [
    "one to a bank's address abroad",
    {},
    toAgent("<PstlAdr><Ctry>IN</Ctry></PstlAdr>"),
    domestic,
    "ICDT/XBCT RCDT/XBCT",
  ],
  ["SCT", {}, sepa, ["QSWADEFFXXX", "QSWDSESSXXX"], "ICDT/ESCT RCDT/ESCT"],
  ["SCT Inst", { instant: true }, sepa, domestic, "IRCT/ESCT RRCT/ESCT"],
  ["a transfer whose details are erased", {}, undefined, domestic, "ICDT/OTHR RCDT/OTHR"],
  ["a bank's transfer", { type: "institution-transfer" }, undefined, domestic, "ICDT/FICT RCDT/FICT"],
  ["a return", { type: "return" }, sepa, domestic, "RCDT/RRTN ICDT/RRTN"],
] as const)("the debit and the credit of %s", (_, record, given, agents, expected) => {
  const fields = given && ({ paymentType: "", parties: "", ...given } as PrivateFields);
  const codes = [false, true].map((isCredit) => transactionCodeOf(record, { fields, agents }, isCredit).join("/"));
  expect(codes.join(" ")).toBe(expected);
});
