/** Each message type, from its document to its record and its delivery. */
import { create } from "@bufbuild/protobuf";
import * as fc from "fast-check";
import { SaxesParser } from "saxes";
import { expect, test } from "vitest";
import { AccountSchema } from "../../protocol/proto/validator/v1/validator_pb.js";
import type { ProfileName } from "../../protocol/schemes/releases.ts";
import { readDirectory } from "../chain/participant-directory.ts";
import { toSettledPayment } from "../delivery/feed-entry-builder.ts";
import { testDirectory } from "../testing/directory-fixture.ts";
import { writeHeader } from "../testing/pacs008-fixtures.ts";
import { SAMPLE_UETR, sample } from "../testing/sample-documents.ts";
import { validateTransfer } from "./file-validation.ts";
import { writeDelivery } from "./output.ts";
import { type PrivateFields, writePrivateFields } from "./private-fields.ts";
import { parseCreditTransfer } from "./reader/parser.ts";
import { uuidToBytes } from "./uetr.ts";

const [frankfurt, newYork, stockholm] = ["QSWADEFFXXX", "QSWBUS33XXX", "QSWDSESSXXX"];
const iban = "DE89370400440532013000";
const response = testDirectory();
response.accounts.unshift(create(AccountSchema, { index: 12, institution: 0, currency: "EUR", name: "reserve", iban }));
const directory = readDirectory(response);
const today = new Date().toISOString().slice(0, 10);
const noon = Date.parse(`${today}T12:00:00Z`);
const inDays = (days: number) => ({ "2026-11-23": new Date(noon + days * 86_400_000).toISOString().slice(0, 10) });
type Changes = Record<string, string>;

const parse = (xml: string) => parseCreditTransfer(Buffer.from(xml));

/** Returns a sample's first payment with its document, or its first fault as code and element. */
function read(name: string, changes: Changes = {}, profile?: ProfileName) {
  const parsed = parse(sample(name, changes));
  if (parsed.kind === "declined") return parsed.description.split(":")[0]!;
  if (parsed.kind === "refused") return `${parsed.finding.code} ${parsed.finding.element}`;
  if (parsed.kind !== "parsed") return parsed.kind;
  const sender = ["pacs.004", "camt.029"].includes(name) ? stockholm : frankfurt;
  const checked = validateTransfer(parsed.transfer, sender, directory, () => true, noon, {
    secondReference: "TxId",
    profile,
  });
  if (checked.kind === "checked" && checked.payments[0]) return { ...checked.payments[0], transfer: parsed.transfer };
  const { code, element } = checked.kind === "refused" ? checked.findings[0]! : checked.refused[0]!.finding;
  return `${code} ${element}`;
}

function valid(...args: Parameters<typeof read>) {
  const payment = read(...args);
  if (typeof payment === "string") throw new Error(payment);
  return payment;
}

const terms = (xml: string) => ({ "</IntrBkSttlmDt>": `</IntrBkSttlmDt>${xml}` });
const between = (from: string, to: string) =>
  terms(`<SttlmTmReq><FrTm>${from}</FrTm><RjctTm>${to}</RjctTm></SttlmTmReq>`);
const instant = { "</PmtId>": "</PmtId><PmtTpInf><LclInstrm><Cd>INST</Cd></LclInstrm></PmtTpInf>", "08:30": "12:00" };
const groupExpiry = (time: string) => ({ "001.08": "001.13", "<NbOfTxs>": `<XpryDtTm>${time}</XpryDtTm><NbOfTxs>` });

test.each<[string, Changes, object]>([
  [
    "first-payment",
    {},
    { type: "customer-transfer", debtorAccount: 0, instant: false, priority: undefined, rejectAt: undefined },
  ],
  ["first-payment", instant, { instant: true, expiry: noon + 10_000 }],
  ["first-payment", terms("<SttlmPrty>HIGH</SttlmPrty>"), { priority: "HIGH" }],
  ["first-payment", terms("<SttlmPrty>NORM</SttlmPrty>"), { priority: "NORM" }],
  [
    "first-payment",
    between("14:00:00.2+01:00", "14:00:00.9Z"),
    { notBefore: noon / 1e3 + 3_601, rejectAt: noon / 1e3 + 7_200 },
  ],
  ["first-payment", groupExpiry(`${today}T13:00:00Z`), { rejectAt: noon / 1e3 + 3_600 }],
  [
    "first-payment",
    groupExpiry("9999-01-01T00:00:00Z"),
    { rejectAt: expect.toSatisfy((time) => time < noon / 1e3 + 6e5) },
  ],
  ["first-payment", inDays(10), { notBefore: undefined }],
  [
    "pacs.009",
    terms("<SttlmPrty>URGT</SttlmPrty>"),
    { type: "institution-transfer", creditorAccount: 3, priority: "URGT" },
  ],
  ["pacs.009", { [newYork]: "CLRGDEFFXXX", FARBMXMMXXX: stockholm }, { creditorAccount: 7 }],
  ["pacs.004", {}, { type: "return", debtorAccount: 6, creditorAccount: 0, amount: 25_000_000n }],
  ["camt.056", {}, { type: "notice", debtorAccount: 0, creditorAccount: 6, amount: 0n }],
  ["camt.029", {}, { type: "notice", debtorAccount: 6, creditorAccount: 0, amount: 0n }],
  ["camt.050", {}, { type: "liquidity-transfer", debtorAccount: 0, creditorAccount: 12 }],
  ["camt.050", { "<Othr><Id>reserve</Id></Othr>": `<IBAN>${iban}</IBAN>` }, { creditorAccount: 12 }],
])("%s becomes its record (%#)", (name, changes, record) => {
  expect(valid(name, changes)).toMatchObject(record);
});

