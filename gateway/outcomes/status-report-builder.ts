/** Makes status reports from a file's record and the state of its messages. */

import { hash } from "node:crypto";
import { mapSliced, type Work } from "../../lib/async/slices.ts";
import { toHex } from "../../protocol/codec/binary-reader-writer.ts";
import { acceptedWithoutPosting } from "../../protocol/codec/decision-record.ts";
import { pendingId } from "../../protocol/codec/pending-payment.ts";
import { isPending, isRejection, receiptCode } from "../../protocol/ledger/state/receipt-codes.ts";
import type { PendingPayment, Resolution } from "../../protocol/proto/validator/v1/validator_pb.js";
import { HELD, NO_RECEIPT, REFUSED, receiptAt, UNDER_REVIEW } from "../chain/message-outcome.ts";
import type { Directory } from "../chain/participant-directory.ts";
import { reasonOf } from "../chain/receipt-reason-codes.ts";
import type { Resolved } from "../chain/recent-blocks.ts";
import { settlementDateOf } from "../chain/settlement-date.ts";
import { deriveMessageId } from "../iso20022/envelope.ts";
import { formatTime } from "../iso20022/field-validation.ts";
import type { RecordedReferences } from "../iso20022/payment-ids.ts";
import { REASONS } from "../iso20022/reason-codes.ts";
import type { Status, StatusReport, TransactionStatus } from "../iso20022/writers/pacs002-status.ts";
import type { FilePayment, FileRecord } from "../store/file-record.ts";
import { isFenced, type MessageState } from "../store/message-state.ts";

/** The time that a report describes: the file's acceptance, now, or its execution as predicted by a dry run. */
export type ReportTime = "accepted" | "now" | "dry-run";

/** True when a pending message is in a block already; callers that need to know ask a validator. */
export type IsOrdered = (part: number) => boolean;

/** Without a directory, the report has no settlement dates. */
type MessageStates = { readonly parts: readonly MessageState[]; readonly directory?: Directory | undefined };

/** Reports on a recorded file. The report for `accepted` never changes. */
export function buildStatusReport(
  record: FileRecord,
  file: MessageStates,
  moment: ReportTime,
  isOrdered?: IsOrdered,
): Work<StatusReport> {
  const { payments, messages } = record;
  // The states are copied, so that changes during the work do not mix into this report.
  const parts = file.parts.slice();
  let part = 0;
  let first = 0;
  let statuses = "";
  function statusAt(at: number): TransactionStatus {
    while (at - first >= (messages[part]?.count ?? Number.POSITIVE_INFINITY)) first += messages[part++]!.count;
    const payment = payments[at]!;
    const state = parts[part];
    const reason = refusalOf(payment, state, at - first);
    const outcome = reason
      ? ({ status: "RJCT", reason } as const)
      : state?.kind === "settled" && moment === "now"
        ? outcomeInBlock(state, messages[part]?.hash ?? "", at - first, payment.currency, file.directory)
        : outcomeOf(state, at - first, moment, isOrdered?.(part));
    statuses += outcome.status;
    // Hashing those of a large file at once would take many time slices.
    if (statuses.length > 4_096) statuses = hash("sha256", statuses);
    // Later reports are the same at every gateway, and only this one has the note.
    return statusOf(payment, outcome, moment === "now" || reason ? undefined : payment.note);
  }
  return mapSliced(payments.length, statusAt, (transactions) =>
    moment === "accepted"
      ? reportOn(record, moment, record.received, transactions)
      : reportOn(record, statuses, parts.reduce(laterChange, record.received), transactions),
  );
}

/** Lists every field, because merging objects by spread is slow. */
export function statusOf(
  { instructionId, endToEndId, transactionId, uetr, statedUetr }: RecordedReferences,
  { status, reason, settlementDate, creditorStatus, pendingId, pending }: Outcome,
  note?: string,
): TransactionStatus {
  // biome-ignore format: references, then the outcome.
  return { instructionId, endToEndId, transactionId, uetr, statedUetr,
    status, reason, settlementDate, creditorStatus, pendingId, pending, note };
}

