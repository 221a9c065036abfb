/** Rules that markets add to ISO 20022. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { readDirectory } from "../chain/participant-directory.ts";
import { testDirectory } from "../testing/fake-swarm.ts";
import { type TestFile, writeFile } from "../testing/pacs008-fixtures.ts";
import { PROFILES } from "./market-profiles.ts";
import { parseCreditTransfer } from "./pacs008-parser.ts";
import { validateTransfer } from "./pacs008-validation.ts";

/** Writes an instant payment of SEPA, with texts replaced. */
function instant(changes: Readonly<Record<string, string>>, file: TestFile = {}): string {
  const type = "<PmtTpInf><SvcLvl><Cd>SEPA</Cd></SvcLvl><LclInstrm><Cd>INST</Cd></LclInstrm></PmtTpInf>";
  const plain = writeFile(file)
    .replaceAll("</PmtId>", `</PmtId>${type}`)
    .replaceAll("<ChrgBr>SHAR", "<AccptncDtTm>2026-11-23T09:00:00Z</AccptncDtTm><ChrgBr>SLEV");
  return Object.entries(changes).reduce((text, [from, to]) => text.replace(from, to), plain);
}

function refusals(xml: string): readonly string[] {
  const parsed = parseCreditTransfer(Buffer.from(xml));
  if (parsed.kind !== "parsed") throw new Error(JSON.stringify(parsed));
  const checked = validateTransfer(parsed.transfer, "QSWADEFFXXX", readDirectory(testDirectory()));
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
  ["to lines alone", address(line), ["CH21 Cdtr/PstlAdr/TwnNm"]],
  ["to a town of no country", address(town), ["CH21 Cdtr/PstlAdr/Ctry"]],
] as const)("an instant payment %s", (_, changes, expected) => {
  expect(refusals(instant(changes))).toEqual(expected);
});

const now = Date.UTC(2026, 10, 23, 9, 0, 5);

test.each([
  ["from its acceptance", "09:00:00.250Z", "09:00:04Z", "09:00:10.250Z"],
  ["in whatever zone", "10:00:00+01:00", "09:00:04Z", "09:00:10.000Z"],
  ["from its creation, where the acceptance is to come", "09:10:00Z", "09:00:04Z", "09:00:14.000Z"],
  ["from now, where both are", "09:10:00Z", "09:10:00Z", "09:00:15.000Z"],
  ["and has passed", "08:59:55Z", "09:00:04Z", undefined],
])("an instant payment's deadline counts %s", (_, accepted, created, expected) => {
  const times = { "<CreDtTm>2026-11-23T09:00:00Z": `<CreDtTm>2026-11-23T${created}` };
  const file = instant({ ...times, "<AccptncDtTm>2026-11-23T09:00:00Z": `<AccptncDtTm>2026-11-23T${accepted}` });
  // The rules apply with and without a named service level.
  for (const xml of [file, file.replace("<SvcLvl><Cd>SEPA</Cd></SvcLvl>", "")]) {
    const parsed = parseCreditTransfer(Buffer.from(xml.replaceAll(/(?<=<IntrBkSttlmDt>)[^<]+/g, "2026-11-23")));
    if (parsed.kind !== "parsed") throw new Error(JSON.stringify(parsed));
    const checked = validateTransfer(parsed.transfer, "QSWADEFFXXX", readDirectory(testDirectory()), () => true, now);
    if (checked.kind === "refused") throw new Error(JSON.stringify(checked));
    const [payment] = checked.payments;
    expect(payment?.expiry).toBe(expected && Date.parse(`2026-11-23T${expected}`));
    expect(checked.refused.map(({ finding }) => finding.code)).toEqual(expected === undefined ? ["TM01"] : []);
  }
});

test("instant payments are limited to one per file", () => {
  const refused = "AM18 PmtTpInf/LclInstrm";
  expect(refusals(instant({}, { payments: [{}, {}] }))).toEqual([refused, refused]);
});

test("without a market's codes, no profile's rules apply", () => {
  expect(refusals(writeFile({ payments: [{ currency: "USD" }, {}] }))).toEqual([]);
});

test("every profile is in the docs, with its source", () => {
  const page = readFileSync(join(import.meta.dirname, "../../docs/integration/gateway.md"), "utf8");
  for (const { name, source } of PROFILES) expect(page).toContain(`| ${name} | ${source} |`);
});
