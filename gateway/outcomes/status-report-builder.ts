/**
 * Builds status reports from executed messages and their receipts. A report's id and time come from the chain too, so
 * every gateway writes the same bytes for an answer, a resend, a status query and a feed entry.
 */

import { hash } from "node:crypto";
import type { Work } from "../../lib/async/slices.ts";
import { finished, flatMapWork, mapSliced } from "../../lib/async/slices.ts";
import { toHex } from "../../protocol/codec/binary-reader-writer.ts";
import { acceptedWithoutPosting } from "../../protocol/codec/decision-record.ts";
import { pendingId } from "../../protocol/codec/pending-payment.ts";
import { isPending, isRejection, receiptCode } from "../../protocol/ledger/state/receipt-codes.ts";
import type { PendingPayment, WaitState } from "../../protocol/proto/validator/v1/validator_pb.js";
import { REFUSED, receiptAt } from "../chain/message-outcome.ts";
import type { Directory } from "../chain/participant-directory.ts";
import { reasonOf } from "../chain/receipt-reason-codes.ts";
import type { Resolved } from "../chain/recent-blocks.ts";
import { settlementDateOf } from "../chain/settlement-date.ts";
import { deriveMessageId } from "../iso20022/envelope.ts";
import { shownIds } from "../iso20022/shown-ids.ts";
import type { Status, StatusReason, StatusReport, TransactionStatus } from "../iso20022/writers/pacs002-status.ts";
import type { ExecutedMessage, ReportedPayment } from "./message-content.ts";
import { describeWaiting, waitingByReceipt } from "./waiting.ts";

export type Outcome = Pick<
  TransactionStatus,
  "status" | "reason" | "settlementDate" | "creditorStatus" | "cycle" | "pendingId" | "pending"
>;

/** One payment of a report. */
export interface Row {
  /** Its number among the payments of the report's messages, from 0. */
  readonly position: number;
  readonly payment: ReportedPayment;
  readonly outcome: Outcome;
  /** Of the block that gave it the outcome, ms since the Unix epoch. */
  readonly time: number;
}

/** Returns the faults for which a message refuses its whole file; undefined for any other message. */
export const findingsOf = ({ content, outcome }: Pick<ExecutedMessage, "content" | "outcome">) =>
  outcome.reasons[0] === REFUSED ? content.file?.findings : undefined;

/** Returns a payment with the outcome that its message's block gave it. `first`: the position of the message's first. */
export function rowAt(message: ExecutedMessage, index: number, directory: Directory | undefined, first = 0): Row {
  const { height, time, outcome: receipts, content } = message;
  const payment = content.payments[index]!;
  const code = receiptAt(receipts, index);
  let outcome: Outcome;
  if (code === REFUSED && payment.refused) outcome = outcomeOfRefusal(payment.refused);
  else if (!isPending(code))
    outcome = outcomeOfResolution(directory, { height, time, code, reasonCode: "" }, payment.currency);
  else outcome = { ...outcomeOfReceipt(code), pendingId: toHex(pendingId(receipts.message, index)) };
  return { position: first + index, payment, outcome, time };
}

/** Returns the rows of all payments in a file's messages. A file that is refused as a whole lists none. */
export function rowsOf(messages: readonly ExecutedMessage[], directory: Directory | undefined): Work<readonly Row[]> {
  if (findingsOf(messages[0]!)) return finished([]);
  let part = 0;
  let first = 0;
  function rowOf(position: number): Row {
    if (position - first === messages[part]!.content.payments.length) {
      first = position;
      part += 1;
    }
    return rowAt(messages[part]!, position - first, directory, first);
  }
  const count = messages.reduce((sum, { content }) => sum + content.payments.length, 0);
  return mapSliced(count, rowOf, (rows) => rows);
}

/**
 * Builds the report on these payments of one file's messages. `note` says why others are missing, and makes the file
 * pending. Banks discard a report whose id they have seen, so the id follows from everything that may differ.
 */
export function buildReport(
  messages: readonly ExecutedMessage[],
  rows: readonly Row[],
  note?: string,
): Work<StatusReport> {
  const { file, payments } = messages[0]!.content;
  const reasons = (rows.length === 0 && findingsOf(messages[0]!)) || [];
  let time = rows.length === 0 ? messages[0]!.time : 0;
  let basis = `${messages.map(({ name }) => name)}/${note}`;
  function statusAt(at: number): TransactionStatus {
    const { position, payment, outcome } = rows[at]!;
    time = Math.max(time, rows[at]!.time);
    basis += `/${position}${outcome.status}${outcome.reason?.code ?? outcome.pending?.text}`;
    // Hashing that of a large file at once would take many time slices.
    if (basis.length > 4_096) basis = hash("sha256", basis);
    return statusOf(payment, outcome);
  }
  return mapSliced(rows.length, statusAt, (transactions) => ({
    messageId: deriveMessageId("S", `${basis}/${time}`),
    time,
    version: file?.version ?? "pacs.008.001.08",
    original: { messageId: file?.messageId, creationTime: file?.creationTime },
    status: note ? "PDNG" : groupStatus(transactions),
    isExcerpt: !note && reasons.length === 0 && rows.length < (file?.filePayments ?? payments.length),
    reasons,
    note,
    transactions,
  }));
}

