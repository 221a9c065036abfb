import * as fc from "fast-check";
import { SaxesParser } from "saxes";
import { expect, test } from "vitest";
import { currencyOf } from "../../../protocol/ledger/state/accounts/currencies.ts";
import type { PrivateFields } from "../private-fields.ts";
import { amountXml } from "../writers/delivery.ts";
import { writeStatementEntry, writeStatementFrame } from "./writer.ts";

test("nothing in a sender's payload adds an element to the receiver's statement, or breaks it", async () => {
  const pieces = fc.constantFrom(
    "<Own/>",
    "</Ntry>",
    "&",
    "&lt;Own/&gt;",
    "\u0000",
    "𝄞".repeat(99),
    "\ud834",
    "]]>",
    "a",
  );
  await fc.assert(
    fc.property(fc.string({ unit: pieces }), (text) => {
      const parties = `<Dbtr><Nm>${text}</Nm></Dbtr><DbtrAcct><IBAN>${text}</IBAN></DbtrAcct><RmtInf><Ustrd>${text}</Ustrd></RmtInf><RtrRsnInf><Rsn><Prtry>${text}</Prtry></Rsn><AddtlInf>${text}</AddtlInf></RtrRsnInf>`;
      const fields = { messageId: text, endToEndId: text, statedUetr: text, parties } as PrivateFields;
      const entry = { reference: "1", amount: 1n, date: 2027_01_08, time: 0, uetr: text, agents: undefined, fields };
      const xml = writeStatementEntry({ ...entry, code: ["ICDT", "RRTN"] }, currencyOf("EUR")!);
      const parser = new SaxesParser();
      parser.on("opentag", ({ name }) => expect(name).not.toBe("Own"));
      parser.on("text", (value) => expect([...value].length).toBeLessThanOrEqual(140));
      parser.write(xml).close();
    }),
  );
});

const entry = { reference: "1", amount: 1n, date: 2027_01_08, time: 0, uetr: undefined, agents: undefined };
const account = { iban: undefined, id: "1", owner: "QSWADEFFXXX" };

test("a return's entry has its reason", () => {
  const parties = "<RtrRsnInf><Orgtr><Nm>Example Bank</Nm></Orgtr><Rsn><Cd>AC04</Cd></Rsn></RtrRsnInf>";
  const returned = { ...entry, code: ["ICDT", "RRTN"], fields: { parties } as PrivateFields } as const;
  expect(writeStatementEntry(returned, currencyOf("EUR")!)).toContain(
    "<RtrInf><Orgtr><Nm>Example Bank</Nm></Orgtr><Rsn><Cd>AC04</Cd></Rsn></RtrInf></TxDtls>",
  );
});

const entryOf = (parties: string, terms = "") =>
  writeStatementEntry(
    {
      ...entry,
      time: Date.UTC(2027, 0, 7, 18, 30),
      code: ["RCDT", "DMCT"],
      fields: { terms, parties } as PrivateFields,
    },
    currencyOf("EUR")!,
  );
const bank = (bic: string, name = "BICFI") => `<FinInstnId><${name}>${bic}</${name}></FinInstnId>`;
const number = "<Id><Othr><Id>4455667788</Id></Othr></Id>";

test("an entry has the time of its settlement beside its business date", () => {
  expect(entryOf("")).toMatch(/<BookgDt><Dt>2027-01-08<.*<TxDtTm>2027-01-07T18:30:00.000Z</);
});

