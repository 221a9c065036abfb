/** Reading pacs.008 in every version and spelling, and refusing everything else. */
import { expect, test } from "vitest";
import { uetrAt, writeFile, writeHeader } from "../../testing/pacs008-fixtures.ts";
import { XSI } from "../foreign-elements.ts";
import { readReceivedFields } from "../received-fields.ts";
import type { ParseLimits, ParseResult } from "./message-from-xml-events.ts";
import { createCreditTransferParser, parseCreditTransfer } from "./parser.ts";

function parse(document: string | Uint8Array, limits?: ParseLimits): ParseResult {
  return parseCreditTransfer(typeof document === "string" ? Buffer.from(document) : document, limits);
}

function parsed(document: string | Uint8Array) {
  const result = parse(document);
  if (result.kind !== "parsed") throw new Error(JSON.stringify(result));
  return result.transfer;
}

function refusal(document: string | Uint8Array, limits?: ParseLimits): { code: string; message: string } {
  const result = parse(document, limits);
  return result.kind === "refused" ? result.finding : { code: "none", message: "it was parsed" };
}

/** Returns the same document with a namespace prefix. */
function prefixed(xml: string): string {
  return xml.replace(/<(\/?)(?=[A-Za-z])/g, "<$1p:").replace("xmlns=", "xmlns:p=");
}

test.each([2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13])("pacs.008.001 version %i is read", (version) => {
  const transfer = parsed(writeFile({ version }));
  expect(transfer.version).toBe(`pacs.008.001.${String(version).padStart(2, "0")}`);
  expect(transfer.findings).toEqual([]);
  expect(transfer.group).toMatchObject({
    messageId: "FILE-1",
    numberOfTransactions: "1",
    settlementMethod: "CLRG",
    instructingAgent: "QSWADEFFXXX",
  });
  expect(transfer.transactions[0]).toMatchObject({
    uetr: version >= 8 ? uetrAt(1) : undefined,
    amount: "100.00",
    currency: "EUR",
    debtorAgent: "QSWADEFFXXX",
    creditorAgent: "QSWDSESSXXX",
    debtorName: "Erika Mustermann",
    creditorName: "Astrid & Co",
    debtorIban: "DE89370400440532013000",
    findings: [],
  });
});

test.each([1, 14])("version %i is refused", (version) => {
  expect(refusal(writeFile({ version }))).toMatchObject({ code: "FF01" });
});

test("prefix, byte order mark, UTF-16, header and envelope change nothing", () => {
  const plain = writeFile();
  const expected = parsed(plain);
  const sixteen = (text: string): string => text.replace("UTF-8", "UTF-16");
  const big = (text: string): Buffer => Buffer.from(text, "utf16le").swap16();
  const body = plain.replace(/^<\?xml.*\?>\n/, "");
  const header = prefixed(writeHeader());
  const variants: Record<string, string | Uint8Array> = {
    prefix: prefixed(plain),
    mark: `\ufeff${plain}`,
    "little-endian": Buffer.from(`\ufeff${sixteen(plain)}`, "utf16le"),
    "big-endian": big(`\ufeff${sixteen(plain)}`),
    "little-endian, no mark": Buffer.from(sixteen(plain), "utf16le"),
    "big-endian, no mark": big(sixteen(plain)),
    header: `<Envelope xmlns="urn:bank:envelope">${header}<Body>${body}</Body></Envelope>`,
    cdata: plain.replace("Erika Mustermann", "<![CDATA[Erika]]> <!-- c -->Mustermann"),
  };
  for (const [name, document] of Object.entries(variants))
    expect({ name, ...parsed(document), header: expected.header }).toEqual({ name, ...expected });
});

test("chunks of any size give the same result", () => {
  const document = Buffer.from(writeFile({ payments: [{ debtorName: "Jürgen Çelik 日本" }, {}] }));
  for (const size of [1, 2, 3, 7, 64]) {
    const parser = createCreditTransferParser();
    for (let at = 0; at < document.length; at += size) parser.push(document.subarray(at, at + size));
    expect(parser.end()).toEqual(parse(document));
  }
});

test("what is not interpreted is kept as XML without prefixes", () => {
  const after =
    "<Purp><Cd>SALA</Cd></Purp><RmtInf><Strd><CdtrRefInf><Ref>A&amp;B &lt;1&gt;</Ref></CdtrRefInf></Strd></RmtInf>";
  const charges =
    '<ChrgsInf><Amt Ccy="EUR">1.00</Amt><Agt><FinInstnId><BICFI>QSWADEFFXXX</BICFI></FinInstnId></Agt></ChrgsInf>';
  const [payment] = parsed(writeFile({ payments: [{ before: charges, after }] })).transactions;
  expect(payment!.findings).toEqual([]);
  expect(payment!.terms).toBe(`<ChrgBr>SHAR</ChrgBr>${charges}`);
  expect(payment!.parties).toContain("<Ref>A&amp;B &lt;1&gt;</Ref>");
  const [again] = parsed(prefixed(writeFile())).transactions;
  expect(again!.parties).toContain("<Dbtr><Nm>Erika Mustermann</Nm></Dbtr>");
});

