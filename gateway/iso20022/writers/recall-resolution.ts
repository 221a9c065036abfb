/** The report on a recall that the gateway has resolved itself, in whole or in part: camt.029, or its JSON. */
import type { Recipient } from "../bank-profiles.ts";
import { agentXml, assignmentXml } from "../envelope.ts";
import { optionalXml, xmlText } from "../escape.ts";
import type { ResolutionCode } from "../reason-codes.ts";
import type { StatusReport, TransactionStatus } from "./pacs002-status.ts";

const RESOLUTIONS = {
  CNCL: "cancelled",
  ARDT: "already-returned",
  NOOR: "unknown",
} as const satisfies Record<ResolutionCode, string>;

export const RECALL_RESOLUTIONS = [...Object.values(RESOLUTIONS), "forwarded"] as const;

/** Undefined for a transaction that is rejected for a fault of its own. */
function resolutionOf({ status, reason }: TransactionStatus) {
  if (status !== "RJCT" && status !== "CNCL") return "forwarded";
  return Object.hasOwn(RESOLUTIONS, reason?.code ?? "") ? RESOLUTIONS[reason!.code as ResolutionCode] : undefined;
}

const isCancelled = (one: TransactionStatus) => one.status === "CNCL";
export const isRecall = ({ version }: StatusReport): boolean => version?.startsWith("camt.056") ?? false;

export const hasResolution = (report: StatusReport): boolean =>
  isRecall(report) && report.transactions.some((one) => (resolutionOf(one) ?? "forwarded") !== "forwarded");

/** Returns the transactions for JSON. */
export const describeRecall = ({ transactions }: StatusReport) => ({
  payments: transactions.map((one) => ({ ...one, resolution: resolutionOf(one), recalled: undefined })),
});

const statusOf = (one: TransactionStatus) => (isCancelled(one) ? "ACCR" : one.status === "RJCT" ? "RJCR" : "PDCR");

function confirmationOf(transactions: readonly TransactionStatus[]): string {
  const statuses = new Set(transactions.map(statusOf));
  if (statuses.has("ACCR")) return statuses.size === 1 ? "CNCL" : "PECR";
  return statuses.has("PDCR") ? "PDCR" : "RJCR";
}

function reasonXml(one: TransactionStatus): string {
  if (one.reason === undefined || isCancelled(one)) return "";
  const { code, message } = one.reason;
  const isListed = resolutionOf(one) !== undefined;
  const text = isListed ? message : `${code} ${message}`;
  return `<CxlStsRsnInf><Rsn><Cd>${isListed ? code : "NARR"}</Cd></Rsn><AddtlInf>${xmlText(text, 105)}</AddtlInf></CxlStsRsnInf>`;
}

function transactionXml(one: TransactionStatus, isAlone: boolean): string {
  const { recalled } = one;
  const message =
    optionalXml("OrgnlMsgId", recalled?.messageId ?? "NOTPROVIDED") +
    optionalXml("OrgnlMsgNmId", recalled?.version || "pacs.008") +
    optionalXml("OrgnlCreDtTm", recalled?.creationTime);
  return [
    `<TxInfAndSts>${isAlone ? "" : optionalXml("CxlStsId", one.transactionId)}<OrgnlGrpInf>${message}</OrgnlGrpInf>`,
    optionalXml("OrgnlInstrId", recalled?.instructionId),
    optionalXml("OrgnlEndToEndId", one.endToEndId),
    optionalXml("OrgnlTxId", recalled?.transactionId),
    optionalXml("OrgnlUETR", one.uetr),
    `${isAlone ? "" : optionalXml("TxCxlSts", statusOf(one))}${reasonXml(one)}</TxInfAndSts>`,
  ].join("");
}

/** Writes the root of camt.029.001.09. */
export function resolutionXml({ messageId, time, original, transactions }: StatusReport, to?: Recipient): string {
  const { recalled, transactionId } = transactions[0]!;
  const bank = to?.agent ?? recalled?.assigner ?? "NOTPROVIDED";
  const isAlone = transactions.length === 1;
  const caseId = recalled?.caseId ?? (isAlone ? transactionId : undefined) ?? original.messageId;
  return [
    `<RsltnOfInvstgtn>${assignmentXml(messageId, time, to?.profile.header?.operator ?? "NOTPROVIDED", bank)}`,
    `<RslvdCase>${optionalXml("Id", caseId)}<Cretr>${agentXml("Agt", bank)}</Cretr></RslvdCase>`,
    `<Sts><Conf>${confirmationOf(transactions)}</Conf></Sts><CxlDtls>`,
    ...transactions.map((one) => transactionXml(one, isAlone)),
    "</CxlDtls></RsltnOfInvstgtn>",
  ].join("");
}