const wholeGroup =
  "<OrgnlGrpInfAndCxl><OrgnlMsgId>1</OrgnlMsgId><OrgnlMsgNmId>pacs.008</OrgnlMsgNmId><GrpCxl>true</GrpCxl></OrgnlGrpInfAndCxl>";

test.each<[string, string, Changes]>([
  ["first-payment", "DT04 CdtTrfTxInf[1]/IntrBkSttlmDt", { ...instant, ...inDays(2) }],
  ["first-payment", "DT04 CdtTrfTxInf[1]/SttlmTmReq/FrTm", { ...instant, ...between("13:00:00", "14:00:00") }],
  ["first-payment", "DT01 CdtTrfTxInf[1]/SttlmTmReq/RjctTm", between("14:00:00", "13:00:00")],
  ["first-payment", "DT01 GrpHdr/XpryDtTm", { ...inDays(9), ...groupExpiry(`${today}T13:00:00Z`) }],
  ["pacs.009", "RC01 CdtTrfTxInf[1]/Cdtr/FinInstnId/BICFI", { FARBMXMMXXX: "FARB" }],
  ["pacs.009", "CH17 CdtTrfTxInf[1]/ChrgBr", terms("<ChrgBr>SHAR</ChrgBr>")],
  [
    "pacs.009",
    "CNOR CdtTrfTxInf[1]/CdtrAgt/FinInstnId",
    {
      [newYork]: "CLRGDEFFXXX",
      FARBMXMMXXX: stockholm,
      "<Cdtr><FinInstnId>": "<CdtrAgt><FinInstnId><Nm>Example Bank</Nm></FinInstnId></CdtrAgt><Cdtr><FinInstnId>",
    },
  ],
  ["pacs.009", "FF01 Document", { "001.08": "001.02" }],
  ["pacs.004", "AM01 TxInf[1]/RtrdIntrBkSttlmAmt", { "250000.00": "0" }],
  ["pacs.004", "AM03 TxInf[1]/RtrdIntrBkSttlmAmt/@Ccy", { EUR: "SEK" }],
  ["pacs.004", "CNOR TxInf[1]/InstdAgt", { [frankfurt]: "FARBMXMMXXX" }],
  [
    "pacs.004",
    "AM09 GrpHdr/TtlRtrdIntrBkSttlmAmt",
    { "<SttlmInf>": '<TtlRtrdIntrBkSttlmAmt Ccy="EUR">1</TtlRtrdIntrBkSttlmAmt><SttlmInf>' },
  ],
  [
    "pacs.004",
    "CH21 TxInf[1]/OrgnlUETR",
    { "FIRST-PAYMENT": "NOTPROVIDED", [`<OrgnlUETR>${SAMPLE_UETR}</OrgnlUETR>`]: "" },
  ],
  ["pacs.004", "CH21 TxInf", { "<TxInf>": "<!--", "</TxInf>": "-->" }],
  ["pacs.004", "AM18 TxInf", { "</TxInf>": `</TxInf>${"<TxInf/>".repeat(1_000)}` }],
  [
    "pacs.004",
    "CH16 OrgnlGrpInf",
    {
      "</GrpHdr>": `</GrpHdr><OrgnlGrpInf><OrgnlMsgId>1</OrgnlMsgId><OrgnlMsgNmId>1</OrgnlMsgNmId>${"<RtrRsnInf/>".repeat(800)}</OrgnlGrpInf>`,
    },
  ],
  ["camt.056", "AGNT Assgnmt/Assgnr", { [frankfurt]: newYork }],
  ["camt.056", "AM18 TxInf", { "</TxInf>": `</TxInf>${"<TxInf/>".repeat(100)}` }],
  ["camt.056", "AG03 Undrlyg", { "<Undrlyg>": `<Undrlyg>${wholeGroup}</Undrlyg><Undrlyg>` }],
  ["camt.056", "DT05 Assgnmt/CreDtTm", inDays(-2)],
  ["camt.029", "CH21 Sts", { "<Sts><Conf>RJCR</Conf></Sts>": "" }],
  ["camt.050", "AC03 LqdtyCdtTrf[1]/CdtrAcct", { reserve: "other" }],
  ["camt.050", "AGNT LqdtyCdtTrf[1]/Dbtr", { [frankfurt]: newYork }],
  [
    "camt.050",
    "AG03 LqdtyCdtTrf[1]/CdtrAcct",
    { "</Dbtr>": `</Dbtr><DbtrAcct><Id><IBAN>${iban}</IBAN></Id></DbtrAcct>` },
  ],
  ["camt.050", "DT04 LqdtyCdtTrf[1]/SttlmDt", inDays(2)],
  ["pacs.002", "CH16 TxInfAndSts[1]/TxSts", { RJCT: "RCVD" }],
  ["pacs.002", "CH21 TxInfAndSts[1]/TxSts", { "<TxSts>RJCT</TxSts>": "" }],
  [
    "pacs.002",
    "CH16 TxInfAndSts[1]/TxSts",
    {
      "</GrpHdr>":
        "</GrpHdr><OrgnlGrpInfAndSts><OrgnlMsgId>1</OrgnlMsgId><OrgnlMsgNmId>1</OrgnlMsgNmId><GrpSts>ACCP</GrpSts></OrgnlGrpInfAndSts>",
    },
  ],
  ["pacs.028", "CH16 TxInf[1]/OrgnlUETR", { [SAMPLE_UETR]: "1" }],
])("a bad %s gets %s", (name, expected, changes) => {
  expect(read(name, changes)).toBe(expected);
});

