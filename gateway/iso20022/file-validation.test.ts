/** Each kind of invalid input gets its reason code, for the file or for the payment. */
import { expect, test } from "vitest";
import { readDirectory } from "../chain/participant-directory.ts";
import { checkOffline } from "../submission/offline-check.ts";
import { testDirectory } from "../testing/directory-fixture.ts";
import { type TestFile, type TestPayment, uetrAt, writeFile } from "../testing/pacs008-fixtures.ts";
import { type ValidationResult, validateTransfer } from "./file-validation.ts";
import { parseCreditTransfer } from "./reader/parser.ts";

const directory = readDirectory(testDirectory());

function check(xml: string, sender = "QSWADEFFXXX", now?: number): ValidationResult {
  const parsed = parseCreditTransfer(Buffer.from(xml));
  if (parsed.kind !== "parsed") throw new Error(JSON.stringify(parsed));
  return validateTransfer(parsed.transfer, sender, directory, undefined, now);
}

/** Returns the codes of a refused file, or position, code and element of each refused payment. */
function summarizeFindings(xml: string, sender?: string): string[] {
  const checked = check(xml, sender);
  if (checked.kind === "refused") return checked.findings.map(({ code, element }) => `file ${code} ${element}`);
  return checked.refused.map(
    ({ index, finding }) =>
      `payment ${index + 1} ${finding.code} ${finding.element.replace(/^CdtTrfTxInf\[\d+\]\//, "")}`,
  );
}

test("a good file becomes payments in minor units with accounts and dates", () => {
  const euros = { amount: "1234.5", date: "2026-11-23" };
  const dollars = { currency: "USD", amount: "0.01", creditorAgent: "QSWBUS33", date: "2026-11-23" };
  const checked = check(writeFile({ payments: [euros, dollars] }));
  const valueDate = 20_261_123;
  if (checked.kind === "refused") throw new Error(JSON.stringify(checked.findings));
  expect(checked.payments).toMatchObject([
    { index: 0, uetr: uetrAt(1), debtorAccount: 0, creditorAccount: 6, amount: 123_450n, currency: 978, valueDate },
    { index: 1, uetr: uetrAt(2), debtorAccount: 1, creditorAccount: 3, amount: 1n, currency: 840, valueDate },
  ]);
});

const files: readonly [string, TestFile, string][] = [
  ["wrong number of transactions", { numberOfTransactions: "2" }, "file AM18 GrpHdr/NbOfTxs"],
  ["number of transactions not a number", { numberOfTransactions: "one" }, "file CH16 GrpHdr/NbOfTxs"],
  ["wrong control sum", { sums: "<CtrlSum>100.01</CtrlSum>" }, "file AM10 GrpHdr/CtrlSum"],
  ["control sum not a number", { sums: "<CtrlSum>1e2</CtrlSum>" }, "file AM10 GrpHdr/CtrlSum"],
  [
    "wrong total",
    { sums: '<TtlIntrBkSttlmAmt Ccy="EUR">99.00</TtlIntrBkSttlmAmt>' },
    "file AM09 GrpHdr/TtlIntrBkSttlmAmt",
  ],
  [
    "total in another currency",
    { sums: '<TtlIntrBkSttlmAmt Ccy="USD">100.00</TtlIntrBkSttlmAmt>' },
    "file AM03 GrpHdr/TtlIntrBkSttlmAmt",
  ],
  [
    "total over two currencies",
    { sums: '<TtlIntrBkSttlmAmt Ccy="EUR">200.00</TtlIntrBkSttlmAmt>', payments: [{}, { currency: "USD" }] },
    "file AM03 GrpHdr/TtlIntrBkSttlmAmt",
  ],
  [
    "no such day in the header",
    { sums: "<IntrBkSttlmDt>2026-02-30</IntrBkSttlmDt>" },
    "file DT01 GrpHdr/IntrBkSttlmDt",
  ],
  ["creation time", { creationTime: "yesterday" }, "file DT01 GrpHdr/CreDtTm"],
  ["message id too long", { messageId: "x".repeat(36) }, "file CH16 GrpHdr/MsgId"],
  ["no day has 25 hours", { creationTime: "2026-11-23T25:00:00Z" }, "file DT01 GrpHdr/CreDtTm"],
  ["another's file", { instructingAgent: "QSWBUS33XXX" }, "file AGNT GrpHdr/InstgAgt/FinInstnId"],
  ["an invalid sender BIC", { instructingAgent: "QSW" }, "file RC01 GrpHdr/InstgAgt/FinInstnId/BICFI"],
];