test("supplementary data is kept as it came, with the declarations from around it that it needs", () => {
  const own =
    '<o:Own a="v&quot;" o:b="1">\n <o:V xmlns:y="urn:y" xsi:type="t:Money"> 1 &amp; 2 </o:V><Plain/><y:Z xmlns:y="urn:z"/></o:Own>';
  const supplement = `<SplmtryData><Envlp>${own}</Envlp></SplmtryData>`;
  const outer =
    'xmlns:o="urn:o" xmlns:t="urn:t" xmlns:unused="urn:u" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"';
  const file = writeFile({ payments: [{ after: supplement }] }).replace("<Document ", `<Document ${outer} `);
  const [payment] = parsed(file).transactions;
  expect(payment!.findings).toEqual([]);
  const declared =
    '<o:Own xmlns:o="urn:o" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xmlns:t="urn:t" a="v&quot;"';
  expect(payment!.parties).toContain(own.replace('<o:Own a="v&quot;"', declared));
});

const attributes = (count: number) => Array.from({ length: count }, (_, at) => `a${at}=""`).join(" ");

test.each([
  ["a name of 255 letters of Latin-1", `<${"ö".repeat(255)} xmlns="urn:x"/>`, true],
  ["128 attributes", `<a xmlns="urn:x" ${attributes(127)}/>`, true],
  ["a longer name", `<${"a".repeat(256)} xmlns="urn:x"/>`, false],
  ["a name that only XML 1.0's fifth edition has", '<a xmlns="urn:x"><\u{10400}/></a>', false],
  ["such an attribute", '<a xmlns="urn:x" \u{10400}=""/>', false],
  ["a namespace that is no URI", '<a xmlns="urn:x}y"/>', false],
  ["more attributes", `<a xmlns="urn:x" ${attributes(128)}/>`, false],
])("supplementary data with %s is accepted and delivered, or neither", (_, own, isPortable) => {
  const supplement = `<SplmtryData><Envlp>${own}</Envlp></SplmtryData>`;
  const [payment] = parsed(writeFile({ payments: [{ after: supplement }] })).transactions;
  expect(payment!.findings).toMatchObject(isPortable ? [] : [{ code: "CH16" }]);
  // A sender that signs its own messages passes no gateway.
  const fields = { version: "pacs.008.001.08", messageId: "M", paymentType: "", terms: "", parties: supplement };
  expect(readReceivedFields(Buffer.from(JSON.stringify(fields))) !== undefined).toBe(isPortable);
});

test.each([
  ["a namespace that is no URI", "<o:a/>", 'xmlns:o="urn:x}y"'],
  ["the 129th attribute", `<o:a ${attributes(128)}/>`, 'xmlns:o="urn:o"'],
  ["a prefix that is not declared", '<a xsi:type="t:Money"/>', `xmlns:xsi="${XSI}"`],
])("supplementary data is rejected if it needs %s from around it", (_, own, outer) => {
  const after = `<SplmtryData><Envlp>${own}</Envlp></SplmtryData>`;
  const file = writeFile({ payments: [{ after }] }).replace("<Document ", `<Document ${outer} `);
  expect(parsed(file).transactions[0]!.findings).toMatchObject([{ code: "CH16" }]);
});

const bomb = `<!DOCTYPE x [<!ENTITY a "aaaaaaaaaa">${Array.from({ length: 20 }, (_, at) => `<!ENTITY a${at} "&a;&a;&a;&a;&a;">`).join("")}]>`;

test.each([
  ["an empty body", ""],
  ["no XML", "hello"],
  ["cut off", writeFile().slice(0, 400)],
  ["two roots", `${writeFile()}<x/>`],
  ["an unknown entity", writeFile().replace("Erika", "&erika;")],
  ["a document type", writeFile({ head: "<!DOCTYPE Document>" })],
  ["an entity bomb", writeFile({ head: bomb }).replace("Erika", "&a19;")],
  [
    "an external entity",
    writeFile({ head: '<!DOCTYPE x [<!ENTITY f SYSTEM "file:///etc/passwd">]>' }).replace("Erika", "&f;"),
  ],
  ["an undeclared prefix", writeFile().replace("<GrpHdr>", "<q:GrpHdr>").replace("</GrpHdr>", "</q:GrpHdr>")],
  ["two documents", `<E>${writeFile({ head: "" })}${writeFile({ head: "" })}</E>`],
  ["another header", `<E>${writeHeader("pacs.008.001.10")}${writeFile({ head: "" })}</E>`],
  [
    "many namespaces",
    writeFile().replace("<GrpHdr", `<GrpHdr${Array.from({ length: 65 }, (_, at) => ` xmlns:n${at}="urn:n"`).join("")}`),
  ],
  ["a space before the namespace", writeFile().replace('xmlns="', 'xmlns=" ')],
  ["a line break after the namespace", writeFile().replace(/xmlns="[^"]*/, "$&&#10;")],
  ["a namespace in capitals", writeFile().replace("urn:iso", "URN:ISO")],
  ["a misspelt header", `<E>${writeHeader().replace("head.001", "haed.001")}${writeFile({ head: "" })}</E>`],
  ["another encoding", writeFile({ head: '<?xml version="1.0" encoding="ISO-8859-1"?>' })],
  ["XML 1.1", writeFile({ head: '<?xml version="1.1"?>' })],
  ["depth", writeFile().replace("Invoice 7", `${"<a>".repeat(100)}${"</a>".repeat(100)}`)],
  ["a control character", writeFile().replace("Erika", "Eri\u0001ka")],
] as const)("%s is refused as a file", (_, document) => {
  expect(refusal(document)).toMatchObject({ code: "FF01" });
});

