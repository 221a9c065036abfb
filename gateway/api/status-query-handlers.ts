/** Status queries: of a file by message id, and of a payment by its keys. */
import { createHash } from "node:crypto";
import { GetMessageResponse_State as State } from "../../protocol/proto/validator/v1/validator_pb.js";
import { failOver } from "../chain/failover.ts";
import { archiveScope } from "../chain/message-lookup.ts";
import { type AgreedPayment, readPayment } from "../chain/payment-lookup.ts";
import type { RecentBlocks } from "../chain/recent-blocks.ts";
import type { StatusReport, TransactionStatus } from "../iso20022/pacs002-status-writer.ts";
import type { KeyProfile } from "../iso20022/payment-keys.ts";
import { normalizeUuid } from "../iso20022/uetr.ts";
import { runCooperatively } from "../runtime/fair-cpu-scheduler.ts";
import {
  type HttpResponse,
  jsonReport,
  problem,
  type ReserveCapacity,
  retryLater,
  xmlReport,
} from "../runtime/http-responses.ts";
import type { FilePayment, FileRecord, FileState } from "../store/file-record.ts";
import { matchesQuery } from "../store/file-record.ts";
import type { Store } from "../store/idempotency-store.ts";
import {
  type IdempotencyScope,
  NO_VERDICT,
  OVERRIDING_REASONS,
  reviewReport,
  wasSettled,
} from "../submission/idempotency.ts";
import { type RebuiltFile, rebuildFile, rebuildSettledMessage } from "../submission/rebuild-file-from-chain.ts";
import { reconcileUnpaid } from "../submission/reconciliation.ts";
import { buildStatusReport, groupStatus } from "../submission/status-report-builder.ts";
import type { Exchange } from "./exchange.ts";

/** Maximum messages of a file that are looked up at validators per query. */
const MAX_LOOKUPS = 8;
const QUERY_TIMEOUT_MS = 2_000;

/** One institution's request for a status. */
export interface StatusQuery extends IdempotencyScope {
  readonly store: Store;
  readonly recent: RecentBlocks;
  readonly bank: KeyProfile;
  readonly xml: boolean;
  readonly reserveCapacity: ReserveCapacity;
}

export async function runStatusQuery(
  { gateway, caller: { index: institution, institution: bank }, reserveCapacity }: Exchange,
  xml: boolean,
  handle: (query: StatusQuery) => Promise<HttpResponse>,
): Promise<HttpResponse> {
  const { store, recent } = gateway;
  const directory = gateway.directory();
  if (directory === undefined) return problem(503, "the gateway does not know the participants yet; try again");
  const query = {
    ...gateway.scopeOf(institution),
    timeoutMs: QUERY_TIMEOUT_MS,
    store,
    recent,
    bank,
    xml,
    reserveCapacity,
  };
  const answer = await handle(query);
  if (answer !== TRY_AGAIN || !query.archives?.length) return answer;
  // An archive that fails must not hide what validators or the store know. Without it, "not found" is no answer.
  const known = await handle({ ...query, archives: [] });
  return known.status === 200 ? known : answer;
}

export const TRY_AGAIN = retryLater(503, 1000, NO_VERDICT);
const TOO_MANY_UNREAD = retryLater(429, 1000, "too many answers have not been read");
/** Replaces a 404 for a file that is in the store: its sender might pay again under another message id. */
const NOT_ACCEPTED_YET = retryLater(503, 1000, "the file has come, but is not accepted yet: send it again, unchanged");

/** A file or one of its payments, with a report whose rejections are not reviewed yet. */
interface Found extends Pick<RebuiltFile, "record" | "parts"> {
  readonly report: StatusReport;
}

