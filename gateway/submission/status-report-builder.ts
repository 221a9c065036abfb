/** Makes status reports from a file's record and the state of its messages. */
import { hash } from "node:crypto";
import { reasonOf } from "../chain/receipt-reason-codes.ts";
import type { Status, StatusReason, StatusReport, TransactionStatus } from "../iso20022/pacs002-status-writer.ts";
import { REASONS } from "../iso20022/reason-codes.ts";
import type { FileRecord } from "../store/file-record.ts";
import type { MessageState } from "../store/message-state.ts";

/** The time that a report describes: the file's acceptance, now, or its execution as predicted by a dry run. */
export type ReportTime = "accepted" | "now" | "dry-run";

/** True when a pending message is in a block already; callers that need to know ask a validator. */
export type IsOrdered = (part: number) => boolean;

type MessageStates = { readonly parts: readonly MessageState[] };

/** Reports on a recorded file. The report for `accepted` never changes. */
export function* buildStatusReport(
  record: FileRecord,
  file: MessageStates,
  moment: ReportTime,
  isOrdered: IsOrdered = () => false,
): Generator<void, StatusReport> {
  // The state is copied, so that changes during the work do not mix into this report.
  const state = { parts: [...file.parts] };
  const transactions: TransactionStatus[] = [];
  let statuses = "";
  for (const transaction of transactionsOf(record, state, moment, isOrdered)) {
    transactions.push(transaction);
    statuses += transaction.status;
    // Hashing those of a large file at once would take many time slices.
    if (statuses.length > 4_096) statuses = hash("sha256", statuses);
    yield;
  }
  return {
    messageId: reportId(record, moment === "accepted" ? moment : statuses),
    time: moment === "accepted" ? record.received : lastChange(record, state),
    version: record.version,
    original: originalOf(record),
    status: groupStatus(transactions),
    reasons: [],
    transactions,
  };
}

function* transactionsOf(
  record: FileRecord,
  state: MessageStates,
  moment: ReportTime,
  isOrdered: IsOrdered,
): Generator<TransactionStatus> {
  let part = 0;
  let position = 0;
  for (const payment of record.payments) {
    const { instructionId, endToEndId, transactionId, uetr } = payment;
    if (payment.refused !== undefined) {
      yield { instructionId, endToEndId, transactionId, uetr, status: "RJCT", reason: payment.refused };
      continue;
    }
    while (position >= (record.messages[part]?.count ?? Number.POSITIVE_INFINITY)) {
      part += 1;
      position = 0;
    }
    const { status, reason } = outcomeOf(state.parts[part], position, moment, () => isOrdered(part));
    yield { instructionId, endToEndId, transactionId, uetr, status, reason };
    position += 1;
  }
}

type Outcome = { readonly status: TransactionStatus["status"]; readonly reason: StatusReason | undefined };

const INDETERMINATE_MESSAGE =
  "whether it settled before it expired is no longer known: look it up in the audit trail before you send it again";

function outcomeOf(
  part: MessageState | undefined,
  position: number,
  moment: ReportTime,
  ordered: () => boolean,
): Outcome {
  if (part?.kind === "refused") return { status: "RJCT", reason: { code: part.code, message: part.message } };
  if (part === undefined || moment === "accepted") return { status: "ACTC", reason: undefined };
  switch (part.kind) {
    case "pending":
      return { status: ordered() ? "ACSP" : "ACTC", reason: undefined };
    case "indeterminate":
      return { status: "ACTC", reason: { code: "NARR", message: INDETERMINATE_MESSAGE } };
    case "expired":
      return { status: "RJCT", reason: { code: "AB03", message: REASONS.AB03 } };
    case "settled": {
      const reason = part.reasons.length === 0 ? 0 : (part.reasons[position] ?? 0);
      if (reason !== 0) return { status: "RJCT", reason: reasonOf(reason) };
      return { status: moment === "dry-run" ? "ACTC" : "ACSC", reason: undefined };
    }
  }
}

/** Returns a file's status: the one that all payments share, `PART` if only some are rejected, else the earliest. */
export function groupStatus(transactions: readonly Pick<TransactionStatus, "status">[]): Status {
  const has = (wanted: Status) => transactions.some(({ status }) => status === wanted);
  const earliest = (["ACTC", "ACSP", "ACSC"] as const).find(has);
  if (earliest === undefined) return "RJCT";
  return has("RJCT") ? "PART" : earliest;
}

/** Reports on a file that was refused before anything was signed. */
export function buildRejectionReport(
  original: StatusReport["original"],
  version: number | undefined,
  reasons: readonly StatusReason[],
  transactions: readonly TransactionStatus[],
  time: number,
): StatusReport {
  const id = hash("sha256", JSON.stringify([original, reasons, time]));
  return { messageId: `R${id.slice(0, 34)}`, time, version, original, status: "RJCT", reasons, transactions };
}

function originalOf({ messageId, original }: FileRecord): StatusReport["original"] {
  const { creationTime, numberOfTransactions, controlSum } = original;
  return { messageId, creationTime, numberOfTransactions, controlSum };
}

/** Derives the id from the file and, where they may change, its payments' statuses: equal reports have equal ids. */
function reportId({ institution, messageId, digest }: FileRecord, statuses: string): string {
  return `S${hash("sha256", `${institution}/${digest}/${statuses}/${messageId}`).slice(0, 34)}`;
}

function lastChange(record: FileRecord, state: MessageStates): number {
  let time = record.received;
  for (const part of state.parts)
    if (part.kind === "settled" || part.kind === "expired") time = Math.max(time, part.time);
  return time;
}
