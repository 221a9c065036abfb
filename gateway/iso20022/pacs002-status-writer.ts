/** Status reports: pacs.002 for a file and its payments. */
import { escapeXml, optionalXml, xmlText } from "./escape.ts";
import { formatTime } from "./field-validation.ts";
import { messageNameOf, type Version } from "./pacs008-types.ts";
import { isUetr } from "./uetr.ts";

/**
 * The ISO external status codes that this gateway reports: ACTC accepted (its batches are durable), ACSP ordered, ACSC
 * settled, PART some payments refused or rejected, RJCT rejected.
 */
export type Status = "ACTC" | "ACSP" | "ACSC" | "PART" | "RJCT";

/** A code of `ExternalStatusReason1Code` and a sentence, which is cut to the length that the schema allows. */
export interface StatusReason {
  readonly code: string;
  readonly message: string;
}

/** One payment of the report. */
export interface TransactionStatus {
  readonly instructionId: string | undefined;
  readonly endToEndId: string | undefined;
  readonly transactionId: string | undefined;
  /** Given or derived. XML carries only given ones, because the schema admits no others. */
  readonly uetr: string | undefined;
  readonly status: Exclude<Status, "PART">;
  readonly reason: StatusReason | undefined;
}

export interface StatusReport {
  /** MsgId of at most 35 characters; the same report has the same id. */
  readonly messageId: string;
  /** ms since the Unix epoch. */
  readonly time: number;
  /** Version of the original pacs.008; undefined when it could not be read. */
  readonly version: Version | undefined;
  readonly original: {
    readonly messageId: string | undefined;
    readonly creationTime: string | undefined;
    readonly numberOfTransactions: string | undefined;
    readonly controlSum: string | undefined;
  };
  readonly status: Status;
  /** Why the whole file is rejected. */
  readonly reasons: readonly StatusReason[];
  /** What the status does not cover, in at most 105 characters. */
  readonly note?: string | undefined;
  readonly transactions: readonly TransactionStatus[];
}

/** Returns the version of pacs.002 that answers a version of pacs.008: .12 from pacs.008.001.10 on, else .10. */
export function reportVersionFor(version: Version | undefined): string {
  return version !== undefined && version >= 10 ? "pacs.002.001.12" : "pacs.002.001.10";
}

/** Writes a report as XML, payment by payment. */
export function* writeStatusReport(report: StatusReport): Generator<string> {
  const { original } = report;
  const head = [
    '<?xml version="1.0" encoding="UTF-8"?>\n',
    `<Document xmlns="urn:iso:std:iso:20022:tech:xsd:${reportVersionFor(report.version)}"><FIToFIPmtStsRpt>`,
    `<GrpHdr><MsgId>${xmlText(report.messageId, 35)}</MsgId><CreDtTm>${formatTime(report.time)}</CreDtTm></GrpHdr>`,
    "<OrgnlGrpInfAndSts>",
    `<OrgnlMsgId>${escapeXml(original.messageId ?? "NOTPROVIDED")}</OrgnlMsgId>`,
    `<OrgnlMsgNmId>${report.version === undefined ? "pacs.008.001" : messageNameOf(report.version)}</OrgnlMsgNmId>`,
    optionalXml("OrgnlCreDtTm", original.creationTime),
    optionalXml("OrgnlNbOfTxs", original.numberOfTransactions),
    optionalXml("OrgnlCtrlSum", original.controlSum),
    `<GrpSts>${report.status}</GrpSts>`,
    ...report.reasons.map(reasonXml),
    report.note === undefined ? "" : `<StsRsnInf><AddtlInf>${xmlText(report.note, 105)}</AddtlInf></StsRsnInf>`,
    "</OrgnlGrpInfAndSts>",
  ];
  yield head.join("");
  for (const transaction of report.transactions) yield transactionXml(transaction);
  yield "</FIToFIPmtStsRpt></Document>\n";
}

function transactionXml(transaction: TransactionStatus): string {
  const { instructionId, endToEndId, transactionId, status, reason } = transaction;
  const uetr = transaction.uetr !== undefined && isUetr(transaction.uetr) ? transaction.uetr : undefined;
  return `<TxInfAndSts>${optionalXml("OrgnlInstrId", instructionId)}${optionalXml("OrgnlEndToEndId", endToEndId)}${optionalXml("OrgnlTxId", transactionId)}${optionalXml("OrgnlUETR", uetr)}<TxSts>${status}</TxSts>${reason === undefined ? "" : reasonXml(reason)}</TxInfAndSts>`;
}

/** Splits the sentence into lines, since the schema allows 105 characters in each. */
function reasonXml(reason: StatusReason): string {
  const lines: string[] = [];
  for (let at = 0; at < reason.message.length && lines.length < 4; at += 105) {
    lines.push(`<AddtlInf>${xmlText(reason.message.slice(at, at + 105), 105)}</AddtlInf>`);
  }
  return `<StsRsnInf><Rsn><Cd>${escapeXml(reason.code)}</Cd></Rsn>${lines.join("")}</StsRsnInf>`;
}
