/** Rules that markets add to ISO 20022. */
import { expect, test } from "vitest";
import type { SchemeReleases } from "../../protocol/schemes/releases.ts";
import { readDirectory } from "../chain/participant-directory.ts";
import { testDirectory } from "../testing/directory-fixture.ts";
import { type TestFile, writeFile } from "../testing/pacs008-fixtures.ts";
import { validateTransfer } from "./file-validation.ts";
import { parseCreditTransfer } from "./reader/parser.ts";
import { createRulebook } from "./rulebook.ts";

/** Writes an instant payment of SEPA, with texts replaced. */
function instant(changes: Readonly<Record<string, string>>, file: TestFile = {}): string {
  const type = "<PmtTpInf><SvcLvl><Cd>SEPA</Cd></SvcLvl><LclInstrm><Cd>INST</Cd></LclInstrm></PmtTpInf>";
  const plain = writeFile(file)
    .replaceAll("</PmtId>", `</PmtId>${type}`)
    .replaceAll("<ChrgBr>SHAR", "<AccptncDtTm>2026-11-23T09:00:00Z</AccptncDtTm><ChrgBr>SLEV");
  return Object.entries(changes).reduce((text, [from, to]) => text.replace(from, to), plain);
}

function refusals(xml: string, own?: SchemeReleases): readonly string[] {
  const parsed = parseCreditTransfer(Buffer.from(xml));
  if (parsed.kind !== "parsed") throw new Error(JSON.stringify(parsed));
  const bank = { secondReference: "TxId", rulebook: own && createRulebook(own) } as const;
  const directory = readDirectory(testDirectory());
  const checked = validateTransfer(parsed.transfer, "QSWADEFFXXX", directory, undefined, undefined, bank);
  const findings = checked.kind === "refused" ? checked.findings : checked.refused.map(({ finding }) => finding);
  return findings.map(({ code, element }) => `${code} ${element.replace(/^CdtTrfTxInf\[\d+\]\//, "")}`);
}

const creditor = "<Nm>Astrid &amp; Co</Nm>";
const address = (lines: string): Record<string, string> => ({ [creditor]: `${creditor}<PstlAdr>${lines}</PstlAdr>` });
const line = "<AdrLine>Storgatan 12</AdrLine>";
const town = "<TwnNm>Stockholm</TwnNm>";

test.each([
  ["as the scheme wants it", {}, []],
  ["of dollars", { 'Ccy="EUR"': 'Ccy="USD"' }, ["AM03 IntrBkSttlmAmt/@Ccy"]],
  ["of the largest amount", { ">100.00<": ">999999999.99<" }, []],
  ["of a cent more", { ">100.00<": ">1000000000.00<" }, ["AM02 IntrBkSttlmAmt"]],
  ["with shared charges", { SLEV: "SHAR" }, ["CH16 ChrgBr"]],
  [
    "without the time of its acceptance",
    { "<AccptncDtTm>2026-11-23T09:00:00Z</AccptncDtTm>": "" },
    ["CH21 AccptncDtTm"],
  ],
  ["to an unnamed creditor", { [creditor]: "" }, ["CH21 Cdtr/Nm"]],
  ["to Pakistan", { SE4550000000058398257466: "PK36SCBL0000001123456702" }, ["AG03 CdtrAcct/Id/IBAN"]],
  ["to a structured address", address(`${town}<Ctry>SE</Ctry>`), []],
  ["to one with two lines", address(`${town}<Ctry>SE</Ctry>${line}${line}`), []],
  ["to one with three lines", address(`${town}<Ctry>SE</Ctry>${line}${line}${line}`), ["CH17 Cdtr/PstlAdr/AdrLine"]],
  ["to lines alone", address(line), []],
  ["to lines and a country", address(`<Ctry>SE</Ctry>${line}${line}`), []],
  ["to three lines alone", address(`${line}${line}${line}`), ["CH17 Cdtr/PstlAdr/AdrLine"]],
  ["to a street and a line", address(`<StrtNm>Storgatan</StrtNm>${line}`), ["CH21 Cdtr/PstlAdr/TwnNm"]],
  ["to a country that does not exist", address(`${town}<Ctry>UK</Ctry>`), ["BE09 Cdtr/PstlAdr/Ctry"]],
  ["to a town of no country", address(town), ["CH21 Cdtr/PstlAdr/Ctry"]],
] as const)("an instant payment %s", (_, changes, expected) => {
  expect(refusals(instant(changes))).toEqual(expected);
});

const now = Date.UTC(2026, 10, 23, 9, 0, 5);

