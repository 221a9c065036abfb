/** Answers to the sender of a file, and the refusals that are given before anything is signed. */
import type { MessageReject } from "../iso20022/admi002.ts";
import type { CreditTransfer } from "../iso20022/message.ts";
import type { StatusReport, TransactionStatus } from "../iso20022/pacs002.ts";
import type { Finding, ReasonCode } from "../iso20022/reasons.ts";
import type { RefusedPayment } from "../iso20022/validate.ts";
import type { Metrics } from "../runtime/metrics.ts";
import { inTurns } from "../runtime/scheduler.ts";
import { refusalReport } from "./status.ts";

export type FileAnswer =
  /** Every message of the file was accepted, or was refused by a validator and has its payments rejected. */
  | { readonly kind: "accepted"; readonly messageId: string; readonly report: StatusReport; readonly repeated?: true }
  | { readonly kind: "rejected"; readonly report: StatusReport; readonly repeated?: true }
  /** The file is no payment order: nothing was executed, and the answer says nothing of the payments that it names. */
  | { readonly kind: "declined"; readonly reject: MessageReject }
  | { readonly kind: "busy"; readonly retryAfterMs: number }
  | { readonly kind: "unavailable"; readonly reason: string };

/** Returns the answer for a report; `repeated` marks one that was given before. */
export function answerOf(messageId: string, report: StatusReport, repeated = false): FileAnswer {
  const more = repeated ? ({ repeated } as const) : {};
  return report.status === "RJCT"
    ? { kind: "rejected", report, ...more }
    : { kind: "accepted", messageId, report, ...more };
}

export const IS_COPY = {
  reason: "COPY",
  description:
    "the header marks the file as a copy for information, so nothing was executed; mark a repeated order DUPL",
};

export const notTaken = (name: string) => ({
  reason: "NOTSUPPORTED",
  description: `${name} is not supported here, and nothing was executed: orders are pacs.008.001, status requests pacs.028.001`,
});

type Why = { readonly reason: string; readonly description: string };

export function decline(time: number, reference: string | undefined, why: Why): FileAnswer {
  return { kind: "declined", reject: { reference, ...why, time } };
}

export function duplicate(time: number, { group, version }: CreditTransfer): FileAnswer {
  return refuse(time, group, version, [
    { code: "DU01", element: "GrpHdr/MsgId", message: "this message id was used before with other content" },
  ]);
}

export function refuseAtomic(time: number, transfer: CreditTransfer, refused: readonly RefusedPayment[]): FileAnswer {
  const message = "settling all payments or none is only possible if the file fits into one message";
  const finding = refused[0]?.finding ?? { code: "AM18", element: "GrpHdr/NbOfTxs", message };
  return refuse(time, transfer.group, transfer.version, [finding]);
}

/** Refuses a file all of whose payments are refused, with the reason of each. */
export async function refusePayments(
  time: number,
  transfer: CreditTransfer,
  refused: readonly RefusedPayment[],
): Promise<FileAnswer> {
  return refuse(time, transfer.group, transfer.version, [], await inTurns(statusesOf(transfer, refused)));
}

function* statusesOf(
  { transactions }: CreditTransfer,
  refused: readonly RefusedPayment[],
): Generator<void, readonly TransactionStatus[]> {
  const statuses: TransactionStatus[] = [];
  for (const { index, finding } of refused) {
    const { instructionId, endToEndId, transactionId, uetr } = transactions[index]!;
    statuses.push({ instructionId, endToEndId, transactionId, uetr, status: "RJCT", reason: reasonOfFinding(finding) });
    yield;
  }
  return statuses;
}

type Group = {
  readonly [K in "messageId" | "creationTime" | "numberOfTransactions" | "controlSum"]: string | undefined;
};

export function refuse(
  time: number,
  group: Group,
  version: number | undefined,
  findings: readonly Finding[],
  transactions: readonly TransactionStatus[] = [],
): FileAnswer {
  const { messageId, creationTime, numberOfTransactions, controlSum } = group;
  const original = { messageId, creationTime, numberOfTransactions, controlSum };
  return {
    kind: "rejected",
    report: refusalReport(original, version, findings.map(reasonOfFinding), transactions, time),
  };
}

/** Counts a file once, when its answer is final: a file that must be sent again is counted then. */
export function* count(metrics: Metrics, answer: FileAnswer): Generator<void, void> {
  if (answer.kind === "declined") metrics.files.inc({ result: "declined" });
  if (answer.kind !== "accepted" && answer.kind !== "rejected") return;
  const { report, repeated } = answer;
  if (repeated) return metrics.files.inc({ result: "repeated" });
  metrics.files.inc({
    result: report.status === "RJCT" ? "rejected" : report.status === "PART" ? "partial" : "accepted",
  });
  for (const { code } of report.reasons) metrics.reasons.inc({ code });
  for (const { status, reason } of report.transactions) {
    metrics.payments.inc({ result: status === "RJCT" ? "rejected" : "accepted" });
    if (reason !== undefined) metrics.reasons.inc({ code: reason.code });
    yield;
  }
}

export function reasonOfFinding(finding: Finding): { code: ReasonCode; message: string } {
  return { code: finding.code, message: sentenceOf(finding) };
}

/** Puts the element first, because that is what a person looks for. */
function sentenceOf({ element, message }: Finding): string {
  return element === "" ? message : `${element}: ${message}`;
}
