/** The ISO 20022 documents that the bank reads and writes. */
import { hash, randomUUID } from "node:crypto";
import { SaxesParser } from "saxes";
import type { Schemas } from "./gateway.ts";

export type Party = Record<"bic" | "name" | "iban", string>;
/** A payment or a return to this bank. Without a UETR, `uetr` has its `paymentId`. `amount` is decimal text. */
export type Incoming = Record<"uetr" | "sender" | "amount" | "currency" | "iban" | "message" | "messageId", string>;

/** Returns the entry's payments; none for a notice, such as a recall. Its documents may be in envelopes or a batch. */
export function readPayments({ xml, name, messageId, from, uetrs, ids = uetrs }: Schemas["FeedEntry"]): Incoming[] {
  const parser = new SaxesParser();
  const path = [] as string[];
  const payments = [] as Incoming[];
  const common = { sender: from, amount: "", currency: "", iban: "", message: name, messageId };
  // Whole paths are compared, because the sender controls the supplementary data, and may reuse any name there.
  const isAt = (...paths: string[]) => paths.includes(path.slice(path.indexOf("Document") + 2).join("/"));
  const isAmount = () => isAt("CdtTrfTxInf/IntrBkSttlmAmt", "TxInf/RtrdIntrBkSttlmAmt");
  parser.on("opentag", ({ name, attributes }) => {
    path.push(name);
    if (isAt("CdtTrfTxInf", "TxInf")) payments.push({ uetr: ids[payments.length]!, ...common });
    if (isAmount()) payments.at(-1)!.currency = attributes["Ccy"]!;
  });
  parser.on("text", (text) => {
    if (isAmount()) payments.at(-1)!.amount = text;
    if (isAt("CdtTrfTxInf/CdtrAcct/Id/IBAN")) payments.at(-1)!.iban = text;
    if (isAt("TxInf/OrgnlUETR")) payments.at(-1)!.uetr = text;
  });
  parser.on("closetag", () => path.pop());
  parser.write(xml).close();
  return payments;
}

const text = (value: string) => value.replace(/[<>&"]/g, (character) => `&#${character.charCodeAt(0)};`);
const agent = (role: string, bic: string) => `<${role}><FinInstnId><BICFI>${text(bic)}</BICFI></FinInstnId></${role}>`;
const party = (role: string, { name, iban }: Party) =>
  `<${role}><Nm>${text(name)}</Nm></${role}><${role}Acct><Id><IBAN>${text(iban)}</IBAN></Id></${role}Acct>`;
const original = ({ messageId, message }: Incoming) =>
  `<OrgnlGrpInf><OrgnlMsgId>${text(messageId)}</OrgnlMsgId><OrgnlMsgNmId>${message}</OrgnlMsgNmId></OrgnlGrpInf>`;
const dated = (date: string) => `<IntrBkSttlmDt>${date}</IntrBkSttlmDt>`;
const settlement = "<NbOfTxs>1</NbOfTxs><SttlmInf><SttlmMtd>CLRG</SttlmMtd></SttlmInf>";
const document = (name: string, root: string, header: string, body: string) =>
  `<Document xmlns="urn:iso:std:iso:20022:tech:xsd:${name}"><${root}><GrpHdr><MsgId>${randomUUID().slice(4)}</MsgId>
  <CreDtTm>${new Date().toISOString()}</CreDtTm>${header}</GrpHdr>${body}</${root}></Document>`;

/** A SEPA instant payment in euros. It times out 7 s after the bank has `accepted` its customer's order. */
export function instantPayment(uetr: string, debtor: Party, creditor: Party, amount: string, accepted = new Date()) {
  const id = text(uetr.replaceAll("-", ""));
  const body = `<CdtTrfTxInf><PmtId><EndToEndId>${id}</EndToEndId><TxId>${id}</TxId><UETR>${text(uetr)}</UETR></PmtId>
    <PmtTpInf><SvcLvl><Cd>SEPA</Cd></SvcLvl><LclInstrm><Cd>INST</Cd></LclInstrm></PmtTpInf>
    <IntrBkSttlmAmt Ccy="EUR">${text(amount)}</IntrBkSttlmAmt>${dated(new Date().toISOString().slice(0, 10))}
    <AccptncDtTm>${accepted.toISOString()}</AccptncDtTm><ChrgBr>SLEV</ChrgBr>
    ${party("Dbtr", debtor)}${agent("DbtrAgt", debtor.bic)}
    ${agent("CdtrAgt", creditor.bic)}${party("Cdtr", creditor)}</CdtTrfTxInf>`;
  return document("pacs.008.001.08", "FIToFICstmrCdtTrf", settlement, body);
}

/** The answer to a request. `verdict` is ACCP, or the reason code of a refusal. */
export function decision(payment: Incoming, verdict: string) {
  const refusal = `<TxSts>RJCT</TxSts><StsRsnInf><Rsn><Cd>${text(verdict)}</Cd></Rsn></StsRsnInf>`;
  const body = `<TxInfAndSts>${original(payment)}${verdict === "ACCP" ? "<TxSts>ACCP</TxSts>" : refusal}</TxInfAndSts>`;
  return document("pacs.002.001.10", "FIToFIPmtStsRpt", "", body);
}

/** Returns the whole amount. The RtrId is derived from the payment, so a second return is a duplicate. */
export function paymentReturn(bic: string, payment: Incoming, reason: string, businessDate: string) {
  const { sender, uetr, amount, currency } = payment;
  // A payment without a UETR is known by its paymentId, which has no dashes.
  const reference = uetr.includes("-") ? `<OrgnlUETR>${uetr}</OrgnlUETR>` : "";
  const body = `<TxInf><RtrId>${hash("sha256", sender + uetr).slice(0, 32)}</RtrId>${original(payment)}${reference}
    <RtrdIntrBkSttlmAmt Ccy="${currency}">${amount}</RtrdIntrBkSttlmAmt>${dated(businessDate)}
    ${agent("InstgAgt", bic)}${agent("InstdAgt", sender)}<RtrRsnInf><Rsn><Cd>${text(reason)}</Cd></Rsn></RtrRsnInf></TxInf>`;
  return document("pacs.004.001.09", "PmtRtr", settlement, body);
}
