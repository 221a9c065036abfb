import type { Directory } from "../chain/participant-directory.ts";
import { deriveMessageId } from "../iso20022/envelope.ts";
import type { StatusReport } from "../iso20022/writers/pacs002-status.ts";
import { EMPTY_RECORD } from "../outcomes/rebuild-file-from-chain.ts";
import { groupStatus, type Outcome, outcomeOfResolution } from "../outcomes/status-report-builder.ts";
import type { FileRecord } from "../store/file-record.ts";
import type { NettedPayment, NettedPayments } from "./writer-api.ts";

export const VOIDED = {
  code: "AB03",
  message: "no cycle settled it before a notice, a change of keys or terms, or a recovery ended it",
};

export function outcomeOf({ state, references, height, time, cycle }: NettedPayment, directory: Directory): Outcome {
  if (state === "open") return { status: "ACSP", reason: undefined };
  if (state === "refused" || state === "void") return { status: "RJCT", reason: references.refused ?? VOIDED };
  return { ...outcomeOfResolution(directory, { height, time, code: 0, reasonCode: "" }, references.currency), cycle };
}

/** Returns the report, whose rejections are not reviewed yet, with the heights of the payments' cycles. */
export function* buildNettedReport(
  { file, payments }: NettedPayments,
  { directory, institution }: { readonly directory: Directory; readonly institution: number },
): Generator<void, { record: FileRecord; report: StatusReport; heights: readonly number[] }> {
  const transactions = [];
  for (const payment of payments) {
    const { instructionId, endToEndId, transactionId, uetr } = payment.references;
    transactions.push({ instructionId, endToEndId, transactionId, uetr, ...outcomeOf(payment, directory) });
    yield;
  }
  const record = {
    ...EMPTY_RECORD,
    institution,
    ...file,
    messages: [],
    payments: payments.map(({ references }) => references),
  };
  const statuses = transactions.map(({ uetr, status }) => uetr + status);
  const report = {
    messageId: deriveMessageId("N", `${institution}/${file?.digest}/${statuses}`),
    time: payments.reduce((last, { time }) => Math.max(last, time), 0),
    version: record.version,
    original: { ...record.original, messageId: file?.messageId },
    status: groupStatus(transactions),
    isExcerpt: payments.length < (file?.total ?? 0),
    note: file ? undefined : "you received this payment in a netting group",
    reasons: [],
    transactions,
  };
  return { record, report, heights: [...new Set(payments.flatMap(({ height }) => height || []))] };
}
