/** Writes a desk's orders as ISO 20022 documents. The same order always gives the same bytes. */
import { hash } from "node:crypto";
import { optionalXml as text } from "../../../gateway/iso20022/escape.ts";
import { uuidFromBytes } from "../../../gateway/iso20022/uetr.ts";
import { ibanIn, type Order, type OrderOf, type QuotedPayment } from "./orders.ts";

export type DocumentOrder = Exclude<Order, { kind: "set-liquidity" | "approve" | "reject" }>;

/** An element without content is left out. */
function tag(name: string, ...children: readonly (string | undefined)[]): string {
  const content = children.join("");
  return content && `<${name}>${content}</${name}>`;
}

const agent = (name: string, bic: string) => tag(name, tag("FinInstnId", text("BICFI", bic)));
const money = (name: string, amount: string, currency: string) => `<${name} Ccy="${currency}">${amount}</${name}>`;
const reasonOf = (name: string, code: string) => tag(name, tag("Rsn", text("Cd", code)));
const documentOf = (version: string, body: string) =>
  `<?xml version="1.0" encoding="UTF-8"?>\n<Document xmlns="urn:iso:std:iso:20022:tech:xsd:${version}">${body}</Document>\n`;

function account(name: string, number: string | undefined): string {
  const iban = ibanIn(number ?? "");
  return tag(name, tag("Id", text("IBAN", iban) || tag("Othr", text("Id", number))));
}

const identification = ({ id, createdAt }: Order) => text("MsgId", id) + text("CreDtTm", createdAt);
const groupHeader = (order: Order) =>
  tag("GrpHdr", identification(order), text("NbOfTxs", "1"), tag("SttlmInf", text("SttlmMtd", "CLRG")));

/** It follows from the id, so a resend has the same one without anything being stored. */
function uetrOf(bank: string, id: string): string {
  const bytes = hash("sha256", `desk order ${bank} ${id}`, "buffer");
  bytes[6] = (bytes[6]! & 0x0f) | 0x40;
  bytes[8] = (bytes[8]! & 0x3f) | 0x80;
  return uuidFromBytes(bytes);
}

const references = (bank: string, { id, reference = id }: { id: string; reference?: string | undefined }) =>
  text("EndToEndId", reference) + text("TxId", id) + text("UETR", uetrOf(bank, id));

/** The receiver knows a payment under its delivery's MsgId, and the sender under its own file's. */
function original({ type, deliveryId, messageId = "NOTPROVIDED", ...payment }: QuotedPayment): string {
  return [
    tag(
      "OrgnlGrpInf",
      text("OrgnlMsgId", deliveryId ?? messageId),
      text("OrgnlMsgNmId", `${type}.001.${type === "pacs.004" ? "10" : "08"}`),
    ),
    text("OrgnlInstrId", payment.instructionId),
    text("OrgnlEndToEndId", payment.endToEndId),
    text("OrgnlTxId", payment.transactionId),
    text("OrgnlUETR", payment.uetr),
  ].join("");
}

const assignment = ({ id, createdAt }: Order, from: string, to: string) =>
  tag(
    "Assgnmt",
    text("Id", id),
    tag("Assgnr", agent("Agt", from)),
    tag("Assgne", agent("Agt", to)),
    text("CreDtTm", createdAt),
  );

function writePayment(bank: string, order: OrderOf<"pay" | "pay-bank">): string {
  const terms = [
    tag("PmtId", references(bank, order)),
    money("IntrBkSttlmAmt", order.amount, order.currency),
    text("IntrBkSttlmDt", order.date),
    text("SttlmPrty", order.priority),
  ].join("");
  const agents = agent("InstgAgt", bank) + agent("InstdAgt", order.to);
  const remittance = tag("RmtInf", text("Ustrd", order.remittance));
  if (order.kind === "pay-bank") {
    const transaction = tag("CdtTrfTxInf", terms, agents, agent("Dbtr", bank), agent("Cdtr", order.to), remittance);
    return documentOf("pacs.009.001.08", tag("FICdtTrf", groupHeader(order), transaction));
  }
  const parties = [
    tag("Dbtr", text("Nm", order.debtor)),
    account("DbtrAcct", order.debtorAccount),
    agent("DbtrAgt", bank),
    agent("CdtrAgt", order.to),
    tag("Cdtr", text("Nm", order.creditor)),
    account("CdtrAcct", order.creditorAccount),
  ];
  const transaction = tag("CdtTrfTxInf", terms, text("ChrgBr", "SHAR"), agents, ...parties, remittance);
  return documentOf("pacs.008.001.08", tag("FIToFICstmrCdtTrf", groupHeader(order), transaction));
}