test.each([
  [
    "an indirect participant, and an account that is no IBAN",
    `<DbtrAcct>${number}</DbtrAcct><DbtrAgt>${bank("KLNBDE33XXX")}</DbtrAgt>`,
    `<RltdPties><DbtrAcct>${number}</DbtrAcct></RltdPties><RltdAgts><DbtrAgt>${bank("KLNBDE33XXX")}</DbtrAgt>`,
  ],
  ["an agent of an early version", `<CdtrAgt>${bank("KLNBDE33XXX", "BIC")}</CdtrAgt>`, bank("KLNBDE33XXX")],
  [
    "an ultimate creditor with an address",
    "<UltmtCdtr><Nm>A &amp; B</Nm><PstlAdr><TwnNm>Lund</TwnNm></PstlAdr></UltmtCdtr>",
    "<UltmtCdtr><Pty><Nm>A &amp; B</Nm><PstlAdr><TwnNm>Lund</TwnNm></PstlAdr></Pty></UltmtCdtr>",
  ],
  [
    "a street that is longer than statements admit",
    `<Cdtr><PstlAdr><CareOf>X</CareOf><StrtNm>${"s".repeat(99)}</StrtNm></PstlAdr></Cdtr>`,
    `<PstlAdr><StrtNm>${"s".repeat(70)}</StrtNm></PstlAdr>`,
  ],
  [
    "the first four characters of a text that may have no more",
    `<RmtInf><Strd><RfrdDocAmt><AdjstmntAmtAndRsn><Amt Ccy="EUR">1</Amt><Rsn>𝄞bcde</Rsn></AdjstmntAmtAndRsn></RfrdDocAmt></Strd></RmtInf>`,
    "<Rsn>𝄞bcd</Rsn>",
  ],
  [
    "every line of remittance",
    '<RmtInf><Ustrd>1</Ustrd><Ustrd>2</Ustrd><Strd><RfrdDocAmt><RmtdAmt Ccy="EUR">3.00</RmtdAmt></RfrdDocAmt></Strd></RmtInf>',
    '<RmtInf><Ustrd>1</Ustrd><Ustrd>2</Ustrd><Strd><RfrdDocAmt><RmtdAmt Ccy="EUR">3.00</RmtdAmt></RfrdDocAmt></Strd></RmtInf>',
  ],
  [
    "the banks of a cover, and its customers",
    `<Dbtr>${bank("QSWADEFFXXX")}</Dbtr><UndrlygCstmrCdtTrf><Dbtr><Nm>Erika</Nm></Dbtr></UndrlygCstmrCdtTrf>`,
    `<Dbtr><Agt>${bank("QSWADEFFXXX")}</Agt></Dbtr><UltmtDbtr><Pty><Nm>Erika</Nm></Pty></UltmtDbtr>`,
  ],
  [
    "the original's debtor as a return's creditor",
    `<OrgnlTxRef><Dbtr><Pty><Nm>Erika</Nm></Pty></Dbtr><DbtrAcct>${number}</DbtrAcct></OrgnlTxRef>`,
    `<RltdPties><Cdtr><Pty><Nm>Erika</Nm></Pty></Cdtr><CdtrAcct>${number}</CdtrAcct></RltdPties>`,
  ],
  [
    "no party of supplementary data",
    "<SplmtryData><Envlp></Envlp></SplmtryData><Dbtr><Nm>Forged</Nm></Dbtr>",
    "</AmtDtls><RltdDts>",
  ],
])("an entry has %s", (_, parties, expected) => {
  expect(entryOf(parties)).toContain(expected);
});

test("an entry has the instructed amount, the rate and the charges", () => {
  const charge = `<Amt Ccy="EUR">5.00</Amt><Agt>${bank("KLNBDE33XXX")}</Agt>`;
  const terms = `<InstdAmt Ccy="SEK">1100.00</InstdAmt><XchgRate>0.09</XchgRate><ChrgBr>CRED</ChrgBr><ChrgsInf>${charge}</ChrgsInf>`;
  expect(entryOf("", terms)).toContain(
    '<InstdAmt><Amt Ccy="SEK">1100.00</Amt><CcyXchg><SrcCcy>SEK</SrcCcy><TrgtCcy>EUR</TrgtCcy><XchgRate>0.09</XchgRate></CcyXchg></InstdAmt>',
  );
  expect(entryOf("", terms)).toContain(`<Chrgs><Rcrd>${charge.replace("<Agt>", "<Br>CRED</Br><Agt>")}</Rcrd></Chrgs>`);
});

// mx-message 3.1.4 refuses it otherwise.
test.each([
  ["camt.052", "RptPgntn"],
  ["camt.053", "StmtPgntn"],
] as const)("a %s says that it is the only page", (name, pagination) => {
  const day = { date: entry.date, number: 1, from: 0, to: 0, opening: 0n, closing: 0n };
  const [head] = writeStatementFrame({ name, id: "1", time: 0, account, currency: currencyOf("EUR")!, day });
  expect(head).toContain(`</Id><${pagination}><PgNb>1</PgNb><LastPgInd>true</LastPgInd></${pagination}>`);
});

// miso20022 reads `1500.0` as 150 dollars.
test.each([
  ["USD", 150_000n, "1500.00"],
  ["JPY", 1_500n, "1500"],
  ["KWD", 1_500_000n, "1500.000"],
])("every writer gives an amount in %s all decimals of its currency", (code, amount, expected) => {
  const currency = currencyOf(code)!;
  const day = { date: entry.date, number: 1, from: 0, to: 0, opening: amount, closing: -amount };
  const xml =
    amountXml("IntrBkSttlmAmt", { amount, currency }) +
    writeStatementEntry({ ...entry, amount, code: ["RCDT", "DMCT"] }, currency) +
    writeStatementFrame({ name: "camt.053", id: "1", time: 0, account, currency, day })[0];
  expect(Array.from(xml.matchAll(/ Ccy="\w+">([^<]*)/g), ([, text]) => text)).toEqual(new Array(6).fill(expected));
});
