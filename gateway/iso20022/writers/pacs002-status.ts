/** Status reports: pacs.002 for a file and its payments. */

import type { Priority } from "../../../protocol/codec/record-types.ts";
import { dateAt } from "../../../protocol/ledger/state/remembered-ids/duplicate-window.ts";
import type { BankProfile, Recipient } from "../bank-profiles.ts";
import type { Version } from "../document.ts";
import { agentXml, bodyOf, messageIdXml } from "../envelope.ts";
import { escapeXml, optionalXml, xmlText } from "../escape.ts";
import { formatTime } from "../field-validation.ts";
import type { Recalled } from "../private-fields.ts";
import type { ShownIds } from "../shown-ids.ts";

/**
 * The ISO external status codes that this gateway reports: ACSC settled, PDNG waiting in the ledger, PART some payments
 * rejected, RJCT rejected. ACSP is for a netted payment that waits for its cycle, and ACTC for a dry run that passes.
 * A notice moves no money, so it is never ACSC: RCVD is one that was delivered, and CNCL a recall that has ended its payment.
 */
export type Status = "ACTC" | "ACSP" | "PDNG" | "ACSC" | "PART" | "RJCT" | "RCVD" | "CNCL";

/** A code of `ExternalStatusReason1Code` and a sentence, which is cut to the length that the schema allows. */
export interface StatusReason {
  readonly code: string;
  readonly message: string;
}

/** What a pending payment waits for. The fields are described in `http/schemas.ts`. XML has only the text. */
export interface Waiting {
  readonly waitsFor: "funds" | "reservation" | "payment" | "queue" | "date" | "review" | "decision" | "funder";
  readonly text: string;
  readonly deadline?: string | undefined;
  readonly priority?: Priority | undefined;
  readonly place?: number | undefined;
  readonly missing?: string | undefined;
  readonly blockedBy?: {
    readonly pendingId: string;
    readonly uetr?: string | undefined;
    readonly paymentId?: string | undefined;
    readonly amount: string;
    readonly priority: Priority;
  };
}

/** One payment of the report. */
export interface TransactionStatus extends ShownIds {
  /** Names an attempt that is or was pending in the ledger, hexadecimal. It is in JSON only. */
  readonly pendingId?: string | undefined;
  readonly pending?: Waiting | undefined;
  readonly instructionId: string | undefined;
  readonly endToEndId: string | undefined;
  readonly transactionId: string | undefined;
  readonly status: Exclude<Status, "PART">;
  readonly reason: StatusReason | undefined;
  /** The business day that booked it, YYYY-MM-DD. */
  readonly settlementDate?: string | undefined;
  /** The payment has settled, but its receiver has not posted it. XML has this in place of the status. */
  readonly creditorStatus?: "ACWP" | undefined;
  /** `GROUP/NUMBER` of the netting cycle that settled it. */
  readonly cycle?: string | undefined;
  /** For a recall: what its document says about the original. */
  readonly recalled?: Recalled | undefined;
  /** What could not be checked, in at most 105 characters. */
  readonly note?: string | undefined;
}

export interface StatusReport {
  /** MsgId of at most 35 characters; the same report has the same id. */
  readonly messageId: string;
  /** ms since the Unix epoch. */
  readonly time: number;
  /** Name and version of the original; undefined when it could not be read. */
  readonly version: Version | undefined;
  readonly original: { readonly messageId: string | undefined; readonly creationTime?: string | undefined };
  readonly status: Status;
  /** It lists only some of the file's payments, so it has no `GrpSts`, which a bank would apply to the others too. */
  readonly isExcerpt?: boolean;
  /** Why the whole file is rejected. */
  readonly reasons: readonly StatusReason[];
  /** What the status does not cover, in at most 105 characters. */
  readonly note?: string | undefined;
  readonly transactions: readonly TransactionStatus[];
}

/** Schemes have no status between receipt and outcome, and in some ACTC or ACSP means that the creditor's bank agrees. */
function statusFor(status: Status, to: Recipient | undefined): string {
  if (to === undefined || status === "RJCT" || status === "PART") return status;
  return status === "ACSC" ? to.profile.settledStatus : "PDNG";
}

const headerXml = ({ messageId, time }: StatusReport, to: Recipient | undefined, agents = ""): string =>
  `<FIToFIPmtStsRpt><GrpHdr><MsgId>${messageIdXml(messageId, to?.profile)}</MsgId><CreDtTm>${formatTime(time)}</CreDtTm>${agents}</GrpHdr>`;

const originalXml = ({ messageId, creationTime }: StatusReport["original"], version = "pacs.008.001"): string =>
  `<OrgnlMsgId>${escapeXml(messageId ?? "NOTPROVIDED")}</OrgnlMsgId><OrgnlMsgNmId>${escapeXml(version)}</OrgnlMsgNmId>${optionalXml("OrgnlCreDtTm", creationTime)}`;

