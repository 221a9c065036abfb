/** Documents about held and queued payments, for tests. */
import { randomUUID } from "node:crypto";
import { type TestFile, writeFile } from "./pacs008-fixtures.ts";

/** Writes SCT Inst payments, whose deadline is seven seconds after `acceptedAt`, ms since the Unix epoch. */
export function writeInstant(file: TestFile, acceptedAt = Date.now()): string {
  const time = new Date(acceptedAt).toISOString();
  return writeFile({ creationTime: time, ...file })
    .replaceAll(
      "</PmtId>",
      "</PmtId><PmtTpInf><SvcLvl><Cd>SEPA</Cd></SvcLvl><LclInstrm><Cd>INST</Cd></LclInstrm></PmtTpInf>",
    )
    .replaceAll("<ChrgBr>SHAR", `<AccptncDtTm>${time}</AccptncDtTm><ChrgBr>SLEV`);
}

/** Writes instant payments of no scheme, which an account with `confirmInstant` holds for ten seconds. */
export const writeHeld = (file: TestFile): string => writeInstant(file).replaceAll(/<SvcLvl>.*?<\/SvcLvl>/g, "");

const documentOf = (name: string, root: string, body: string) =>
  `<Document xmlns="urn:iso:std:iso:20022:tech:xsd:${name}"><${root}>${body}</${root}></Document>`;
const now = () => `<CreDtTm>${new Date().toISOString()}</CreDtTm>`;
const header = () => `<GrpHdr><MsgId>${randomUUID().slice(4)}</MsgId>${now()}</GrpHdr>`;

export interface Original {
  readonly messageId?: string;
  readonly transactionId?: string;
  readonly uetr?: string;
}

const originalXml = ({ messageId, transactionId, uetr }: Original) =>
  [
    messageId &&
      `<OrgnlGrpInf><OrgnlMsgId>${messageId}</OrgnlMsgId><OrgnlMsgNmId>pacs.008.001.08</OrgnlMsgNmId></OrgnlGrpInf>`,
    transactionId && `<OrgnlTxId>${transactionId}</OrgnlTxId>`,
    uetr && `<OrgnlUETR>${uetr}</OrgnlUETR>`,
  ].join("");

/** Writes a pacs.002 that rejects the requests with a reason, and accepts the others. */
export function writeDecision(...requests: readonly (Original & { readonly reason?: string | undefined })[]): string {
  const transactions = requests.map(({ reason, ...original }) => {
    const status = reason ? `RJCT</TxSts><StsRsnInf><Rsn><Cd>${reason}</Cd></Rsn></StsRsnInf>` : "ACCP</TxSts>";
    return `<TxInfAndSts>${originalXml(original)}<TxSts>${status}</TxInfAndSts>`;
  });
  return documentOf("pacs.002.001.10", "FIToFIPmtStsRpt", header() + transactions.join(""));
}

export const writeStatusRequest = (original: Original): string =>
  documentOf("pacs.028.001.03", "FIToFIPmtStsReq", `${header()}<TxInf>${originalXml(original)}</TxInf>`);

/** Writes a camt.056 from Frankfurt to Stockholm. */
export function writeCancellationRequest(original: Original): string {
  const agent = (name: string, bic: string) =>
    `<${name}><Agt><FinInstnId><BICFI>${bic}</BICFI></FinInstnId></Agt></${name}>`;
  const assignment = `<Assgnmt><Id>${randomUUID().slice(4)}</Id>${agent("Assgnr", "QSWADEFFXXX")}${agent("Assgne", "QSWDSESSXXX")}${now()}</Assgnmt>`;
  const transaction = `<TxInf>${originalXml(original)}<CxlRsnInf><Rsn><Cd>DUPL</Cd></Rsn></CxlRsnInf></TxInf>`;
  return documentOf("camt.056.001.08", "FIToFIPmtCxlReq", `${assignment}<Undrlyg>${transaction}</Undrlyg>`);
}

/** Summarises a pacs.002: for each payment the reason of its rejection, or else its status. */
export const outcomesIn = (xml: string): string =>
  Array.from(xml.matchAll(/<TxSts>(?:RJCT<.*?<Cd>)?(\w+)/g), ([, code]) => code).join(" ");
