/** Makes status reports from a file's record and the state of its messages. */

import { hash } from "node:crypto";
import { toHex } from "../../protocol/codec/binary-reader-writer.ts";
import { pendingId } from "../../protocol/codec/pending-payment.ts";
import { isPending, isRejection, receiptCode } from "../../protocol/ledger/payments/receipt-codes.ts";
import type { PendingPayment, Resolution } from "../../protocol/proto/validator/v1/validator_pb.js";
import { HELD, NO_RECEIPT, REFUSED, receiptAt, UNDER_REVIEW } from "../chain/message-outcome.ts";
import type { Directory } from "../chain/participant-directory.ts";
import { reasonOf } from "../chain/receipt-reason-codes.ts";
import type { Resolved } from "../chain/recent-blocks.ts";
import { settlementDateOf } from "../chain/settlement-date.ts";
import { formatTime } from "../iso20022/field-validation.ts";
import { REASONS } from "../iso20022/reason-codes.ts";
import type { Status, StatusReport, TransactionStatus } from "../iso20022/writers/pacs002-status.ts";
import type { FilePayment, FileRecord } from "../store/file-record.ts";
import type { MessageState } from "../store/message-state.ts";

/** The time that a report describes: the file's acceptance, now, or its execution as predicted by a dry run. */
export type ReportTime = "accepted" | "now" | "dry-run";

/** True when a pending message is in a block already; callers that need to know ask a validator. */
export type IsOrdered = (part: number) => boolean;

/** Without a directory, the report has no settlement dates. */
type MessageStates = { readonly parts: readonly MessageState[]; readonly directory?: Directory | undefined };

/** Reports on a recorded file. The report for `accepted` never changes. */
export function* buildStatusReport(
  record: FileRecord,
  file: MessageStates,
  moment: ReportTime,
  isOrdered: IsOrdered = () => false,
): Generator<void, StatusReport> {
  // The state is copied, so that changes during the work do not mix into this report.
  const state = { parts: [...file.parts], directory: file.directory };
  const transactions: TransactionStatus[] = [];
  let statuses = "";
  for (const transaction of transactionsOf(record, state, moment, isOrdered)) {
    if (transactions.length > 0) yield;
    transactions.push(transaction);
    statuses += transaction.status;
    // Hashing those of a large file at once would take many time slices.
    if (statuses.length > 4_096) statuses = hash("sha256", statuses);
  }
  if (moment === "accepted") return reportOn(record, moment, record.received, transactions);
  return reportOn(record, statuses, lastChange(record, state), transactions);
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
    const { instructionId, endToEndId, transactionId, uetr, statedUetr } = payment;
    while (position >= (record.messages[part]?.count ?? Number.POSITIVE_INFINITY)) {
      part += 1;
      position = 0;
    }
    const own = state.parts[part];
    const reason = refusalOf(payment, own, position);
    const outcome = reason
      ? ({ status: "RJCT", reason } as const)
      : own?.kind === "settled" && moment === "now"
        ? outcomeInBlock(own, record.messages[part]?.hash ?? "", position, payment.currency, state.directory)
        : outcomeOf(own, position, moment, () => isOrdered(part));
    // Later reports are the same at every gateway, and only this one has the note.
    const note = moment === "now" || reason ? undefined : payment.note;
    yield { instructionId, endToEndId, transactionId, uetr, statedUetr, ...outcome, note };
    position += 1;
  }
}

/** Returns why the copy that was executed refused a payment. Without a message, the record's own reason stands. */
function refusalOf({ refused }: FilePayment, state: MessageState | undefined, position: number) {
  if (state === undefined) return refused;
  if (state.kind !== "settled") return state.kind === "expired" ? refused : undefined;
  const code = receiptAt(state, position);
  if (code === REFUSED) return state.refusals?.[position] ?? refused ?? reasonOf(code);
  return code === NO_RECEIPT ? refused : undefined;
}

export type Outcome = Pick<TransactionStatus, "status" | "reason" | "settlementDate" | "pendingId" | "pending">;

export const INDETERMINATE: Outcome = {
  status: "ACTC",
  reason: {
    code: "NARR",
    message:
      "whether it settled before it expired is no longer known: look it up in the audit trail before you send it again",
  },
};

/** No rejection, which a bank would read as "unpaid" while the other attempt may still settle. */
export const PENDING_COPY = {
  status: "PDNG",
  reason: { code: "DUPL", message: "this attempt pays nothing, but another with its UETR or reference is pending" },
} as const;

const DUPLICATE_PENDING = receiptCode("duplicate-pending");

const WAITS_FOR = { [HELD]: "decision", [receiptCode("queued")]: "funds", [UNDER_REVIEW]: "review" } as const;
const waitsFor = (code: number) => WAITS_FOR[code] ?? "date";