test.each(files)("%s refuses the file", (_, file, expected) => {
  expect(summarizeFindings(writeFile(file))).toEqual([expected]);
});

const payments: readonly [string, TestPayment, string][] = [
  ["IBAN checksum", { creditorIban: "SE4550000000058398257467" }, "AC01 CdtrAcct/Id/IBAN"],
  ["debtor IBAN", { debtorIban: "DE00370400440532013000" }, "AC01 DbtrAcct/Id/IBAN"],
  ["BIC", { creditorAgent: "QSWDSES" }, "RC01 CdtrAgt/FinInstnId/BICFI"],
  ["BIC in lower case", { creditorAgent: "qswdsessxxx" }, "RC01 CdtrAgt/FinInstnId/BICFI"],
  ["unknown bank", { creditorAgent: "DEUTDEFFXXX" }, "CNOR CdtrAgt/FinInstnId"],
  ["unknown currency", { currency: "EUX" }, "AM03 IntrBkSttlmAmt/@Ccy"],
  ["a withdrawn currency", { currency: "BGN" }, "AM03 IntrBkSttlmAmt/@Ccy"],
  ["no account in the currency", { currency: "JPY", amount: "100" }, "AM03 IntrBkSttlmAmt/@Ccy"],
  ["finer than a cent", { amount: "1.001" }, "CH20 IntrBkSttlmAmt"],
  ["not an amount", { amount: "12,50" }, "AM12 IntrBkSttlmAmt"],
  ["negative", { amount: "-1.00" }, "AM12 IntrBkSttlmAmt"],
  ["zero", { amount: "0.00" }, "AM01 IntrBkSttlmAmt"],
  ["above what can be settled", { amount: "900000000000000000" }, "AM02 IntrBkSttlmAmt"],
  ["no such day", { date: "2026-11-31" }, "DT01 IntrBkSttlmDt"],
  ["no date at all", { date: undefined }, "CH21 IntrBkSttlmDt"],
  ["an invalid UETR", { uetr: "7D3C5A10-0000-4000-8000-000000000001" }, "CH16 PmtId/UETR"],
  ["neither UETR nor TxId", { uetr: undefined, transactionId: undefined }, "CH21 PmtId/UETR"],
  ["EndToEndId too long", { endToEndId: "e".repeat(36) }, "CH16 PmtId/EndToEndId"],
  ["name too long", { debtorName: "n".repeat(141) }, "CH16 Dbtr/Nm"],
  ["an element of our own", { before: "<Own/>" }, "CH17 Own"],
  ["out of order", { after: "<ChrgBr>SHAR</ChrgBr>" }, "CH17 ChrgBr"],
  ["given twice", { before: "<SttlmTmReq/>" }, "CH17 SttlmTmReq"],
  ["text between elements", { before: "stray" }, "CH17 "],
];

test.each(payments)("%s refuses the payment and leaves the others", (_, payment, expected) => {
  const summaries = summarizeFindings(writeFile({ payments: [{}, payment, {}] }));
  expect(summaries.map((line) => line.replace(/CdtTrfTxInf\[2\]$/, ""))).toEqual([`payment 2 ${expected}`]);
});