/** A camt.007 changes one thing: the priority if the order has one, and otherwise the place. */
function writeMove(bank: string, order: OrderOf<"move">): string {
  const { pendingId, amount, settlementDate = order.createdAt.slice(0, 10), to } = order.payment;
  const payment = tag(
    "LngBizId",
    text("TxId", pendingId),
    text("IntrBkSttlmAmt", amount),
    text("IntrBkSttlmDt", settlementDate),
    agent("InstgAgt", bank),
    agent("InstdAgt", to),
  );
  const change = text("Cd", order.priority) || text("Prtry", order.place === "front" ? "INCR" : "DECR");
  const modification = tag("Mod", tag("PmtId", payment), tag("NewPmtValSet", tag("Prty", change)));
  return documentOf("camt.007.001.08", tag("ModfyTx", tag("MsgHdr", identification(order)), modification));
}

function writeRecall(bank: string, order: OrderOf<"recall">): string {
  const { payment } = order;
  const transaction = tag(
    "TxInf",
    text("CxlId", order.id),
    original(payment),
    money("OrgnlIntrBkSttlmAmt", payment.amount, payment.currency),
    text("OrgnlIntrBkSttlmDt", payment.settlementDate),
    reasonOf("CxlRsnInf", order.reason),
  );
  const body = tag("FIToFIPmtCxlReq", assignment(order, bank, payment.to), tag("Undrlyg", transaction));
  return documentOf("camt.056.001.08", body);
}

function writeReturn(bank: string, order: OrderOf<"return">): string {
  const { payment } = order;
  const transaction = tag(
    "TxInf",
    text("RtrId", order.id),
    original(payment),
    text("OrgnlIntrBkSttlmDt", payment.settlementDate),
    money("RtrdIntrBkSttlmAmt", order.amount, payment.currency),
    text("IntrBkSttlmDt", order.date),
    agent("InstgAgt", bank),
    agent("InstdAgt", payment.from),
    reasonOf("RtrRsnInf", order.reason),
  );
  return documentOf("pacs.004.001.10", tag("PmtRtr", groupHeader(order), transaction));
}

function writeAnswer(bank: string, order: OrderOf<"refuse-recall" | "defer-recall">): string {
  const isRefusal = order.kind === "refuse-recall";
  const reason = isRefusal ? reasonOf("CxlStsRsnInf", order.reason) : "";
  const details = tag("CxlDtls", tag("TxInfAndSts", text("CxlStsId", order.id), original(order.payment), reason));
  const status = tag("Sts", text("Conf", isRefusal ? "RJCR" : "PDCR"));
  const body = tag("RsltnOfInvstgtn", assignment(order, bank, order.payment.from), status, details);
  return documentOf("camt.029.001.09", body);
}

function writeConfirmation(bank: string, order: OrderOf<"confirm">): string {
  const header = tag("GrpHdr", identification(order), agent("InstgAgt", bank), agent("InstdAgt", order.payment.from));
  const transaction = tag("TxInfAndSts", original(order.payment), text("TxSts", "ACCC"));
  return documentOf("pacs.002.001.10", tag("FIToFIPmtStsRpt", header, transaction));
}

function writeLiquidityTransfer(bank: string, order: OrderOf<"transfer" | "fund" | "defund">): string {
  const own = order.kind === "transfer" ? order : undefined;
  const transfer = tag(
    "LqdtyCdtTrf",
    tag("LqdtyTrfId", references(bank, order)),
    agent("Cdtr", order.kind === "defund" ? order.funder : bank),
    account("CdtrAcct", own?.toAccount),
    tag("TrfdAmt", money("AmtWthCcy", order.amount, order.currency)),
    agent("Dbtr", order.kind === "fund" ? order.funder : bank),
    account("DbtrAcct", own?.fromAccount),
    text("SttlmDt", order.date),
  );
  return documentOf("camt.050.001.05", tag("LqdtyCdtTrf", tag("MsgHdr", identification(order)), transfer));
}

/** `bank`: BIC of the desk's own bank. */
export function writeDocument(bank: string, order: DocumentOrder): string {
  switch (order.kind) {
    case "pay":
    case "pay-bank":
      return writePayment(bank, order);
    case "move":
      return writeMove(bank, order);
    case "recall":
      return writeRecall(bank, order);
    case "return":
      return writeReturn(bank, order);
    case "refuse-recall":
    case "defer-recall":
      return writeAnswer(bank, order);
    case "confirm":
      return writeConfirmation(bank, order);
    case "transfer":
    case "fund":
    case "defund":
      return writeLiquidityTransfer(bank, order);
  }
}