const SCHEMES = {
  "SCT Inst": {},
  SCT: { "<LclInstrm><Cd>INST</Cd></LclInstrm>": "" },
  INST: { "<SvcLvl><Cd>SEPA</Cd></SvcLvl>": "" },
  FedNow: {
    "<SvcLvl><Cd>SEPA</Cd></SvcLvl>": "",
    'Ccy="EUR"': 'Ccy="USD"',
    "</SttlmMtd>": "</SttlmMtd><ClrSys><Cd>FDN</Cd></ClrSys>",
  },
  "SCT Inst, named partly by the group": {
    "<LclInstrm><Cd>INST</Cd></LclInstrm>": "",
    "</SttlmInf>": "</SttlmInf><PmtTpInf><LclInstrm><Cd>INST</Cd></LclInstrm></PmtTpInf>",
  },
};

test.each([
  ["SCT Inst", "09:00:00.250Z", "09:00:04Z", "09:00:07.250Z"],
  ["SCT Inst", "10:00:00+01:00", "09:00:04Z", "09:00:07.000Z"],
  ["SCT Inst", "08:59:58.001Z", "09:00:04Z", "09:00:05.001Z"],
  ["SCT Inst", "08:59:58Z", "09:00:04Z", "TM01"],
  ["SCT Inst", "09:00:06Z", "09:00:04Z", "09:00:13.000Z"],
  ["SCT Inst", "09:00:06.001Z", "09:00:04Z", "DT04"],
  ["SCT Inst", "10:00:00", "09:00:04Z", "DT04"],
  ["SCT Inst, named partly by the group", "09:00:00Z", "09:00:04Z", "09:00:07.000Z"],
  ["INST", "09:00:00Z", "09:00:04Z", "09:00:10.000Z"],
  ["INST", undefined, "09:00:04Z", "09:00:14.000Z"],
  ["INST", undefined, "09:10:00Z", "DT04"],
  ["FedNow", undefined, "03:59:46-05:00", "09:00:06.000Z"],
  ["FedNow", "09:00:04Z", "08:59:45Z", "TM01"],
  ["FedNow", undefined, "09:10:00Z", "DT04"],
  ["SCT", "08:00:00Z", "10:00:00", undefined],
] as const)(
  "at 09:00:05, the deadline of %s accepted at %s and created at %s: %s",
  (scheme, accepted, created, expected) => {
    const acceptance = accepted === undefined ? "" : `<AccptncDtTm>2026-11-23T${accepted}</AccptncDtTm>`;
    const xml = instant(
      { ...SCHEMES[scheme], "<AccptncDtTm>2026-11-23T09:00:00Z</AccptncDtTm>": acceptance },
      { creationTime: `2026-11-23T${created}`, payments: [{ date: "2026-11-23" }] },
    );
    const parsed = parseCreditTransfer(Buffer.from(xml));
    if (parsed.kind !== "parsed") throw new Error(JSON.stringify(parsed));
    const checked = validateTransfer(parsed.transfer, "QSWADEFFXXX", readDirectory(testDirectory()), () => true, now);
    if (checked.kind === "refused") throw new Error(JSON.stringify(checked));
    const expiry = checked.payments[0]?.expiry;
    expect(expiry ? new Date(expiry).toISOString().slice(11) : checked.refused[0]?.finding.code).toBe(expected);
  },
);

const named = (name: string) => ({ [creditor]: `<Nm>${name}</Nm>` });
const ultimate = (content: string) => ({ "</CdtrAcct>": `</CdtrAcct><UltmtCdtr>${content}</UltmtCdtr>` });

test.each([
  ["SCT Inst", "invisible characters", named(" \t&#13;\u00a0\u200b\u3164"), ["CH21 Cdtr/Nm"]],
  ["SCT Inst", "a blank debtor", { "Erika Mustermann": " " }, ["CH21 Dbtr/Nm"]],
  ["SCT Inst", "only a contact's name", { [creditor]: `<CtctDtls>${creditor}</CtctDtls>` }, ["CH21 Cdtr/Nm"]],
  ["SCT Inst", "70 characters, however encoded", named("&amp;𠮷".repeat(35)), []],
  ["SCT Inst", "71 characters", named("n".repeat(71)), ["CH16 Cdtr/Nm"]],
  ["SCT Inst", "a long ultimate creditor", ultimate(`<Nm>${"n".repeat(71)}</Nm>`), ["CH16 UltmtCdtr/Nm"]],
  ["SCT Inst", "an unnamed ultimate creditor", ultimate("<CtryOfRes>SE</CtryOfRes>"), []],
  ["SCT", "71 characters", named("n".repeat(71)), ["CH16 Cdtr/Nm"]],
  ["FedNow", "a space", named(" "), ["CH21 Cdtr/Nm"]],
  ["FedNow", "140 characters", named("n".repeat(140)), []],
  [
    "FedNow",
    "a tax record's party",
    { "</Ustrd>": "</Ustrd><Strd><TaxRmt><Cdtr><TaxId>1</TaxId></Cdtr></TaxRmt></Strd>" },
    [],
  ],
  ["INST", "a space", named(" "), []],
] as const)("names in %s: %s", (scheme, _, changes, expected) => {
  expect(refusals(instant({ ...SCHEMES[scheme], ...changes }))).toEqual(expected);
});