/** Returns why the copy that was executed refused a payment. Without a message, the record's own reason stands. */
function refusalOf({ refused }: FilePayment, state: MessageState | undefined, position: number) {
  if (state === undefined) return refused;
  if (state.kind !== "settled") return state.kind === "expired" ? refused : undefined;
  const code = receiptAt(state, position);
  if (code === REFUSED) return state.refusals?.[position] ?? refused ?? reasonOf(code);
  return code === NO_RECEIPT ? refused : undefined;
}

export type Outcome = Pick<
  TransactionStatus,
  "status" | "reason" | "settlementDate" | "creditorStatus" | "cycle" | "pendingId" | "pending"
>;

const FENCED: Outcome = {
  status: "PDNG",
  reason: {
    code: "NARR",
    message: "not executed, as your institution has moved to another shard: send the file again, unchanged",
  },
};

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
  const settlementDate = directory && settlementDateOf(directory, currency, end);
  if (end.reasonCode === "") return { status: "ACSC", reason: undefined, settlementDate };
  return { status: "ACSC", reason: undefined, settlementDate, creditorStatus: acceptedWithoutPosting };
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

function outcomeOf(part: MessageState | undefined, position: number, moment: ReportTime, isOrdered = false): Outcome {
  if (part?.kind === "refused") return { status: "RJCT", reason: { code: part.code, message: part.message } };
  if (part === undefined || moment === "accepted") return { status: "ACTC", reason: undefined };
  if (isFenced(part)) return FENCED;
  switch (part.kind) {
    case "lapsed":
    case "pending":
      return { status: isOrdered ? "ACSP" : "ACTC", reason: undefined };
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
  if (transactions.length === 1) return transactions[0]!.status;
  const has = (wanted: Status) => transactions.some(({ status }) => status === wanted);
  const earliest = (["ACTC", "ACSP", "PDNG", "ACSC"] as const).find(has);
  if (earliest === undefined) return "RJCT";
  return has("RJCT") ? "PART" : earliest;
}

/** Reports on `count` payments of a settled message, from the one with the number `first`. `record` has that message. */
export function buildExcerptReport(
  record: FileRecord,
  state: MessageState & { readonly kind: "settled" },
  { first, count }: { readonly first: number; readonly count: number },
  directory: Directory,
): Work<StatusReport> {
  function statusAt(at: number): TransactionStatus {
    const payment = record.payments[first + at]!;
    const reason = refusalOf(payment, state, first + at);
    if (reason) return statusOf(payment, { status: "RJCT", reason });
    return statusOf(payment, outcomeInBlock(state, record.messages[0]!.hash, first + at, payment.currency, directory));
  }
  return mapSliced(count, statusAt, (all) => reportOn(record, `${count} from ${first}`, state.time, all));
}

/** Reports on the payments of one message that a block has resolved. `record` has those payments alone. */
export function buildResolutionReport(
  record: FileRecord,
  resolutions: readonly Resolution[],
  { height, time }: { readonly height: number; readonly time: number },
  directory: Directory,
): Work<StatusReport> {
  function statusAt(at: number): TransactionStatus {
    const { code, reasonCode } = resolutions[at]!;
    const payment = record.payments[at]!;
    return statusOf(payment, outcomeOfResolution(directory, { height, time, code, reasonCode }, payment.currency));
  }
  return mapSliced(resolutions.length, statusAt, (all) => reportOn(record, `resolved in ${height}`, time, all));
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
    messageId: deriveMessageId("S", `${institution}/${digest}/${statuses}/${messageId}`),
    time,
    version,
    original: { messageId, creationTime, numberOfTransactions, controlSum },
    status: groupStatus(transactions),
    reasons: [],
    transactions,
  };
}

const laterChange = (time: number, state: MessageState): number =>
  "time" in state ? Math.max(time, state.time) : time;
