/** Results of submitting a file, and the rejections that a gateway proposes. */

import { mapSliced } from "../../lib/async/slices.ts";
import { type Unavailable, unavailable } from "../chain/chains.ts";
import { deriveMessageId } from "../iso20022/envelope.ts";
import type { RefusedPayment } from "../iso20022/file-validation.ts";
import type { CreditTransfer } from "../iso20022/message-type.ts";
import { type Finding, reasonOfFinding } from "../iso20022/reason-codes.ts";
import type { MessageReject } from "../iso20022/writers/admi002-reject.ts";
import type { StatusReport, TransactionStatus } from "../iso20022/writers/pacs002-status.ts";
import { NO_VERDICT } from "../outcomes/idempotency.ts";
import { statusOf } from "../outcomes/status-report-builder.ts";
import { runCooperatively } from "../runtime/fair-cpu-scheduler.ts";
import type { Metrics } from "../runtime/metrics.ts";

export type FileResult =
  /** Every message of the file was accepted, or has an outcome. */
  | { readonly kind: "accepted"; readonly messageId: string; readonly report: StatusReport; readonly repeated?: true }
  /** Without `isFinal`, no message has used up the id yet, and the bank must not be told. */
  | { readonly kind: "rejected"; readonly report: StatusReport; readonly repeated?: true; readonly isFinal?: true }
  /** The file is not a payment order: nothing was executed, and the response has no status for its payments. */
  | { readonly kind: "declined"; readonly reject: MessageReject }
  | { readonly kind: "busy"; readonly retryAfterMs: number }
  | Unavailable;

export const NO_KEY = unavailable("the institution's key cannot be used now");
export const ID_IN_USE = unavailable(
  "another file with this message id has no outcome yet: send that one again, or use a new id",
);
export const UNDECIDED = unavailable(NO_VERDICT);
export const NOT_EXECUTED_YET = unavailable(
  "the answer needs a block, and none has come yet: send it again, unchanged",
);

export const asFinal = (result: FileResult): FileResult =>
  result.kind === "rejected" ? { ...result, isFinal: true } : result;

/** Wraps a report as a result; `repeated` marks an idempotent replay. */
export function toFileResult(messageId: string, report: StatusReport, repeated = false): FileResult {
  if (report.status === "RJCT") return { kind: "rejected", report, ...(repeated && { repeated }) };
  return repeated ? { kind: "accepted", messageId, report, repeated } : { kind: "accepted", messageId, report };
}

type DeclineReason = { readonly reason: string; readonly description: string };

export function declineFile(
  time: number,
  reference: string | undefined,
  { reason, description }: DeclineReason,
): FileResult {
  return { kind: "declined", reject: { reference, reason, description, time } };
}

export function rejectDuplicate(time: number, { type, group, version }: CreditTransfer): FileResult {
  const message = "this message id was used before with other content";
  return asFinal(rejectFile(time, group, version, [{ code: "DU01", element: type.paths.messageId, message }]));
}

/** Gives no verdict on a document whose id is taken, since its payments may still settle under that id. */
export function declineUsedId(time: number, messageId: string): FileResult {
  const description =
    "DU01 this document was not executed, because an earlier one has its message id: ask for that one's status, and use a new id for a new attempt";
  return declineFile(time, messageId, { reason: "DU01", description });
}

interface DatedFile {
  readonly options: { readonly now: () => number };
  readonly messageId: string;
  readonly transfer: CreditTransfer;
  readonly lastDate: number | undefined;
}

/** Answers a file whose id another has used. That id is free again once the other's last date, yyyymmdd, has closed. */
export const answerOtherFile = (
  { options, messageId, transfer, lastDate = 0 }: DatedFile,
  otherDate = 0,
): FileResult =>
  lastDate <= otherDate ? rejectDuplicate(options.now(), transfer) : declineUsedId(options.now(), messageId);

export function rejectAtomicFile(time: number, { group, version }: CreditTransfer): FileResult {
  const message = "settling all payments or none is only possible if the file fits into one message";
  return rejectFile(time, group, version, [{ code: "AM18", element: "GrpHdr/NbOfTxs", message }]);
}

/** Rejects a file whose payments are all invalid, with the reason for each. */
export function rejectAllPayments(
  time: number,
  transfer: CreditTransfer,
  refused: readonly RefusedPayment[],
): Promise<FileResult> {
  function statusAt(at: number): TransactionStatus {
    const { index, finding } = refused[at]!;
    const { instructionId, endToEndId, transactionId, uetr, originalUetr: statedUetr } = transfer.transactions[index]!;
    const references = { instructionId, endToEndId, transactionId, uetr, statedUetr };
    return statusOf(references, { status: "RJCT", reason: reasonOfFinding(finding) });
  }
  const reject = (statuses: TransactionStatus[]) => rejectFile(time, transfer.group, transfer.version, [], statuses);
  return runCooperatively(mapSliced(refused.length, statusAt, reject));
}

/** Rejects a file before anything was signed. */
export function rejectFile(
  time: number,
  group: StatusReport["original"],
  version: string | undefined,
  findings: readonly Finding[],
  transactions: readonly TransactionStatus[] = [],
): FileResult {
  const { messageId, creationTime, numberOfTransactions, controlSum } = group;
  const original = { messageId, creationTime, numberOfTransactions, controlSum };
  const reasons = findings.map(reasonOfFinding);
  const id = deriveMessageId("R", JSON.stringify([original, reasons, time]));
  const report = { messageId: id, time, version, original, status: "RJCT", reasons, transactions } as const;
  return { kind: "rejected", report };
}

/** Counts a file once, when its result is final: one that must be retried counts then. `startedAt`: `performance.now()`. */
export function countFile(metrics: Metrics, answer: FileResult, startedAt: number): void {
  if (answer.kind === "declined") metrics.gateway_files_total.inc({ result: "declined" });
  if (answer.kind !== "accepted" && answer.kind !== "rejected") return;
  const { report, repeated } = answer;
  if (repeated) return metrics.gateway_files_total.inc({ result: "repeated" });
  if (answer.kind === "accepted") metrics.gateway_acceptance_seconds.observe((performance.now() - startedAt) / 1000);
  metrics.gateway_files_total.inc({
    result: report.status === "RJCT" ? "rejected" : report.status === "PART" ? "partial" : "accepted",
  });
  for (const { code } of report.reasons) metrics.gateway_refusals_total.inc({ code });
  let rejected = 0;
  let byCode: Map<string, number> | undefined;
  for (const { status, reason } of report.transactions) {
    if (status === "RJCT") rejected += 1;
    if (reason) byCode = (byCode ?? new Map()).set(reason.code, (byCode?.get(reason.code) ?? 0) + 1);
  }
  metrics.gateway_payments_total.inc({ result: "accepted" }, report.transactions.length - rejected);
  if (rejected > 0) metrics.gateway_payments_total.inc({ result: "rejected" }, rejected);
  byCode?.forEach((count, code) => void metrics.gateway_refusals_total.inc({ code }, count));
}