test("a pacs.002 decides by its transaction's status or its group's, and a copy decides nothing", () => {
  const original = { messageId: "REQUEST" };
  const ofGroup = {
    "<TxInfAndSts><OrgnlGrpInf>": "<OrgnlGrpInfAndSts>",
    "</OrgnlGrpInf>": "",
    TxSts: "GrpSts",
    TxInfAndSts: "OrgnlGrpInfAndSts",
  };
  for (const place of [{}, ofGroup])
    for (const [changes, verdict, reasonCode] of [
      [{}, "reject", "AC04"],
      [{ AC04: "x" }, "reject", "MS03"],
      [{ RJCT: "ACCP" }, "accept", undefined],
    ] as const)
      expect(parse(sample("pacs.002", { ...place, ...changes }))).toMatchObject({
        decisions: [{ verdict, reasonCode, original }],
      });
  const header = writeHeader("pacs.002.001.10", "<CpyDplct>COPY</CpyDplct>");
  expect(parse(`<E>${header}${sample("pacs.002")}</E>`)).toMatchObject({ kind: "declined", reason: "COPY" });
});

test("a header in a message's namespace is refused, and so adds no transaction", () => {
  const disguised = sample("first-payment", { Document: "AppHdr" });
  expect(parse(`<E>${disguised}${sample("pacs.009")}</E>`)).toMatchObject({
    kind: "refused",
    finding: { code: "FF01", element: "AppHdr" },
  });
});

test("types share no id, and each keeps its id under a new message id", () => {
  const idsUnder = (id: string) =>
    [
      valid("first-payment", { "<MsgId>": `<MsgId>${id}`, "<UETR>": "<TxId>1</TxId><UETR>" }),
      valid("pacs.009", {
        "FIRST-COVER": id,
        "<UETR>c3a1e6f0-52d7-4b19-8e44-0f9b7a2d6c15": `<TxId>1</TxId><UETR>${SAMPLE_UETR}`,
      }),
      valid("pacs.004", { "FIRST-RETURN": id, "RETURN-1": "1" }),
      valid("camt.056", { "FIRST-RECALL": id, "RECALL-1": "1" }),
      valid("camt.029", { "FIRST-ANSWER": id, "ANSWER-1": "1" }),
      valid("camt.029", { "FIRST-ANSWER": id, "ANSWER-1": "1", RJCR: "PDCR" }),
      valid("camt.050", { "FIRST-LIQUIDITY": id, "LIQUIDITY-1</TxId>": `1</TxId><UETR>${SAMPLE_UETR}</UETR>` }),
    ].flatMap(({ uetr, reference }) => (reference ? [uetr, reference] : uetr));
  expect([...new Set(idsUnder("A"))]).toEqual(idsUnder("B"));
  const unnamed = (id: string) => valid("pacs.004", { "FIRST-RETURN": id, "<RtrId>RETURN-1</RtrId>": "" }).uetr;
  expect(unnamed("A")).toBe(unnamed("B"));
});

