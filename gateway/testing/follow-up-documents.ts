/** Returns, recalls and their answers, and the transfers that are no pacs.008, for tests. Amounts are in euros. */
import { randomUUID } from "node:crypto";
import { utcDayOf } from "../../lib/utc-day.ts";

const [frankfurt, stockholm] = ["QSWADEFFXXX", "QSWDSESSXXX"];

/** The references that a document quotes of an earlier payment. */
export interface Original {
  readonly messageId?: string | undefined;
  /** Default: pacs.008.001.08. */
  readonly version?: string | undefined;
  readonly instructionId?: string | undefined;
  readonly endToEndId?: string | undefined;
  readonly transactionId?: string | undefined;
  readonly uetr?: string | undefined;
  /** Its settlement date. Only returns and recalls quote it. */
  readonly date?: string | undefined;
}

/** By default Frankfurt pays and recalls, Stockholm returns and answers, and the document is new. */
export interface Envelope {
  readonly from?: string;
  readonly to?: string;
  readonly id?: string;
  /** ms since the Unix epoch. */
  readonly time?: number;
  /** Settlement date; default: that of `time`. */
  readonly date?: string;
}

export const newId = (): string => randomUUID().slice(4);
const tag = (name: string, content: string | undefined) => (content ? `<${name}>${content}</${name}>` : "");
const agent = (name: string, bic: string) => tag(name, tag("FinInstnId", tag("BICFI", bic)));
const euros = (name: string, amount: string) => `<${name} Ccy="EUR">${amount}</${name}>`;
const created = ({ time = Date.now() }: Envelope) => tag("CreDtTm", new Date(time).toISOString());
const dateOf = ({ time = Date.now(), date = utcDayOf(time) }: Envelope) => date;

export const documentOf = (name: string, root: string, body: string): string =>
  `<Document xmlns="urn:iso:std:iso:20022:tech:xsd:${name}"><${root}>${body}</${root}></Document>`;

export const identification = (envelope: Envelope = {}): string =>
  tag("MsgId", envelope.id ?? newId()) + created(envelope);

const groupHeader = (envelope: Envelope, count: number) =>
  tag("GrpHdr", `${identification(envelope)}<NbOfTxs>${count}</NbOfTxs><SttlmInf><SttlmMtd>CLRG</SttlmMtd></SttlmInf>`);

export const originalXml = ({ messageId, version = "pacs.008.001.08", ...original }: Original): string =>
  tag("OrgnlGrpInf", messageId && tag("OrgnlMsgId", messageId) + tag("OrgnlMsgNmId", version)) +
  tag("OrgnlInstrId", original.instructionId) +
  tag("OrgnlEndToEndId", original.endToEndId) +
  tag("OrgnlTxId", original.transactionId) +
  tag("OrgnlUETR", original.uetr);

export interface TestReturn extends Original {
  readonly amount: string;
  /** Default: a new one. Empty: none. */
  readonly returnId?: string;
  readonly reason?: string;
}

export function writeReturn(returns: TestReturn | readonly TestReturn[], envelope: Envelope = {}): string {
  const { from = stockholm, to = frankfurt } = envelope;
  const transactions = [returns].flat().map(({ amount, returnId = newId(), reason = "AC04", ...original }) => {
    const money = euros("RtrdIntrBkSttlmAmt", amount) + tag("IntrBkSttlmDt", dateOf(envelope));
    const rest = agent("InstgAgt", from) + agent("InstdAgt", to) + tag("RtrRsnInf", tag("Rsn", tag("Cd", reason)));
    return tag(
      "TxInf",
      tag("RtrId", returnId) + originalXml(original) + tag("OrgnlIntrBkSttlmDt", original.date) + money + rest,
    );
  });
  return documentOf("pacs.004.001.10", "PmtRtr", groupHeader(envelope, transactions.length) + transactions.join(""));
}

function assignment(from: string, to: string, envelope: Envelope): string {
  const parties = tag("Assgnr", agent("Agt", from)) + tag("Assgne", agent("Agt", to));
  return tag("Assgnmt", tag("Id", envelope.id ?? newId()) + parties + created(envelope));
}

export function writeRecall(originals: Original | readonly Original[], envelope: Envelope = {}): string {
  const { from = frankfurt, to = stockholm } = envelope;
  const reason = tag("CxlRsnInf", tag("Rsn", tag("Cd", "DUPL")));
  const transactions = [originals]
    .flat()
    .map((original) => tag("TxInf", originalXml(original) + tag("OrgnlIntrBkSttlmDt", original.date) + reason));
  const body = assignment(from, to, envelope) + tag("Undrlyg", transactions.join(""));
  return documentOf("camt.056.001.08", "FIToFIPmtCxlReq", body);
}

