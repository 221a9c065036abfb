/** The samples, rewritten to be valid by the schemas of the Fedwire Funds Service. */
import { sample } from "../../../gateway/testing/sample-documents.ts";

export const ROUTING_NUMBERS = { payer: "011000015", payee: "091000019" };

const member = (number: string) =>
  `<ClrSysMmbId><ClrSysId><Cd>USABA</Cd></ClrSysId><MmbId>${number}</MmbId></ClrSysMmbId>`;
const instrument = (code: string) => `<PmtTpInf><LclInstrm><Prtry>${code}</Prtry></LclInstrm></PmtTpInf>`;
const agents = `<InstgAgt><FinInstnId>${member(ROUTING_NUMBERS.payer)}</FinInstnId></InstgAgt><InstdAgt><FinInstnId>${member(ROUTING_NUMBERS.payee)}</FinInstnId></InstdAgt>`;

const CHANGES: Readonly<Record<string, Record<string, string>>> = {
  "first-payment": {
    "</PmtId>": `</PmtId>${instrument("CTRC")}`,
    "<ChrgBr>SHAR</ChrgBr>": `<InstdAmt Ccy="USD">1000000.00</InstdAmt><ChrgBr>SHAR</ChrgBr>${agents}`,
  },
  "pacs.009": { "</PmtId>": `</PmtId>${instrument("COVC")}` },
  "pacs.004": {
    "<InstgAgt>": '<RtrdInstdAmt Ccy="USD">250000.00</RtrdInstdAmt><InstgAgt>',
    "<RtrRsnInf>":
      "<RtrChain><Dbtr><Pty><Nm>Norrby</Nm></Pty></Dbtr><Cdtr><Pty><Nm>Rheingau</Nm></Pty></Cdtr></RtrChain><RtrRsnInf>",
    "</TxInf>": `<OrgnlTxRef>${instrument("CTRC")}</OrgnlTxRef></TxInf>`,
  },
  "camt.056": {
    "<CxlId>RECALL-1</CxlId>": "",
    "<CxlRsnInf>": "<OrgnlIntrBkSttlmDt>2026-11-23</OrgnlIntrBkSttlmDt><CxlRsnInf>",
  },
};

/** Returns an input message accountability data (IMAD). */
export const imad = (sequence: number): string => `20261123B1QSWARM${String(sequence).padStart(6, "0")}`;

export function fedwireSample(name: string, sequence: number, changes: Record<string, string> = {}): string {
  return sample(name, { ...CHANGES[name], ...changes })
    .replace(/(?<=<(?:MsgId|Id)>)[^<]+/, imad(sequence))
    .replaceAll('"EUR"', '"USD"')
    .replace("</SttlmMtd>", "$&<ClrSys><Cd>FDW</Cd></ClrSys>")
    .replace("</OrgnlMsgNmId>", "$&<OrgnlCreDtTm>2026-11-23T08:30:00Z</OrgnlCreDtTm>")
    .replace(/<BICFI>QSW(\w)\w+<\/BICFI>/g, (_, bank) => member(ROUTING_NUMBERS[bank === "A" ? "payer" : "payee"]));
}
