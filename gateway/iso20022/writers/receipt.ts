/** Receipts for documents that are no payments to another bank. */
import { hash } from "node:crypto";
import type { BankProfile } from "../bank-profiles.ts";
import { messageIdXml } from "../envelope.ts";
import { optionalXml, xmlText } from "../escape.ts";
import { formatTime } from "../field-validation.ts";
import type { StatusReport, TransactionStatus } from "./pacs002-status.ts";

/** Writes camt.025, with details for each transaction: the first `ReqHdlg` has the status, and further ones the reasons. */
export function receiptXml(report: StatusReport, profile: BankProfile | undefined): string {
  const { messageId, time, original, version, transactions } = report;
  function detailsXml(transaction: TransactionStatus | undefined): string {
    const status = transactions.length > 1 ? transaction!.status : report.status;
    const isDelivered = status === "RCVD";
    const first = { code: status, message: isDelivered ? "delivered to the assignee; no money moved" : report.note };
    const handling = [first, ...report.reasons, ...(transaction?.reason ? [transaction.reason] : [])].map(
      ({ code, message }) =>
        `<ReqHdlg>${optionalXml("StsCd", code)}${message ? `<Desc>${xmlText(message, 140)}</Desc>` : ""}</ReqHdlg>`,
    );
    const id = optionalXml("TxId", transaction?.transactionId);
    return [
      `<RctDtls><OrgnlMsgId>${optionalXml("MsgId", original.messageId || "NOTPROVIDED")}${optionalXml("MsgNmId", version)}</OrgnlMsgId>`,
      `${id && `<OrgnlPmtId>${id}</OrgnlPmtId>`}${handling.join("")}</RctDtls>`,
    ].join("");
  }
  const details = transactions.length === 0 ? detailsXml(undefined) : transactions.map(detailsXml).join("");
  return `<Rct><MsgHdr><MsgId>${messageIdXml(messageId, profile)}</MsgId><CreDtTm>${formatTime(time)}</CreDtTm></MsgHdr>${details}</Rct>`;
}

/** Writes admi.007, by which Fedwire acknowledges a message without value. */
export function acknowledgementXml({ messageId, time, original, version }: StatusReport): string {
  const id = hash("sha256", messageId).slice(0, 34).toUpperCase();
  const related = optionalXml("Ref", original.messageId || "NOTPROVIDED") + optionalXml("MsgNm", version);
  return `<RctAck><MsgId><MsgId>${id}</MsgId><CreDtTm>${formatTime(time)}</CreDtTm></MsgId><Rpt><RltdRef>${related}</RltdRef><ReqHdlg><StsCd>TS01</StsCd></ReqHdlg></Rpt></RctAck>`;
}
