/** Status queries: of a file by message id, and of a payment by UETR. */
import { createHash } from "node:crypto";
import { GetMessageResponse_State as State } from "../../protocol/proto/validator/v1/validator_pb.js";
import type { Directory } from "../chain/participant-directory.ts";
import { type AgreedPayment, readReceivedPayment, readSentPayment } from "../chain/payment-lookup.ts";
import { quorumRead } from "../chain/quorum-read.ts";
import { reasonOf } from "../chain/receipt-reason-codes.ts";
import { readFromAny, type Validator } from "../chain/validator-client.ts";
import { lastCursorOfBlock } from "../delivery/feed.ts";
import type { StatusReport, TransactionStatus } from "../iso20022/pacs002-status-writer.ts";
import { normalizeUuid, uuidToBytes } from "../iso20022/uetr.ts";
import { runCooperatively } from "../runtime/fair-cpu-scheduler.ts";
import {
  type HttpResponse,
  jsonReport,
  problem,
  type ReserveCapacity,
  retryLater,
  xmlReport,
} from "../runtime/http-responses.ts";
import type { FileState } from "../store/file-states.ts";
import type { FileRecord } from "../store/journal-record-types.ts";
import { type RebuiltFile, rebuildFile, rebuildSettledMessage } from "../submission/rebuild-file-from-chain.ts";
import { reconcileAbandoned } from "../submission/reconciliation.ts";
import { buildStatusReport, groupStatus } from "../submission/status-report-builder.ts";
import type { GatewayContext } from "./handler-context.ts";

/** Maximum messages of a file that are looked up at validators per query. */
const MAX_LOOKUPS = 8;
const QUERY_TIMEOUT_MS = 2_000;

/** Returns the status of a file that the institution sent. */
export async function getFileStatus(
  gateway: GatewayContext,
  institution: number,
  messageId: string,
  xml: boolean,
  reserveCapacity: ReserveCapacity,
): Promise<HttpResponse> {
  const own = await reportFromStore(gateway, institution, messageId, reserveCapacity);
  if (own === "full") return TOO_MANY_UNREAD;
  if (own === undefined) {
    const response = await fileStatusFromChain(gateway, institution, messageId, xml, reserveCapacity);
    return response.status === 404 && gateway.store.isOpen(institution, messageId) ? NOT_ACCEPTED_YET : response;
  }
  return xml ? xmlReport(200, own.report) : jsonReport(200, own.report, settledAt(own.state));
}

const TOO_MANY_UNREAD = retryLater(429, 1000, "too many answers have not been read");
/** Replaces a 404 for a file that is in the store: its sender might pay again under another message id. */
const NOT_ACCEPTED_YET = retryLater(503, 1000, "the file has come, but is not accepted yet: send it again, unchanged");

/** Returns the current report on a file in this gateway's store; `full` without capacity for its payments. */
async function reportFromStore(
  gateway: GatewayContext,
  institution: number,
  messageId: string,
  reserveCapacity: ReserveCapacity,
): Promise<{ readonly state: FileState; readonly report: StatusReport } | "full" | undefined> {
  const found = await gateway.store.find(institution, messageId);
  const state =
    found && (await reconcileAbandoned({ ...gateway, submitTimeoutMs: QUERY_TIMEOUT_MS }, found, Date.now()));
  if (state === undefined) return undefined;
  // A sender that sees "accepted" does not retry. Only the chain shows whether another gateway submitted the file.
  if (!state.answered && state.parts.every(({ kind }) => kind === "pending")) return undefined;
  if (!reserveCapacity(state.payments)) return "full";
  const record = await gateway.store.loadRecord(state);
  if (record === undefined) return undefined;
  const isOrdered = await findOrderedParts(gateway, record, state);
  return { state, report: await runCooperatively(buildStatusReport(record, state, "now", isOrdered)) };
}