/** Writes the root of a report with a group status, payment by payment. */
export function groupReportXml(report: StatusReport, to: Recipient | undefined): Iterable<string> {
  const { original } = report;
  const start =
    headerXml(report, to, to && agentXml("InstdAgt", to.agent)) +
    `<OrgnlGrpInfAndSts>${originalXml(original, report.version)}` +
    (report.isExcerpt ? "" : `<GrpSts>${statusFor(report.status, to)}</GrpSts>`) +
    (report.reasons.length > 0 ? report.reasons.map((reason) => reasonXml(reason, to?.profile)).join("") : "") +
    `${noteXml(report.note)}</OrgnlGrpInfAndSts>`;
  const transactionXml = (one: TransactionStatus, at: number): string => {
    const id = to ? `<StsId>${xmlText(report.messageId, 27)}-${at + 1}</StsId>` : "";
    return `<TxInfAndSts>${id}${referencesXml(one)}<TxSts>${one.creditorStatus ?? statusFor(one.status, to)}</TxSts>${one.reason ? reasonXml(one.reason, to?.profile) : ""}${noteXml(one.note)}${noteXml(one.pending?.text)}${bookingXml(one)}</TxInfAndSts>`;
  };
  return bodyOf(start, report.transactions, transactionXml, "</FIToFIPmtStsRpt>");
}

/** Writes the root of a report on at most one payment, with everything in the transaction, for a profile with a header. */
export function transactionReportXml(report: StatusReport, to: Recipient): string {
  const {
    time,
    transactions: [one],
  } = report;
  const isFedwire = to.profile.hasFedwireReports;
  const reasons = one?.reason ? [one.reason] : report.reasons;
  const notes = [report.note, one?.note, one?.pending?.text].filter((note) => note !== undefined);
  // Fedwire's schema demands both, also where only the ledger's id of a payment is left.
  const { messageId = `${dateAt(time)}NOTKNOWN000000`, creationTime = formatTime(time) } = report.original;
  const original = isFedwire ? { ...report.original, messageId, creationTime } : report.original;
  return [
    `${headerXml(report, to)}<TxInfAndSts><OrgnlGrpInf>${originalXml(original, report.version)}</OrgnlGrpInf>`,
    one && (isFedwire ? optionalXml("OrgnlUETR", one.uetr) : referencesXml(one)),
    `<TxSts>${one?.creditorStatus ?? statusFor(one?.status ?? report.status, to)}</TxSts>`,
    ...reasons.map((reason) => reasonXml(reason, to.profile)),
    ...notes.map((message) => (isFedwire ? proprietaryReasonXml({ code: "NARR", message }) : noteXml(message))),
    one && bookingXml(one),
    `${agentXml("InstgAgt", to.profile.header?.operator ?? to.agent)}${agentXml("InstdAgt", to.agent)}</TxInfAndSts></FIToFIPmtStsRpt>`,
  ].join("");
}

const referencesXml = (one: TransactionStatus): string =>
  `${optionalXml("OrgnlInstrId", one.instructionId)}${optionalXml("OrgnlEndToEndId", one.endToEndId)}${optionalXml("OrgnlTxId", one.transactionId)}${optionalXml("OrgnlUETR", one.uetr)}`;

const bookingXml = ({ settlementDate: date, cycle }: TransactionStatus): string =>
  (date === undefined ? "" : `<FctvIntrBkSttlmDt><Dt>${date}</Dt></FctvIntrBkSttlmDt>`) +
  optionalXml("ClrSysRef", cycle);

const noteXml = (note: string | undefined): string =>
  note === undefined ? "" : `<StsRsnInf><AddtlInf>${xmlText(note, 105)}</AddtlInf></StsRsnInf>`;

const proprietaryReasonXml = ({ code, message }: StatusReason): string =>
  `<StsRsnInf><Rsn><Prtry>${escapeXml(code)}</Prtry></Rsn><AddtlInf>${xmlText(message || code, 105)}</AddtlInf></StsRsnInf>`;

/** A code that the scheme replaces begins the sentence. */
function inScheme(reason: StatusReason, profile: BankProfile | undefined): StatusReason {
  const code = profile?.reasonCodeOf(reason.code) ?? reason.code;
  return code === reason.code ? reason : { code, message: `${reason.code} ${reason.message}`.trimEnd() };
}

/** Writes `StsRsnInf` with the profile's code, and the sentence in lines of the schema's 105 characters. */
export function reasonXml(reason: StatusReason, profile: BankProfile | undefined): string {
  const { code, message: text } = inScheme(reason, profile);
  if (profile?.hasFedwireReports) return proprietaryReasonXml({ code, message: text });
  const lines: string[] = [];
  for (let at = 0; at < text.length && lines.length < 4; at += 105)
    lines.push(`<AddtlInf>${xmlText(text.slice(at, at + 105), 105)}</AddtlInf>`);
  return `<StsRsnInf><Rsn><Cd>${escapeXml(code)}</Cd></Rsn>${lines.join("")}</StsRsnInf>`;
}