/** Returns a function that delivers a sample's record with other private fields, as a hostile sender could. */
function forger(name: string) {
  const {
    transfer,
    transaction,
    debtorAccount: debtor,
    creditorAccount: creditor,
    type,
    currency,
    valueDate,
    uetr,
  } = valid(name);
  const fields = JSON.parse(writePrivateFields(transfer, transaction, false));
  const none = new Uint8Array();
  const record = { type, debtor, creditor, currency, valueDate, amount: 1, uetr: uuidToBytes(uetr), commitment: none };
  return (forged: Partial<PrivateFields> = {}) =>
    toSettledPayment(
      record,
      { salt: none, content: Buffer.from(JSON.stringify({ ...fields, ...forged })) },
      0,
      0,
      directory,
    );
}

const supplement = (xml: string) => `<SplmtryData><Envlp>${xml}</Envlp></SplmtryData>`;

test.each<Partial<PrivateFields>>([
  { parties: "</CdtTrfTxInf><CdtTrfTxInf>" },
  { parties: "<Dbtr><CdtTrfTxInf></CdtTrfTxInf></Dbtr>" },
  { paymentType: '<IntrBkSttlmAmt Ccy="EUR">9999</IntrBkSttlmAmt>' },
  { paymentType: "<!--", terms: "-->" },
  { paymentType: "<PmtTpInf>", terms: "</PmtTpInf>" },
  { terms: "<InstgAgt></InstgAgt>" },
  { groupDetails: "<CdtTrfTxInf></CdtTrfTxInf>" },
  { parties: `${supplement("<a/>")}</CdtTrfTxInf><CdtTrfTxInf>` },
  { parties: supplement("<unbound:a/>") },
  { endToEndId: "\0" },
  { version: "pacs.008.001.99" },
  { version: "pacs.004.001.10", parties: "" },
])("a payment with forged fields is delivered without them: %j", (forged) => {
  const deliver = forger("first-payment");
  expect(deliver({ parties: supplement('<a b="/>"><CdtTrfTxInf/></a>') }).fields).toBeDefined();
  expect(deliver(forged)).toMatchObject({ version: "pacs.008.001.08", amount: 1n, fields: undefined });
});

test("whatever the fields, a delivery is well-formed and has one transaction", async () => {
  const deliver = forger("first-payment");
  const tokens =
    '<Dbtr>|</Dbtr>|<Dbtr|</Dbtr|<Dbtr></Dbtr>|</CdtTrfTxInf>|<CdtTrfTxInf>|<|>|/>|&|&amp|]|]]|<!--|<a b="|x'.split(
      "|",
    );
  const fragment = fc
    .array(fc.constantFrom(...tokens, supplement("<a/>")), { maxLength: 3 })
    .map((all) => all.join(""));
  const property = fc.property(fragment, fragment, (terms, parties) => {
    const xml = [...writeDelivery({ messageId: "D", time: 0, payments: [deliver({ terms, parties })] }).xml].join("");
    new SaxesParser({ xmlns: true }).write(xml).close();
    expect(xml.split("<CdtTrfTxInf>")).toHaveLength(2);
  });
  await fc.assert(property, {
    numRuns: 2_000,
    examples: [
      ["]]", ">"],
      ["", `${supplement("<a/>")}]]>`],
    ],
  });
});

test("a notice is never delivered as a payment, even in one message with a payment", () => {
  const payment = forger("first-payment")();
  const { kind, xml } = writeDelivery({
    messageId: "D",
    time: 0,
    payments: [payment, forger("camt.056")(payment.fields)],
  });
  expect([kind, ...([...xml].join("").match(/<(CdtTrfTxInf|TxInf)>/g) ?? [])]).toEqual([
    "batch",
    "<CdtTrfTxInf>",
    "<TxInf>",
  ]);
});

test("a payment is delivered with what only its group says about its type", () => {
  const [normal, high] = ["NORM", "HIGH"].map((code) => `<InstrPrty>${code}</InstrPrty>`);
  const levels = "<SvcLvl><Cd>G001</Cd></SvcLvl><SvcLvl><Cd>URGP</Cd></SvcLvl>";
  const purpose = "<CtgyPurp><Cd>SALA</Cd></CtgyPurp>";
  const { transfer, transaction } = valid("first-payment", {
    "</SttlmInf>": `</SttlmInf><PmtTpInf>${normal}${levels}</PmtTpInf>`,
    "</PmtId>": `</PmtId><PmtTpInf>${high}${purpose}</PmtTpInf>`,
  });
  const { paymentType } = JSON.parse(writePrivateFields(transfer, transaction, false));
  expect(paymentType).toBe(`<PmtTpInf>${high}${levels}${purpose}</PmtTpInf>`);
});