test.each([
  ["what came too early", "<PmtId>", "<Purp><Cd>GDDS</Cd></Purp><PmtId>", "CH17 Purp"],
  ["a choice of which nothing is given", /<IBAN>DE.*?<\/IBAN>/, "", "CH21 DbtrAcct/Id"],
] as const)("%s is the fault that is named", (_, from, to, expected) => {
  expect(summarizeFindings(writeFile().replace(from, to))).toEqual([`payment 1 ${expected}`]);
});

test("letters are where the registry of IBANs has them", () => {
  const ibans = ["BR391A345678001000000000001C1", "PK36SCBL0000001123456702"];
  expect(summarizeFindings(writeFile({ payments: ibans.map((creditorIban) => ({ creditorIban })) }))).toEqual([]);
});

const member = (system: string, number: string): string =>
  `<ClrSysMmbId><ClrSysId><Cd>${system}</Cd></ClrSysId><MmbId>${number}</MmbId></ClrSysMmbId>`;
const bicfi = (bic: string): string => `<BICFI>${bic}</BICFI>`;

test.each([
  ["a branch", bicfi("QSWDSESS690"), 6],
  ["a branch, whose entry is its own bank's", bicfi("QSWDSESS777"), 6],
  ["a bank behind the sender", bicfi("KLNBDE33"), 0],
  ["a branch of a bank behind another", bicfi("KLNBDE33123"), 0],
  ["a member of a clearing system", member("USABA", "091000019"), 2],
  ["one whose number begins like an entry", member("INFSC", "QSWC0123456"), 4],
  ["a BIC beside another's number", bicfi("QSWDSESS") + member("USABA", "091000019"), 6],
  ["an unassigned number", member("USABA", "091000018"), "CNOR"],
  ["a number of another system", member("INFSC", "091000019"), "CNOR"],
  ["a number of no system", "<ClrSysMmbId><MmbId>091000019</MmbId></ClrSysMmbId>", "CNOR"],
  ["another bank of the same country", bicfi("QSWDSE22"), "CNOR"],
  ["a bank without a sponsor, with digits in its BIC", bicfi("E097AEXX"), "CNOR"],
  ["of a country that does not exist", bicfi("QSWDZZSS"), "RC01"],
] as const)("the creditor's agent is %s", (_, institution, expected) => {
  const file = writeFile({ payments: [{ creditorAgent: "CREDITOR" }] }).replace("<BICFI>CREDITOR</BICFI>", institution);
  const checked = check(file);
  if (checked.kind === "refused") throw new Error(JSON.stringify(checked.findings));
  expect(checked.payments[0]?.creditorAccount ?? checked.refused[0]?.finding.code).toBe(expected);
});

const now = Date.UTC(2026, 10, 23, 13);

test.each([
  ["tomorrow", { date: "2026-11-25" }, undefined],
  ["yesterday", { date: "2026-11-22" }, "DT05 IntrBkSttlmDt"],
  ["today", { date: "2026-11-23" }, undefined],
  ["today, further east", { date: "2026-11-24" }, undefined],
  ["rejected from noon on", { date: "2026-11-23", before: timed("RjctTm", "12:00:00Z") }, "TM01 SttlmTmReq/RjctTm"],
  ["rejected from two o'clock on", { date: "2026-11-23", before: timed("RjctTm", "14:00:00Z") }, undefined],
  ["two o'clock at the earliest", { date: "2026-11-23", before: timed("FrTm", "14:00:00Z") }, undefined],
  ["noon at the earliest", { date: "2026-11-23", before: timed("FrTm", "13:00:00+01:00") }, undefined],
] as const)("a payment for %s is checked against the clock", (_, payment, expected) => {
  const file = writeFile({ payments: [{ date: "2026-11-23" }, payment] }).replace(
    /(<ChrgBr>SHAR<\/ChrgBr>)(<SttlmTmReq>.*?<\/SttlmTmReq>)/,
    "$2$1",
  );
  const checked = check(file, "QSWADEFFXXX", now);
  const refused = checked.kind === "checked" ? checked.refused : [];
  const summaries = refused.map(({ finding }) => `${finding.code} ${finding.element.replace("CdtTrfTxInf[2]/", "")}`);
  expect(summaries).toEqual(expected === undefined ? [] : [expected]);
});