/** Returns the status of a file that the institution sent. */
export async function getFileStatus(query: StatusQuery, messageId: string): Promise<HttpResponse> {
  const { store, institution, reserveCapacity } = query;
  const own = await reportOnStored(query, await store.find(institution, messageId));
  if (own && "status" in own) return own;
  // Validators also refuse the copy of a file that has settled through another gateway, if its block is gone.
  if (own?.parts.some((part) => part.kind !== "refused" || part.code === "DU01")) return respond(query, own);
  const file = await rebuildFile(query, messageId, reserveCapacity);
  if (file === "full") return TOO_MANY_UNREAD;
  if (file === "missing") return TRY_AGAIN;
  // Validators may hold some messages of a file whose others they have not accepted.
  const isUndecided = file === undefined || file.parts.some(({ kind }) => kind === "pending");
  if (own === undefined && isUndecided && store.isOpen(institution, messageId)) return NOT_ACCEPTED_YET;
  if (file !== undefined) return respondFromChain(query, file);
  if (own !== undefined) return respond(query, own);
  const refused = (await store.search(institution, { messageId })).find(({ file }) => file.messages.length === 0);
  return refused ? getRefusalStatus(query, refused.file) : notFound(query, {}, "file of yours with this message id");
}

/** A file is not rejected as a whole while another gateway may still submit the rest of it. */
async function respondFromChain(query: StatusQuery, file: RebuiltFile): Promise<HttpResponse> {
  const found = await withReport(file);
  const mayContinue = file.record.payments.length !== file.total && Date.now() < file.record.expiry;
  return mayContinue && found.report.status === "RJCT" ? TRY_AGAIN : respond(query, found);
}

/**
 * Returns the status of a payment that the institution sent, or else received. It must have at least one key. A bank
 * passes a payment on under the UETR that it came with, so the incoming one must not answer for the outgoing one.
 * `isOwn`: the request is about a payment that the institution sent.
 */
export async function getPaymentStatus(scope: StatusQuery, asked: FilePayment, isOwn = false): Promise<HttpResponse> {
  const query = { ...scope, awaitsPending: true };
  const { store, institution } = query;
  const uetr = asked.uetr && normalizeUuid(asked.uetr);
  if (asked.uetr !== undefined && !uetr) return problem(400, "this is not a UETR");
  const wanted = { ...asked, uetr };
  const attempts = uetr === undefined ? [] : await store.search(institution, { uetr });
  // A refusal does not hide an attempt that may settle.
  const place =
    attempts.find(({ file, at }) => !file.payments[at]?.refused) ??
    attempts.find(({ file }) => file.messages.length > 0);
  const file = await reportOnStored(query, place?.file);
  if (file && "status" in file) return file;
  const own = file && place && narrow(file, place.at);
  if (own && own.report.status !== "RJCT") return respond(query, own, { uetr });

  // Another file may have made the payment: before this one, or since then and through any gateway.
  const sent = await readPayment(query, "sent", wanted, store.appliedHeight);
  if (sent === "no-quorum") return TRY_AGAIN;
  if (own && sent?.reason !== 0) return respondAboutPayment(query, own, uetr);
  const onChain = sent && (await findOnChain(query, wanted, sent));
  if (onChain === "full") return TOO_MANY_UNREAD;
  // A sender may have given one reference to two payments, of which the other one settled.
  const isOther = onChain && uetr === undefined && !matchesQuery(wanted, onChain.record.payments[0]!);
  if (isOther) return notFound(query, wanted, PAYMENT);
  if (onChain) return respondAboutPayment(query, onChain, uetr);
  if (sent?.reason === 0) return settledStatus(query, wanted, sent);

  if (place && store.isOpen(institution, place.file.messageId)) return NOT_ACCEPTED_YET;
  const refused = attempts.find((one) => one.file.messages.length === 0);
  if (refused) return getRefusalStatus(query, refused.file, refused.at);
  return getReceivedStatus(query, wanted, isOwn || sent !== undefined);
}

async function getReceivedStatus(query: StatusQuery, wanted: FilePayment, isOwn: boolean): Promise<HttpResponse> {
  const received = await readPayment(query, "received", wanted, query.store.appliedHeight);
  if (received === "no-quorum") return TRY_AGAIN;
  if (received?.reason !== 0) return notFound(query, wanted, PAYMENT);
  const [own] = (await wasSettled(query, [{ uetr: wanted.uetr, since: 0 }])) ?? [];
  if (own === undefined || own === "settled") return TRY_AGAIN;
  if (isOwn)
    return problem(422, "you received a payment with this reference; none that you sent is known to have settled");
  return settledStatus(query, wanted, received);
}