/** Returns the status of a file of another gateway: settled messages as on the chain, pending ones as accepted. */
async function fileStatusFromChain(
  gateway: GatewayContext,
  institution: number,
  messageId: string,
  xml: boolean,
  reserveCapacity: ReserveCapacity,
): Promise<HttpResponse> {
  const directory = gateway.directory();
  if (directory === undefined) return problem(503, "the gateway does not know the participants yet; try again");
  const scope = { validators: gateway.validators, directory, institution, timeoutMs: QUERY_TIMEOUT_MS };
  const file = await rebuildFile(scope, messageId, reserveCapacity);
  if (file === undefined) return problem(404, "no file of this message id came from you");
  if (file === "full") return TOO_MANY_UNREAD;
  if (file === "missing") return problem(503, "too few validators can report on the file now; try again");
  const report = await runCooperatively(buildStatusReport(file.record, file, "now"));
  const waiting = file.parts.flatMap(({ kind }) => (kind === "pending" ? [{ status: "ACTC" as const }] : []));
  const whole = { ...report, time: Date.now(), status: groupStatus([...report.transactions, ...waiting]) };
  return xml ? xmlReport(200, whole) : jsonReport(200, whole, settledAt(file));
}

/** Returns the status of a payment that the institution sent or received. */
export async function getPaymentStatus(
  gateway: GatewayContext,
  institution: number,
  text: string,
  xml: boolean,
  reserveCapacity: ReserveCapacity,
): Promise<HttpResponse> {
  const uetr = normalizeUuid(text);
  if (uetr === undefined) return problem(400, "this is not a UETR");
  const found = gateway.store.findByUetr(uetr);
  if (found?.institution === institution) {
    const own = await reportFromStore(gateway, institution, found.messageId, reserveCapacity);
    if (own === "full") return TOO_MANY_UNREAD;
    const isRejected = own?.report.transactions[found.payment]?.status === "RJCT";
    // Another file may have made the payment: before this one, or since then and through any gateway.
    if (own && !(isRejected && (await isPaymentSettled(gateway, institution, uetr))))
      return singleReport(own.report, found.payment, { uetr, ...settledAt(own.state) }, xml);
  }
  const response = await paymentStatusFromLedger(gateway, institution, uetr, xml, reserveCapacity);
  const isOpen = found?.institution === institution && gateway.store.isOpen(institution, found.messageId);
  return response.status === 404 && isOpen ? NOT_ACCEPTED_YET : response;
}

/** Returns whether the ledger made the payment that the institution sent, under whatever message id. */
async function isPaymentSettled(gateway: GatewayContext, institution: number, uetr: string): Promise<boolean> {
  const directory = gateway.directory();
  const sent = directory && (await readSentPayment(gateway.validators, directory, institution, uuidToBytes(uetr)));
  return sent?.reason === 0;
}

/** Narrows a report to one payment. It gets its own id, or banks would discard such reports as duplicates. */
function singleReport(report: StatusReport, payment: number, more: { readonly uetr: string }, xml: boolean) {
  const transactions = report.transactions.slice(payment, payment + 1);
  const id = createHash("sha256").update(`${report.messageId}/${payment}`).digest("hex");
  const single = { ...report, messageId: `P${id.slice(0, 34)}`, status: groupStatus(transactions), transactions };
  return xml ? xmlReport(200, single) : jsonReport(200, single, more);
}

function settledAt(state: Pick<FileState, "parts">): { heights: readonly number[] } {
  return { heights: state.parts.flatMap((part) => (part.kind === "settled" ? [part.height] : [])) };
}

/** Finds pending messages that are already in a block. One validator's reply suffices for this intermediate status. */
async function findOrderedParts(
  { validators }: GatewayContext,
  record: FileRecord,
  state: FileState,
): Promise<(part: number) => boolean> {
  const ordered = new Set<number>();
  const pending = state.parts.flatMap((part, at) => (part.kind === "pending" ? [at] : [])).slice(0, MAX_LOOKUPS);
  await Promise.all(
    pending.map(async (part) => {
      const messageKey = Buffer.from(record.messages[part]!.key, "hex");
      const answer = await readFromAny(validators, part, ({ client }) =>
        client.getMessage({ institution: record.institution, messageKey }, { timeoutMs: QUERY_TIMEOUT_MS }),
      );
      if (answer?.state === State.ORDERED || answer?.state === State.SETTLED) ordered.add(part);
    }),
  );
  return (part) => ordered.has(part);
}