function outcomeOfReceipt(code: number, reasonCode?: string): Outcome {
  if (code === DUPLICATE_PENDING) return PENDING_COPY;
  if (isPending(code)) return { status: "PDNG", reason: undefined, pending: { waitsFor: waitsFor(code) } };
  return isRejection(code)
    ? { status: "RJCT", reason: reasonOf(code, reasonCode) }
    : { status: "ACSC", reason: undefined };
}

export function outcomeOfPending({ id, reason, deadline }: PendingPayment): Outcome {
  const pending = { waitsFor: waitsFor(reason), deadline: formatTime(Number(deadline)) } as const;
  return { status: "PDNG", reason: undefined, pendingId: toHex(id), pending };
}

/** `currency`: ISO 4217 numeric code; without it there is no settlement date. */
export function outcomeOfResolution(
  directory: Directory | undefined,
  end: Omit<Resolved, "kind">,
  currency: number | undefined,
): Outcome {
  if (end.code !== 0) return outcomeOfReceipt(end.code, end.reasonCode);
  return { status: "ACSC", reason: undefined, settlementDate: directory && settlementDateOf(directory, currency, end) };
}

function outcomeInBlock(
  state: MessageState & { readonly kind: "settled" },
  hash: string,
  position: number,
  currency: number | undefined,
  directory: Directory | undefined,
): Outcome {
  const code = receiptAt(state, position);
  const { height, time, adopted } = state;
  const outcome = outcomeOfResolution(
    directory,
    { height, time: adopted ? undefined : time, code, reasonCode: "" },
    currency,
  );
  return isPending(code)
    ? { ...outcome, pendingId: toHex(pendingId(Buffer.from(adopted ?? hash, "hex"), position)) }
    : outcome;
}

function outcomeOf(
  part: MessageState | undefined,
  position: number,
  moment: ReportTime,
  ordered: () => boolean,
): Outcome {
  if (part?.kind === "refused") return { status: "RJCT", reason: { code: part.code, message: part.message } };
  if (part === undefined || moment === "accepted") return { status: "ACTC", reason: undefined };
  switch (part.kind) {
    case "lapsed":
    case "pending":
      return { status: ordered() ? "ACSP" : "ACTC", reason: undefined };
    case "indeterminate":
      return INDETERMINATE;
    case "expired":
      return { status: "RJCT", reason: { code: "AB03", message: REASONS.AB03 } };
    case "settled": {
      const predicted = outcomeOfReceipt(receiptAt(part, position));
      return predicted.reason ? predicted : { ...predicted, status: "ACTC" };
    }
  }
}

/** Returns a file's status: the one that all payments share, `PART` if only some are rejected, else the earliest. */
export function groupStatus(transactions: readonly Pick<TransactionStatus, "status">[]): Status {
  const has = (wanted: Status) => transactions.some(({ status }) => status === wanted);
  const earliest = (["ACTC", "ACSP", "PDNG", "ACSC"] as const).find(has);
  if (earliest === undefined) return "RJCT";
  return has("RJCT") ? "PART" : earliest;
}

/** Reports on the payments of one message that a block has resolved. `record` has those payments alone. */
export function* buildResolutionReport(
  record: FileRecord,
  resolutions: readonly Resolution[],
  { height, time }: { readonly height: number; readonly time: number },
  directory: Directory,
): Generator<void, StatusReport> {
  const transactions: TransactionStatus[] = [];
  for (const [at, { code, reasonCode }] of resolutions.entries()) {
    const { instructionId, endToEndId, transactionId, uetr, statedUetr, currency } = record.payments[at]!;
    const outcome = outcomeOfResolution(directory, { height, time, code, reasonCode }, currency);
    transactions.push({ instructionId, endToEndId, transactionId, uetr, statedUetr, ...outcome });
    yield;
  }
  return reportOn(record, `resolved in ${height}`, time, transactions);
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
    messageId: `O${hash("sha256", `${requestIds}/${transactions.map(({ status }) => status)}`).slice(0, 34)}`,
    time,
    version: /^pacs\.008\.001\.\d\d$/.exec(version ?? "")?.[0] ?? "pacs.008.001.08",
    original: { messageId, creationTime: undefined, numberOfTransactions: undefined, controlSum: undefined },
    status: groupStatus(transactions),
    reasons: [],
    transactions,
  } satisfies StatusReport;
}

/** Derives the id from the file and, where they may change, its payments' statuses: equal reports have equal ids. */
function reportOn(record: FileRecord, statuses: string, time: number, transactions: TransactionStatus[]): StatusReport {
  const { institution, messageId, digest, version } = record;
  const { creationTime, numberOfTransactions, controlSum } = record.original;
  return {
    messageId: `S${hash("sha256", `${institution}/${digest}/${statuses}/${messageId}`).slice(0, 34)}`,
    time,
    version,
    original: { messageId, creationTime, numberOfTransactions, controlSum },
    status: groupStatus(transactions),
    reasons: [],
    transactions,
  };
}

function lastChange(record: FileRecord, state: MessageStates): number {
  let time = record.received;
  for (const part of state.parts)
    if (part.kind === "settled" || part.kind === "expired") time = Math.max(time, part.time);
  return time;
}