/** Repeats only the reference that the ledger matched: the others may be those of a different payment. */
function settledStatus(query: StatusQuery, wanted: FilePayment, agreed: AgreedPayment): Promise<HttpResponse> {
  const { uetr, reference, transactionId, endToEndId } = wanted;
  const second = query.bank.secondReference === "TxId" ? { transactionId } : { endToEndId };
  return ledgerStatus(query, uetr ? { uetr } : { reference, ...second }, { status: "ACSC", reason: undefined }, agreed);
}

/** DU01 rejects a message id without judging the payment, which may have settled at any earlier time. */
async function respondAboutPayment(query: StatusQuery, found: Found, uetr: string | undefined): Promise<HttpResponse> {
  if (found.report.transactions[0]?.reason?.code !== "DU01") return respond(query, found, { uetr });
  const payment = found.record.payments[0]!;
  const [verdict] = (await wasSettled(query, [{ ...payment, since: 0 }])) ?? [];
  if (verdict === undefined) return TRY_AGAIN;
  const reason = OVERRIDING_REASONS[verdict];
  return reason ? ledgerStatus(query, payment, { status: "RJCT", reason }) : respond(query, found, { uetr });
}

const PAYMENT = "payment from or to you with this reference";

/** Reports on a file that was refused before it reached the ledger, or on one refused payment. */
export async function getRefusalStatus(query: StatusQuery, file: FileRecord, at?: number): Promise<HttpResponse> {
  const record = at === undefined ? file : { ...file, digest: `${file.digest}/${at}`, payments: [file.payments[at]!] };
  if (!query.reserveCapacity(record.payments.length)) return TOO_MANY_UNREAD;
  const report = await runCooperatively(buildStatusReport(record, { parts: [] }, "now"));
  return respond(query, { record, parts: [], report });
}

async function respond(query: StatusQuery, { record, parts, report }: Found, more = {}): Promise<HttpResponse> {
  const reviewed = await reviewReport(query, record, report);
  if (reviewed === undefined) return TRY_AGAIN;
  const heights = parts.flatMap((part) => (part.kind === "settled" ? [part.height] : []));
  return query.xml ? xmlReport(200, reviewed) : jsonReport(200, reviewed, { ...more, heights });
}

/** The answer is the same whether or not another institution has such a payment, so its existence does not leak. */
async function notFound(query: StatusQuery, wanted: FilePayment, what: string): Promise<HttpResponse> {
  const questions = [{ uetr: wanted.uetr }, { reference: wanted.reference }].map((key) => ({ ...key, since: 0 }));
  const [byUetr, byReference] = (await wasSettled(query, questions)) ?? [];
  if (byUetr === undefined || byUetr === "settled") return TRY_AGAIN;
  if (byReference === "settled")
    return ledgerStatus(query, wanted, { status: "RJCT", reason: OVERRIDING_REASONS.settled });
  if (byUetr === "not-settled") return problem(404, `no ${what} has settled, or is known to this gateway`);
  return problem(410, `no ${what} has settled within the duplicate window; whether one did before is no longer known`);
}

/** Reports on a file of this gateway's store, or returns the response that asks for a retry. */
async function reportOnStored(
  query: StatusQuery,
  state: FileState | undefined,
): Promise<Found | HttpResponse | undefined> {
  if (state === undefined) return undefined;
  const options = { ...query, directory: () => query.directory, submitTimeoutMs: query.timeoutMs };
  if (!(await reconcileUnpaid(options, state, Date.now()))) return TRY_AGAIN;
  // A sender that sees "accepted" does not retry. Only the chain shows whether another gateway submitted the file.
  if (!state.answered && state.parts.every(({ kind }) => kind === "pending")) return undefined;
  if (!query.reserveCapacity(state.payments.length)) return TOO_MANY_UNREAD;
  const report = await runCooperatively(buildStatusReport(state, state, "now", await findOrderedParts(query, state)));
  return { record: state, parts: state.parts, report };
}