/** The same whether or not another institution has such a payment, so that its existence does not leak. */
const PAYMENT_NOT_FOUND =
  "no payment of yours has this UETR; payments to you are found in blocks that validators still keep";

/** Returns the status of a payment without a local record, by quorum read. */
async function paymentStatusFromLedger(
  gateway: GatewayContext,
  caller: number,
  uetr: string,
  xml: boolean,
  reserveCapacity: ReserveCapacity,
): Promise<HttpResponse> {
  const directory = gateway.directory();
  if (directory === undefined) return problem(503, "the gateway does not know the participants yet; try again");
  const bytes = uuidToBytes(uetr);
  const sent = await readSentPayment(gateway.validators, directory, caller, bytes);
  const own = sent && (await reportFromChain(gateway, directory, caller, sent, reserveCapacity));
  if (own === "full") return TOO_MANY_UNREAD;
  const at = own?.record.payments.findIndex((payment) => payment.uetr === uetr) ?? -1;
  if (own !== undefined && at >= 0) return singleReport(own.report, at, { uetr, ...settledAt(own) }, xml);
  const answer = sent ?? (await readReceivedPayment(gateway.validators, directory, caller, bytes));
  if (answer === "no-quorum") return problem(503, "too few validators can look for a payment to you now");
  if (answer === undefined) return problem(404, PAYMENT_NOT_FOUND);
  const status =
    answer.reason === 0
      ? ({ status: "ACSC", reason: undefined } as const)
      : ({ status: "RJCT", reason: reasonOf(answer.reason) } as const);
  if (xml) return xmlReport(200, ledgerReport(uetr, status));
  const body = { uetr, ...status, heights: [answer.height], from: directory.institutions.get(answer.sender)?.bic };
  return { status: 200, type: "application/json", body: `${JSON.stringify(body)}\n` };
}

/** Returns the report on the payment's message, with the sender's references, if validators serve the message. */
async function reportFromChain(
  { validators }: GatewayContext,
  directory: Directory,
  institution: number,
  { messageKey }: AgreedPayment,
  reserveCapacity: ReserveCapacity,
): Promise<(RebuiltFile & { readonly report: StatusReport }) | "full" | undefined> {
  const scope = { validators, directory, institution, timeoutMs: QUERY_TIMEOUT_MS };
  const message = await rebuildSettledMessage(scope, messageKey, reserveCapacity);
  if (message === "full") return "full";
  if (message === undefined || message === "missing") return undefined;
  const report = await runCooperatively(buildStatusReport(message.record, message, "now"));
  return { ...message, report: { ...report, time: Date.now() } };
}

/** Makes a report from the ledger alone, which knows only the payment's UETR. */
function ledgerReport(uetr: string, outcome: Pick<TransactionStatus, "status" | "reason">): StatusReport {
  const none = { instructionId: undefined, endToEndId: undefined, transactionId: undefined };
  return {
    messageId: `L${uetr.replaceAll("-", "")}`,
    time: Date.now(),
    version: undefined,
    original: { messageId: undefined, creationTime: undefined, numberOfTransactions: undefined, controlSum: undefined },
    status: outcome.status,
    reasons: [],
    transactions: [{ ...none, uetr, ...outcome }],
  };
}

/** Maximum height difference between a validator and the gateway that issued a cursor. */
const MAX_HEIGHT_SKEW = 1_000;

/** True if a feed cursor points beyond the chain's current height. */
export async function isEarlierChainCursor(
  gateway: GatewayContext,
  institution: number,
  cursor: number,
): Promise<boolean> {
  const isBeyond = (height: number) => cursor > lastCursorOfBlock(height + MAX_HEIGHT_SKEW);
  const directory = gateway.directory();
  if (directory === undefined || !isBeyond(gateway.store.appliedHeight)) return false;
  // This gateway itself may be far behind, as after its start.
  const query = async ({ getAccounts }: Validator["client"]) =>
    isBeyond(Number((await getAccounts({ institution }, { timeoutMs: QUERY_TIMEOUT_MS })).height));
  return (await quorumRead(gateway.validators, directory, query, String)) === true;
}
