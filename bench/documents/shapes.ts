/** The documents that the banks send: pacs.008 in the shapes that banks' systems give it. */

/** What differs between documents. The remittance information of each payment has `Invoice` and its UETR. */
export interface Content {
  readonly from: string;
  readonly to: string;
  readonly currency: string;
  /** One for each payment. */
  readonly uetrs: readonly string[];
}

/** Of every payment. */
export const amountInCents = 123;

interface Shape {
  readonly version: string;
  readonly parties: Parties;
  /** What follows `Ustrd`. */
  readonly remittance?: string;
  /** Turns the compact `Document` into what is sent. */
  readonly dress: (document: string) => string;
}

interface Parties {
  readonly debtor: string;
  readonly creditor: string;
}

const companies: Parties = {
  debtor:
    "<Nm>Muster Maschinenbau GmbH</Nm><PstlAdr><StrtNm>Hauptstrasse</StrtNm><BldgNb>12</BldgNb><PstCd>60311</PstCd>" +
    "<TwnNm>Frankfurt</TwnNm><Ctry>DE</Ctry></PstlAdr>",
  creditor: "<Nm>Example Parts &amp; Co</Nm><PstlAdr><TwnNm>Stockholm</TwnNm><Ctry>SE</Ctry></PstlAdr>",
};
const people: Parties = {
  debtor: "<Nm>Jürgen Groß</Nm><PstlAdr><TwnNm>Köln</TwnNm><Ctry>DE</Ctry><AdrLine>Mühlenstraße 7</AdrLine></PstlAdr>",
  creditor: "<Nm>Åsa Wiśniewska-Öberg</Nm><PstlAdr><TwnNm>Malmö</TwnNm><Ctry>SE</Ctry></PstlAdr>",
};
const namesOnly: Parties = { debtor: "<Nm>Mira Feldkamp</Nm>", creditor: "<Nm>Ulla Norrby</Nm>" };

const creditorReference =
  "<Strd><CdtrRefInf><Tp><CdOrPrtry><Cd>SCOR</Cd></CdOrPrtry></Tp><Ref>RF18539007547034</Ref></CdtrRefInf></Strd>";

const declaration = '<?xml version="1.0" encoding="UTF-8"?>\n';
const agent = (name: string, bic: string) => `<${name}><FinInstnId><BICFI>${bic}</BICFI></FinInstnId></${name}>`;

const header =
  '<AppHdr xmlns="urn:iso:std:iso:20022:tech:xsd:head.001.001.02">' +
  `<Fr>${agent("FIId", "|from|")}</Fr><To>${agent("FIId", "|to|")}</To><BizMsgIdr>|id|</BizMsgIdr>` +
  "<MsgDefIdr>pacs.008.001.08</MsgDefIdr><CreDt>|now|</CreDt></AppHdr>";

/** Gives each element a line of its own. */
function indent(xml: string, newline: string): string {
  let depth = 0;
  const lines = xml.split(/(?<=>)(?=<)/).map((line) => {
    if (line.startsWith("</")) depth -= 1;
    const indented = "  ".repeat(depth) + line;
    if (!line.includes("</")) depth += 1;
    return indented;
  });
  return lines.join(newline);
}

const prefix = (xml: string) => xml.replace(/<(\/?)/g, "<$1ns2:").replace("xmlns=", "xmlns:ns2=");

const locateSchema = (xml: string) =>
  xml.replace(
    /xmlns="(.*?xsd:(.*?))"/,
    '$& xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance" xsi:schemaLocation="$1 $2.xsd"',
  );

const shapes: readonly Shape[] = [
  { version: "08", parties: companies, dress: (xml) => declaration + indent(xml, "\n") },
  { version: "08", parties: companies, dress: (xml) => `${declaration}<Envelope>${header}${xml}</Envelope>` },
  { version: "08", parties: people, dress: (xml) => declaration + xml },
  { version: "09", parties: namesOnly, remittance: creditorReference, dress: (xml) => xml },
  { version: "10", parties: companies, dress: (xml) => declaration + prefix(xml) },
  { version: "13", parties: people, dress: (xml) => declaration + indent(locateSchema(xml), "\r\n") },
];

/** Returns a compact document of one payment, with the names of its values between bars. */
const templateOf = ({ version, parties, remittance = "" }: Shape, isHeld: boolean) =>
  `<Document xmlns="urn:iso:std:iso:20022:tech:xsd:pacs.008.001.${version}"><FIToFICstmrCdtTrf>` +
  "<GrpHdr><MsgId>|id|</MsgId><CreDtTm>|now|</CreDtTm><NbOfTxs>|count|</NbOfTxs>" +
  `<SttlmInf><SttlmMtd>CLRG</SttlmMtd></SttlmInf>${agent("InstgAgt", "|from|")}</GrpHdr>` +
  "<CdtTrfTxInf><PmtId><InstrId>|id|</InstrId><EndToEndId>|id|</EndToEndId><TxId>|id|</TxId><UETR>|uetr|</UETR></PmtId>" +
  `<PmtTpInf><SvcLvl><Cd>G001</Cd></SvcLvl>${isHeld ? "<LclInstrm><Cd>INST</Cd></LclInstrm>" : ""}</PmtTpInf>` +
  `<IntrBkSttlmAmt Ccy="|currency|">${(amountInCents / 100).toFixed(2)}</IntrBkSttlmAmt>` +
  "<IntrBkSttlmDt>|today|</IntrBkSttlmDt><ChrgBr>SHAR</ChrgBr>" +
  `${agent("InstgAgt", "|from|")}${agent("InstdAgt", "|to|")}<Dbtr>${parties.debtor}</Dbtr>` +
  "<DbtrAcct><Id><IBAN>DE89370400440532013000</IBAN></Id></DbtrAcct>" +
  `${agent("DbtrAgt", "|from|")}${agent("CdtrAgt", "|to|")}<Cdtr>${parties.creditor}</Cdtr>` +
  "<CdtrAcct><Id><IBAN>SE4550000000058398257466</IBAN></Id></CdtrAcct>" +
  `<RmtInf><Ustrd>Invoice |uetr|</Ustrd>${remittance}</RmtInf></CdtTrfTxInf></FIToFICstmrCdtTrf></Document>`;

function createWriter(shape: Shape, isHeld: boolean) {
  const template = Buffer.from(shape.dress(templateOf(shape, isHeld))).toString("latin1");
  const parts = /^(.*)(<[\w:]*CdtTrfTxInf>.*CdtTrfTxInf>)(.*)$/s.exec(template)!.slice(1);
  const [head, payment, tail] = parts.map((part) => part.split("|")) as [string[], string[], string[]];
  return ({ from, to, currency, uetrs }: Content): string => {
    const now = new Date().toISOString();
    const common = { from, to, currency, now, today: now.slice(0, 10), count: String(uetrs.length) };
    function fill(pieces: readonly string[], uetr = uetrs[0]!): string {
      const values: Record<string, string> = { ...common, uetr, id: uetr.slice(4) };
      return pieces.reduce((text, piece, at) => text + (at % 2 === 1 ? values[piece] : piece), "");
    }
    return fill(head) + uetrs.map((uetr) => fill(payment, uetr)).join("") + fill(tail);
  };
}

/**
 * Returns a function for each shape, which writes a document as UTF-8 with one character for each byte. `isHeld`: of
 * instant payments, and only in version 08, which the creditor's answer has to name.
 */
export const createWriters = (isHeld: boolean) =>
  shapes.filter(({ version }) => !isHeld || version === "08").map((shape) => createWriter(shape, isHeld));