test("instant payments are limited to one per file", () => {
  const refused = "AM18 PmtTpInf/LclInstrm";
  expect(refusals(instant({}, { payments: [{}, {}] }))).toEqual([refused, refused]);
});

test("without a market's codes, no profile's rules apply", () => {
  expect(refusals(writeFile({ payments: [{ currency: "USD" }, {}] }))).toEqual([]);
});

test.each([
  [{}, []],
  [{ 'Ccy="EUR"': 'Ccy="USD"' }, ["AM03 IntrBkSttlmAmt/@Ccy"]],
  [{ SLEV: "SHAR" }, ["CH16 ChrgBr"]],
  [{ "<TxId>TX-1</TxId>": "" }, ["CH21 PmtId/TxId"]],
  [{ SE4550000000058398257466: "PK36SCBL0000001123456702" }, ["AG03 CdtrAcct/Id/IBAN"]],
  [address(town), ["CH21 Cdtr/PstlAdr/Ctry"]],
  [{ "<AccptncDtTm>2026-11-23T09:00:00Z</AccptncDtTm>": "" }, []],
])("SCT has the rules that it shares with SCT Inst: %j", (changes, expected) => {
  expect(refusals(instant({ ...SCHEMES.SCT, ...changes }))).toEqual(expected);
});

const identity = { release: "next", source: "a test" };

test.each(["SCT", "SCT Inst"] as const)("a release for SCT applies to %s from its settlement date on", (scheme) => {
  const payments: SchemeReleases["payments"] = [
    { scheme: "SCT", ...identity, from: "2028-03-01", rules: { addresses: "AnyForm" } },
    { scheme: "SCT", ...identity, from: "2027-11-21", rules: { addresses: "Structured" } },
  ];
  const on = (date: string) =>
    refusals(instant({ ...SCHEMES[scheme], ...address(line) }, { payments: [{ date }] }), { payments }).join();
  const refused = "CH21 Cdtr/PstlAdr/TwnNm";
  expect(["2027-11-20", "2027-11-21", "2028-02-29", "2028-03-01"].map(on)).toEqual(["", refused, refused, ""]);
});

test("a release overrides only the rules that it names, and only its own scheme's", () => {
  const own: SchemeReleases = { payments: [{ scheme: "SCTInst", ...identity, rules: { maxNameLength: 140 } }] };
  const long = named("n".repeat(140));
  expect(refusals(instant(long), own)).toEqual([]);
  expect(refusals(instant({ ...long, SLEV: "SHAR" }), own)).toEqual(["CH16 ChrgBr"]);
  expect(refusals(instant({ ...long, ...SCHEMES.SCT }), own)).toEqual(["CH16 Cdtr/Nm"]);
});

test("SCT Inst demands the elements of a release for SCT, and still its own", () => {
  const own: SchemeReleases = {
    payments: [{ scheme: "SCT", ...identity, rules: { requiredElements: ["PmtId/UETR"] } }],
  };
  const without = (name: string) => refusals(instant({}).replace(new RegExp(`<${name}>.*</${name}>`), ""), own).join();
  expect(["UETR", "TxId", "AccptncDtTm"].map(without)).toEqual(["CH21 PmtId/UETR", "", "CH21 AccptncDtTm"]);
});

test("FedNow settles only dollars", () => {
  expect(refusals(instant({ ...SCHEMES.FedNow, 'Ccy="USD"': 'Ccy="EUR"' }))).toEqual(["AM03 IntrBkSttlmAmt/@Ccy"]);
});

test("a release can state currencies and a maximum amount", () => {
  const rules = { currencies: ["USD", "SEK"], maxAmount: "100" };
  const own: SchemeReleases = { payments: [{ scheme: "Instant", ...identity, rules }] };
  const paying = (amount: string) => refusals(instant({ ...SCHEMES.INST, '"EUR">100.00': amount }), own).join();
  expect(['"USD">100.00', '"USD">100.01', '"EUR">1.00'].map(paying)).toEqual([
    "",
    "AM02 IntrBkSttlmAmt",
    "AM03 IntrBkSttlmAmt/@Ccy",
  ]);
});

const charges = '<ChrgsInf><Amt Ccy="ZZZ">1.00</Amt><Agt><FinInstnId/></Agt></ChrgsInf>';

test.each([
  ["<ChrgBr>", '<InstdAmt Ccy="ZZZ">1.00</InstdAmt><ChrgBr>', "InstdAmt/@Ccy"],
  ["</ChrgBr>", `</ChrgBr>${charges}`, "ChrgsInf/Amt/@Ccy"],
  ["</CdtrAcct>", "<Ccy>ZZZ</Ccy></CdtrAcct>", "CdtrAcct/Ccy"],
])("every currency is one of ISO 4217: %s", (from, to, element) => {
  expect(refusals(writeFile().replace(from, to))).toEqual([`AM03 ${element}`]);
});