/** Writes a camt.029, which by default refuses a recall. */
export function writeRecallAnswer(original: Original, envelope: Envelope = {}, status = "RJCR"): string {
  const { from = stockholm, to = frankfurt } = envelope;
  const details = tag("CxlDtls", tag("TxInfAndSts", tag("CxlStsId", newId()) + originalXml(original)));
  const body = assignment(from, to, envelope) + tag("Sts", tag("Conf", status)) + details;
  return documentOf("camt.029.001.09", "RsltnOfInvstgtn", body);
}

/** Writes the pacs.002 with which a settled payment's receiver says whether it has credited its customer. */
export function writeConfirmation(original: Original, envelope: Envelope = {}, status = "ACCC"): string {
  const payer = envelope.to === undefined ? "" : agent("InstdAgt", envelope.to);
  const transaction = tag("TxInfAndSts", originalXml(original) + tag("TxSts", status) + payer);
  return documentOf("pacs.002.001.10", "FIToFIPmtStsRpt", tag("GrpHdr", identification(envelope)) + transaction);
}

/**
 * Writes a camt.007. `payment`: its UETR with its amount, or a TxId or pending id. `change`: a priority, `INCR` or
 * `DECR`.
 */
export function writeReorder(
  payment: string | { readonly uetr: string; readonly amount: string },
  change: string,
  envelope: Envelope = {},
): string {
  const { from = frankfurt, to = stockholm } = envelope;
  const rest = tag("IntrBkSttlmDt", dateOf(envelope)) + agent("InstgAgt", from) + agent("InstdAgt", to);
  const id =
    typeof payment === "string"
      ? tag("TxId", payment)
      : tag("LngBizId", tag("UETR", payment.uetr) + tag("IntrBkSttlmAmt", payment.amount) + rest);
  const priority = tag("Prty", tag(change === "INCR" || change === "DECR" ? "Prtry" : "Cd", change));
  const modification = tag("Mod", tag("PmtId", id) + tag("NewPmtValSet", priority));
  return documentOf("camt.007.001.08", "ModfyTx", tag("MsgHdr", identification(envelope)) + modification);
}

interface Transfer {
  readonly uetr: string;
  readonly transactionId: string;
  readonly amount: string;
}

const referencesOf = ({ uetr, transactionId }: Transfer) =>
  tag("EndToEndId", "NOTPROVIDED") + tag("TxId", transactionId) + tag("UETR", uetr);

export function writeInstitutionTransfer(transfer: Transfer, envelope: Envelope = {}): string {
  const { from = frankfurt, to = stockholm } = envelope;
  const money = euros("IntrBkSttlmAmt", transfer.amount) + tag("IntrBkSttlmDt", dateOf(envelope));
  const agents = agent("InstgAgt", from) + agent("InstdAgt", to) + agent("Dbtr", from) + agent("Cdtr", to);
  const transaction = tag("CdtTrfTxInf", tag("PmtId", referencesOf(transfer)) + money + agents);
  return documentOf("pacs.009.001.08", "FICdtTrf", groupHeader(envelope, 1) + transaction);
}

/** Moves money into the bank's account `reserve` or, with `isBack`, out of it. */
export function writeLiquidityTransfer(transfer: Transfer, envelope: Envelope = {}, isBack = false): string {
  const reserve = (name: string) => tag(name, tag("Id", tag("Othr", tag("Id", "reserve"))));
  const amount = tag("TrfdAmt", euros("AmtWthCcy", transfer.amount));
  const sides = isBack ? amount + reserve("DbtrAcct") : reserve("CdtrAcct") + amount;
  const details = tag("LqdtyTrfId", referencesOf(transfer)) + sides + tag("SttlmDt", dateOf(envelope));
  return documentOf(
    "camt.050.001.05",
    "LqdtyCdtTrf",
    tag("MsgHdr", identification(envelope)) + tag("LqdtyCdtTrf", details),
  );
}

/** Writes a camt.050 that asks a funder, by its BIC, to fund the sender's main account in euros or to defund it. */
export function writeFundingRequest(
  direction: "fund" | "defund",
  funder: string,
  transfer: { readonly amount: string; readonly reference: string; readonly uetr?: string },
  envelope: Envelope = {},
): string {
  const amount = tag("TrfdAmt", euros("AmtWthCcy", transfer.amount));
  const sides = direction === "fund" ? amount + agent("Dbtr", funder) : agent("Cdtr", funder) + amount;
  const details =
    tag("LqdtyTrfId", tag("EndToEndId", transfer.reference) + tag("UETR", transfer.uetr)) +
    sides +
    tag("SttlmDt", dateOf(envelope));
  return documentOf(
    "camt.050.001.05",
    "LqdtyCdtTrf",
    tag("MsgHdr", identification(envelope)) + tag("LqdtyCdtTrf", details),
  );
}