test("another message type is declined by its id", () => {
  const file =
    "<Document xmlns='urn:iso:std:iso:20022:tech:xsd:pacs.007.001.10'><FIToFIPmtRvsl><GrpHdr><MsgId>R-1</MsgId></GrpHdr></FIToFIPmtRvsl></Document>";
  expect(parse(file)).toMatchObject({ kind: "declined", reason: "NOTSUPPORTED", reference: "R-1" });
});

test("bytes that are invalid in their encoding are refused, at any position", () => {
  const good = Buffer.from(writeFile());
  const at = good.indexOf("Erika");
  for (const bad of [[0xc3], [0xff], [0xed, 0xa0, 0x80], [0xf8, 0x88], [0xc0, 0xaf]]) {
    expect(refusal(Buffer.concat([good.subarray(0, at), Buffer.from(bad), good.subarray(at)]))).toMatchObject({
      code: "FF01",
    });
  }
  expect(refusal(Buffer.concat([good, Buffer.from([0xc3])]))).toMatchObject({ code: "FF01" });
  expect(refusal(Buffer.from(`\ufeff${writeFile()}`, "utf16le").subarray(0, -1))).toMatchObject({ code: "FF01" });
});

test("errors about malformed XML quote nothing from the document", () => {
  for (const document of [writeFile().replace("</Nm>", "</Nm"), writeFile().replace("Erika", "&Erika;")]) {
    expect(refusal(document).message).not.toMatch(/Erika|Mustermann/);
  }
});

test("a 50 MB file is read in bounded slices", () => {
  const payment = writeFile({ payments: [{ after: `<RmtInf><Ustrd>${"x".repeat(8_000)}</Ustrd></RmtInf>` }] });
  const head = payment.indexOf("  <CdtTrfTxInf>");
  const body = payment.slice(head, payment.indexOf("</FIToFICstmrCdtTrf>"));
  const tail = "</FIToFICstmrCdtTrf></Document>";
  const parser = createCreditTransferParser();
  parser.push(Buffer.from(payment.slice(0, head)));
  const count = Math.ceil((50 * 1024 * 1024) / body.length);
  for (let at = 0; at < count; at++) parser.push(Buffer.from(body));
  parser.push(Buffer.from(tail));
  const result = parser.end();
  expect(result.kind === "parsed" && result.transfer.transactions.length).toBe(count);
});

test("limits of bytes and payments refuse at once", () => {
  const document = Buffer.from(writeFile({ payments: [{}, {}, {}] }));
  expect(refusal(document, { maxBytes: 100, maxTransactions: 10 })).toMatchObject({ code: "FF01" });
  expect(refusal(document, { maxBytes: 1e6, maxTransactions: 2 })).toMatchObject({ code: "AM18" });
  const parser = createCreditTransferParser({ maxBytes: 100, maxTransactions: 10 });
  expect(parser.push(document)).toBe(false);
});

test("unterminated input is refused early, and not buffered", () => {
  const start = writeFile().slice(0, writeFile().indexOf("FILE-1"));
  const endless = {
    text: "A",
    entities: "&amp;",
    comment: "<!--",
    instruction: "<?x ",
    data: "<![CDATA[",
    name: "<",
    value: '<a b="',
  };
  const read = Object.entries(endless).map(([name, opening]) => {
    const parser = createCreditTransferParser();
    parser.push(Buffer.from(start + opening));
    const more = Buffer.from((name === "entities" ? opening : "<a ".slice(name === "comment" ? 0 : 1)).repeat(4_096));
    let bytes = 0;
    while (parser.push(more)) bytes += more.length;
    expect(parser.end()).toMatchObject({ kind: "refused", finding: { code: "FF01" } });
    return bytes;
  });
  expect(Math.max(...read)).toBeLessThan(256 * 1024);
});