/** Builds the report on a file's messages as their own blocks left them. */
export const buildFirstReport = (messages: readonly ExecutedMessage[], directory: Directory): Work<StatusReport> =>
  flatMapWork(rowsOf(messages, directory), (rows) => buildReport(messages, rows));

/** Lists every field, because merging objects by spread is slow. */
export function statusOf(
  { instructionId, endToEndId, transactionId, uetr: id, statedUetr, note, recalled }: ReportedPayment,
  { status, reason, settlementDate, creditorStatus, cycle, pendingId, pending }: Outcome,
): TransactionStatus {
  const { uetr, paymentId } = shownIds(id, statedUetr);
  // biome-ignore format: references, then the outcome.
  return { instructionId, endToEndId, transactionId, uetr, paymentId, recalled,
    status, reason, settlementDate, creditorStatus, cycle, pendingId, pending, note };
}

/** No rejection, which a bank would read as "unpaid" while the other attempt may still settle. */
export const PENDING_COPY = {
  status: "PDNG",
  reason: { code: "DUPL", message: "this attempt pays nothing, but another with its UETR or reference is pending" },
} as const;

/** The ledger records a recall that has ended its payment as refused, because it is not delivered. Its bank has won. */
export function outcomeOfRefusal(reason: StatusReason): Outcome {
  if (reason.code === PENDING_COPY.reason.code) return PENDING_COPY;
  return { status: reason.code === "CNCL" ? "CNCL" : "RJCT", reason };
}

const DELIVERED = receiptCode("delivered");
const DUPLICATE_PENDING = receiptCode("duplicate-pending");

export function outcomeOfReceipt(code: number, reasonCode?: string): Outcome {
  if (code === DUPLICATE_PENDING) return PENDING_COPY;
  if (code === DELIVERED) return { status: "RCVD", reason: undefined };
  if (isPending(code)) return { status: "PDNG", reason: undefined, pending: waitingByReceipt(code) };
  return isRejection(code)
    ? { status: "RJCT", reason: reasonOf(code, reasonCode) }
    : { status: "ACSC", reason: undefined };
}

export function outcomeOfPending(payment: PendingPayment, waitState?: WaitState): Outcome {
  return {
    status: "PDNG",
    reason: undefined,
    pendingId: toHex(payment.id),
    pending: describeWaiting(payment, waitState),
  };
}

/** `currency`: ISO 4217 numeric code; without it there is no settlement date. */
export function outcomeOfResolution(
  directory: Directory | undefined,
  end: Omit<Resolved, "kind">,
  currency: number | undefined,
): Outcome {
  if (end.code !== 0) return outcomeOfReceipt(end.code, end.reasonCode);
  const settlementDate = directory && settlementDateOf(directory, currency, end);
  if (end.reasonCode === "") return { status: "ACSC", reason: undefined, settlementDate };
  return { status: "ACSC", reason: undefined, settlementDate, creditorStatus: acceptedWithoutPosting };
}

/** Returns the row of a pending payment after the block that has ended it. */
export function resolveRow(row: Row, end: Omit<Resolved, "kind">, directory: Directory): Row {
  const outcome = { ...outcomeOfResolution(directory, end, row.payment.currency), pendingId: row.outcome.pendingId };
  return { ...row, outcome, time: end.time ?? row.time };
}

/** Returns a file's status: the one that all payments share, `PART` if only some are rejected, else the earliest. */
export function groupStatus(transactions: readonly Pick<TransactionStatus, "status">[]): Status {
  if (transactions.length === 1) return transactions[0]!.status;
  const has = (wanted: Status) => transactions.some(({ status }) => status === wanted);
  const earliest = (["ACTC", "ACSP", "PDNG", "ACSC", "RCVD", "CNCL"] as const).find(has);
  if (earliest === undefined) return "RJCT";
  return has("RJCT") ? "PART" : earliest;
}

/** Reports to the creditor's bank on the requests with these MsgIds. `version` is a bank's claim. */
export function buildRequestReport(
  requestIds: readonly string[],
  version: string | undefined,
  time: number,
  transactions: readonly TransactionStatus[],
) {
  const messageId = requestIds.length === 1 ? requestIds[0] : undefined;
  return {
    messageId: deriveMessageId("O", `${requestIds}/${transactions.map(({ status }) => status)}`),
    time,
    version: /^pacs\.008\.001\.\d\d$/.exec(version ?? "")?.[0] ?? "pacs.008.001.08",
    original: { messageId },
    status: groupStatus(transactions),
    reasons: [],
    transactions,
  } satisfies StatusReport;
}