function timed(element: string, time: string): string {
  return `<SttlmTmReq><${element}>${time}</${element}></SttlmTmReq>`;
}

test("an EndToEndId may be given any number of times", () => {
  const file = writeFile({ payments: [{ endToEndId: "NOTPROVIDED" }, { endToEndId: "NOTPROVIDED" }] });
  expect(summarizeFindings(file)).toEqual([]);
});

test("sums include refused payments, and are not checked if an amount is unreadable", () => {
  const file = writeFile({ sums: "<CtrlSum>300</CtrlSum>", payments: [{}, { creditorAgent: "DEUTDEFFXXX" }, {}] });
  expect(summarizeFindings(file)).toEqual(["payment 2 CNOR CdtrAgt/FinInstnId"]);
  expect(summarizeFindings(writeFile({ sums: "<CtrlSum>300</CtrlSum>", payments: [{}, { amount: "x" }, {}] }))).toEqual(
    ["payment 2 AM12 IntrBkSttlmAmt"],
  );
});

test.each([
  ["Dbtr", /<Dbtr>.*<\/Dbtr>/],
  ["Cdtr", /<Cdtr>.*<\/Cdtr>/],
  ["ChrgBr", /<ChrgBr>.*<\/ChrgBr>/],
  ["DbtrAgt", /<DbtrAgt>.*<\/DbtrAgt>/],
  ["IntrBkSttlmAmt", /<IntrBkSttlmAmt .*<\/IntrBkSttlmAmt>/],
  ["PmtId/EndToEndId", /<EndToEndId>.*<\/EndToEndId>/],
])("a payment without %s names it", (element, cut) => {
  expect(summarizeFindings(writeFile().replace(cut, ""))).toEqual([`payment 1 CH21 ${element}`]);
});

test("without a UETR the reference of a bank's own payment is derived from sender and transaction alone", () => {
  const references = (file: TestFile): string[] => {
    const checked = check(writeFile({ version: 2, ...file }));
    return checked.kind === "checked" ? checked.payments.map(({ reference = "" }) => reference) : [];
  };
  const [first, second] = references({ payments: [{}, {}] });
  expect(first).not.toBe(second);
  expect(references({ payments: [{ amount: "5.00", endToEndId: "OTHER" }] })).toEqual([first]);
  expect(references({ messageId: "FILE-2", version: 3 })).toEqual([first]);
  expect(first).toMatch(/^[0-9a-f]{8}-[0-9a-f]{4}-5[0-9a-f]{3}-[89ab]/);
});

test("a derived reference depends on the debtor's agent, not on the date", () => {
  const derived = (debtorAgent: string, date: string): string | undefined => {
    const checked = check(writeFile({ version: 2, payments: [{ debtorAgent, date }] }));
    return checked.kind === "checked" ? checked.payments[0]?.uetr : undefined;
  };
  const own = derived("QSWADEFFXXX", "2027-01-31");
  expect(own).toBeDefined();
  expect(derived("QSWADEFF", "2027-02-01")).toBe(own);
  const [first, second] = ["KLNBDE33XXX", "QSWFCHZZXXX"].map((bank) => derived(bank, "2027-02-01"));
  expect(new Set([own, first, second]).size).toBe(3);
  expect(derived("KLNBDE33", "2027-01-30")).toBe(first);
});

test.each([
  ["DE02370400440000000024", []],
  ["DE99370400440000000024", ["payment 1 AC01 CdtrAcct/Id/IBAN"]],
])("check digits run from 02 to 98: %s", (creditorIban, expected) => {
  expect(summarizeFindings(writeFile({ payments: [{ creditorIban }] }))).toEqual(expected);
});