/** Finds a payment in its message, with the sender's references, if validators serve the message. */
async function findOnChain(
  query: StatusQuery,
  { uetr, reference }: FilePayment,
  { messageKey, reason }: AgreedPayment,
): Promise<Found | "full" | undefined> {
  const archive = archiveScope(query);
  const message =
    (await rebuildSettledMessage(query, messageKey, query.reserveCapacity)) ??
    (archive && (await rebuildSettledMessage(archive, messageKey, query.reserveCapacity)));
  if (message === undefined || message === "full") return message;
  const found = await withReport(message);
  const at = found.record.payments.findIndex(
    (payment, i) =>
      (uetr === undefined ? payment.reference === reference : payment.uetr === uetr) &&
      found.report.transactions[i]?.status === (reason === 0 ? "ACSC" : "RJCT"),
  );
  return at < 0 ? undefined : narrow(found, at);
}

async function withReport({ record, parts, unlisted, total }: RebuiltFile): Promise<Found> {
  const report = await runCooperatively(buildStatusReport(record, { parts }, "now"));
  const isComplete = record.payments.length === total;
  const others = isComplete || unlisted.length > 0 ? unlisted : (["RJCT"] as const);
  const onChain = groupStatus([...report.transactions, ...others.map((each) => ({ status: each }))]);
  // Only a message's content shows whether its gateway refused other payments of the file.
  const status = onChain === "ACSC" && !isComplete ? "ACSP" : onChain;
  const note = isComplete ? undefined : "payments that are not listed may not have reached the ledger: ask for each";
  // The chain does not say when the file came; it was shortly before its expiry.
  return {
    record: { ...record, received: record.expiry },
    parts,
    report: { ...report, time: Date.now(), status, note },
  };
}

/** Narrows a file to one payment. The report gets its own id, or banks would discard such reports as duplicates. */
function narrow({ record, parts, report }: Found, at: number): Found {
  const transactions = report.transactions.slice(at, at + 1);
  const id = createHash("sha256").update(`${report.messageId}/${at}`).digest("hex");
  return {
    record: { ...record, payments: record.payments.slice(at, at + 1) },
    parts,
    report: {
      ...report,
      messageId: `P${id.slice(0, 34)}`,
      status: groupStatus(transactions),
      note: undefined,
      transactions,
    },
  };
}

/** Finds pending messages that are already in a block. One validator's reply suffices for this intermediate status. */
async function findOrderedParts({ validators }: StatusQuery, state: FileState): Promise<(part: number) => boolean> {
  const ordered = new Set<number>();
  const pending = state.parts.flatMap((part, at) => (part.kind === "pending" ? [at] : [])).slice(0, MAX_LOOKUPS);
  await Promise.all(
    pending.map(async (part) => {
      const messageKey = Buffer.from(state.messages[part]!.key, "hex");
      const answer = await failOver(validators, part, ({ client }) =>
        client.getMessage({ institution: state.institution, messageKey }, { timeoutMs: QUERY_TIMEOUT_MS }),
      );
      if (answer?.state === State.ORDERED || answer?.state === State.SETTLED) ordered.add(part);
    }),
  );
  return (part) => ordered.has(part);
}

/** Reports from the ledger's keys alone, so with the references of the request. */
async function ledgerStatus(
  { xml, directory, institution }: StatusQuery,
  { uetr, reference, instructionId, endToEndId, transactionId }: FilePayment,
  outcome: Pick<TransactionStatus, "status" | "reason">,
  agreed?: AgreedPayment,
): Promise<HttpResponse> {
  const from = directory.institutions.get(agreed?.sender ?? institution)?.bic;
  const body = { uetr, ...outcome, heights: agreed ? [agreed.height] : [], from };
  if (!xml) return { status: 200, type: "application/json", body: `${JSON.stringify(body)}\n` };
  return xmlReport(200, {
    messageId: `L${outcome.status[0]}${(uetr ?? reference)?.replaceAll("-", "")}`,
    time: Date.now(),
    version: undefined,
    original: { messageId: undefined, creationTime: undefined, numberOfTransactions: undefined, controlSum: undefined },
    status: outcome.status,
    reasons: [],
    note: agreed && agreed.sender !== institution ? `you received this payment from ${from}` : undefined,
    transactions: [{ instructionId, endToEndId, transactionId, uetr, ...outcome }],
  });
}