const through = (...agents: readonly string[]) =>
  agents.map((id, at) => `<IntrmyAgt${at + 1}><FinInstnId>${id}</FinInstnId></IntrmyAgt${at + 1}>`).join("");
const bic = (name: string) => `<BICFI>${name}</BICFI>`;
const instructed = (name: string) => `<InstdAgt><FinInstnId>${bic(name)}</FinInstnId></InstdAgt>`;
const [newYork, singapore, abroad] = ["QSWBUS33XXX", "QSWCSGSGXXX", "QSWZINBBXXX"];

test.each([
  ["the intermediary, before the creditor's agent", through(bic(newYork)), "QSWDSESSXXX", newYork],
  ["the intermediary of an agent abroad", through(bic(newYork)), abroad, newYork],
  ["the first of two", through(bic(singapore), bic(newYork)), abroad, singapore],
  ["the one after the sender", through(bic("QSWADEFFXXX"), bic(newYork)), abroad, newYork],
  ["the creditor's agent after the sender", through(bic("QSWADEFFXXX")), singapore, singapore],
  ["the instructed agent first", instructed(singapore) + through(bic(newYork)), abroad, singapore],
  ["the intermediary, if a clearing house is instructed", instructed(abroad) + through(bic(newYork)), abroad, newYork],
  ["nobody, if the intermediary is abroad", through(bic(abroad)), singapore, "CNOR IntrmyAgt1"],
  ["nobody, if it has only a name", through("<Nm>Example Bank</Nm>"), singapore, "CNOR IntrmyAgt1"],
])("a payment credits %s", (_, before, creditorAgent, expected) => {
  const checked = check(writeFile({ payments: [{ before, creditorAgent }] }));
  if (checked.kind === "refused") throw new Error(JSON.stringify(checked.findings));
  const owner = directory.accounts.get(checked.payments[0]?.creditorAccount ?? -1)?.institution ?? -1;
  const { code, element = "" } = checked.refused[0]?.finding ?? {};
  expect(directory.institutions.get(owner)?.bic ?? `${code} ${element.split("/")[1]}`).toBe(expected);
});

test.each([
  ["behind a clearing house", (agent: string) => instructed(abroad) + through(bic(agent))],
  ["after the sender", (agent: string) => through(bic("QSWADEFFXXX"), bic(agent))],
])("a file with another intermediary %s is no copy", (_, chainTo) => {
  const [first, copy, other] = [newYork, newYork.slice(0, 8), singapore].map((agent) => {
    const parsed = parseCreditTransfer(Buffer.from(writeFile({ payments: [{ before: chainTo(agent) }] })));
    return parsed.kind === "parsed" && parsed.transfer.content;
  });
  expect(copy).toBe(first);
  expect(other).not.toBe(first);
});

test("the agents behind an intermediary need only a name, also without a chain", async () => {
  const payments = [{ before: through(bic(newYork)), creditorAgent: abroad }];
  const xml = writeFile({ payments }).replace(bic(abroad), "<Nm>Example Bank</Nm>");
  expect(summarizeFindings(xml)).toEqual([]);
  expect(await checkOffline(Buffer.from(xml), undefined, Date.now())).toMatchObject({ report: { status: "ACTC" } });
});

test.each([
  [8, "LEI", "QSWADEFFXXX000000054", undefined],
  [8, "LEI", "QSWBDEFFXXX000000054", "BE15"],
  [2, "BICOrBEI", "QSWAUKFF", "RC01"],
  [8, "AnyBIC", "TRGTXETTCLM", undefined],
  [8, "AnyBIC", "QSWAXETT", "RC01"],
])("an identifier is checked by its standard: version %i, %s %s", (version, name, value, code) => {
  const before = `<InitgPty><Id><OrgId><${name}>${value}</${name}></OrgId></Id></InitgPty>`;
  const expected = code ? [`payment 1 ${code} InitgPty/Id/OrgId/${name}`] : [];
  expect(summarizeFindings(writeFile({ version, payments: [{ before }] }))).toEqual(expected);
});
