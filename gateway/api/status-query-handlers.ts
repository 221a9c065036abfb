/** Status queries: of a file by message id, and of a payment by its ids. */

import { failOver } from "../../client/failover.ts";
import { isBelieved } from "../../client/trust.ts";
import { toHex } from "../../protocol/codec/binary-reader-writer.ts";
import { readRecord } from "../../protocol/codec/payment-message.ts";
import { isPending, isRejection } from "../../protocol/ledger/state/receipt-codes.ts";
import { GetMessageResponse_State as State } from "../../protocol/proto/validator/v1/validator_pb.js";
import { isUnavailable, type Unavailable } from "../chain/chains.ts";
import { archiveScope } from "../chain/message-lookup.ts";
import { HELD, isRefusal } from "../chain/message-outcome.ts";
import { shardOf } from "../chain/participant-directory.ts";
import { type AgreedPayment, readPayment } from "../chain/payment-lookup.ts";
import { isOfFile } from "../chain/signed-message-builder.ts";
import { deriveMessageId } from "../iso20022/envelope.ts";
import type { IdProfile } from "../iso20022/payment-ids.ts";
import { normalizeUuid } from "../iso20022/uetr.ts";
import type { StatusReport, TransactionStatus } from "../iso20022/writers/pacs002-status.ts";
import {
  askOtherHomes,
  type IdempotencyScope,
  NO_VERDICT,
  overridingOutcome,
  reviewReport,
  wasSettled,
} from "../outcomes/idempotency.ts";
import { type RebuiltFile, rebuildFile, rebuildSettledMessage } from "../outcomes/rebuild-file-from-chain.ts";
import { reconcileIndeterminate } from "../outcomes/reconciliation.ts";
import {
  buildStatusReport,
  groupStatus,
  type Outcome,
  outcomeOfPending,
  outcomeOfResolution,
  PENDING_COPY,
} from "../outcomes/status-report-builder.ts";
import { runCooperatively } from "../runtime/fair-cpu-scheduler.ts";
import {
  type HttpResponse,
  jsonReport,
  problem,
  type ReserveCapacity,
  retryLater,
  xmlReport,
} from "../runtime/http-responses.ts";
import { mayHavePaid, type SearchScope } from "../search/known-payment.ts";
import type { FilePayment, FileRecord, FileState } from "../store/file-record.ts";
import { matchesQuery } from "../store/file-record.ts";
import type { Store } from "../store/idempotency-store.ts";
import { hasLapsed } from "../store/message-state.ts";
import type { NettedOutcomes, NettingBooks } from "../submission/attempt.ts";
import { type ResolvedReport, resolveReport } from "../submission/pending-status.ts";
import type { Exchange } from "./exchange.ts";
import { type GatewayContext, searchScopeFor } from "./handler-context.ts";
import { type TimelineStep, timelineInFile, timelineOnLedger } from "./payment-timeline.ts";

/** Maximum messages of a file that are looked up at validators per query. */
const MAX_LOOKUPS = 8;
const QUERY_TIMEOUT_MS = 2_000;

/** One institution's request for a status. */
export interface StatusQuery extends SearchScope {
  readonly store: Store;
  readonly books: NettingBooks | undefined;
  readonly otherHomes?: IdempotencyScope["otherHomes"];
  /** The chain has never been the bank's home, so it is asked only what the bank has received. */
  readonly isAway?: boolean;
  /** Other homes have yet to be asked for a sent payment, so a received one is no answer. */
  readonly isSentOnly?: boolean;
  readonly bank: IdProfile;
  readonly xml: boolean;
  readonly reserveCapacity: ReserveCapacity;
  /** The institution's own MsgId, if a request for a payment names one. */
  readonly attempt?: string | undefined;
}

type Handle = (query: StatusQuery) => Promise<HttpResponse>;

export const runFileQuery = (exchange: Exchange, xml: boolean, messageId: string): Promise<HttpResponse> =>
  runStatusQuery(exchange, xml, (query) => getFileStatus(query, messageId), true);

/**
 * Asks the bank's home, then its former homes, until one knows. Unless `isOwn`, the other chains follow: a received
 * payment has settled in its sender's home. "Not found" needs the answers of all.
 */
export async function runStatusQuery(exchange: Exchange, xml: boolean, handle: Handle, isOwn = false) {
  const { chains } = exchange.gateway;
  const homes = chains.allHomesOf(exchange.caller.index);
  async function askInTurn(asked: Iterable<GatewayContext | Unavailable>, isSentOnly: boolean) {
    let denial: HttpResponse | undefined;
    for (const chain of asked) {
      const more = { isSentOnly, isAway: !homes.includes(chain) };
      const answer = isUnavailable(chain)
        ? retryLater(503, 1000, chain.reason)
        : await askChain(chain, exchange, xml, (query) => handle({ ...query, ...more }));
      const isOpen = isUnavailable(chain) || answer === PAID_ELSEWHERE || isDenial(answer);
      if (!isOpen) return answer;
      // A higher status denies less.
      if (answer.status > (denial?.status ?? 0)) denial = answer;
    }
    return denial!;
  }
  if (isOwn) return askInTurn(homes, false);
  // A received payment must not answer for a sent one with the same UETR, in whichever home that is.
  const sent = homes.length > 1 || homes.some(isUnavailable) ? await askInTurn(homes, true) : undefined;
  if (sent && !isDenial(sent)) return sent;
  return askInTurn(new Set([...homes, ...chains.names().map((name) => chains.named(name))]), false);
}

const isDenial = ({ status }: HttpResponse): boolean => [404, 410, 422].includes(status);

const PAID_ELSEWHERE = retryLater(503, 1000, NO_VERDICT);

async function askChain(gateway: GatewayContext, { caller, reserveCapacity }: Exchange, xml: boolean, handle: Handle) {
  const scope = searchScopeFor(gateway, caller);
  const query = { ...scope, timeoutMs: QUERY_TIMEOUT_MS, bank: caller.institution, xml, reserveCapacity };
  const answer = await handle(query);
  if (answer !== TRY_AGAIN || !query.archives?.length) return answer;
  // An archive that fails must not hide what validators or the store know. Without it, "not found" is no answer.
  const known = await handle({ ...query, archives: [] });
  return known.status === 200 ? known : answer;
}

export const TRY_AGAIN = retryLater(503, 1000, NO_VERDICT);
export const TOO_MANY_UNREAD = retryLater(429, 1000, "too many answers have not been read");
/** Replaces a 404 for a file that is in the store: its sender might pay again under another message id. */
const NOT_ACCEPTED_YET = retryLater(503, 1000, "the file has come, but is not accepted yet: send it again, unchanged");

/** A file or one of its payments, with a report whose rejections are not reviewed yet. */
interface Found extends Pick<RebuiltFile, "record" | "parts"> {
  readonly report: StatusReport;
  /** Present once its pending payments are up to date. */
  readonly states?: ResolvedReport["states"];
  readonly timeline?: readonly TimelineStep[];
  /** For netted payments, which have no parts. */
  readonly heights?: readonly number[];
}

/** Returns the status of a file that the institution sent. */
export async function getFileStatus(query: StatusQuery, messageId: string): Promise<HttpResponse> {
  const { store, institution, reserveCapacity } = query;
  if (query.isAway) return notFound(query, {}, FILE);
  const booked = await query.books?.findFile(messageId);
  const mayBeBooked = query.books !== undefined && booked === undefined;
  if (booked?.file) return booked.payments.length < booked.file.total ? NOT_ACCEPTED_YET : respondNetted(query, booked);
  const own = await reportOnStored(query, await store.find(institution, messageId));
  if (own && "status" in own) return own;
  // Validators also refuse the copy of a file that has settled through another gateway, if its block is gone.
  if (own?.parts.some((part) => part.kind !== "refused" || part.code === "DU01")) return respond(query, own);
  const file = await rebuildFile(query, messageId, reserveCapacity);
  if (file === "full") return TOO_MANY_UNREAD;
  if (file === "missing") return TRY_AGAIN;
  if (file && hidesNettedFile(query, file)) return mayBeBooked ? TRY_AGAIN : OUTCOMES_GONE;
  if (file === undefined) store.reopen(institution, messageId);
  // Validators may hold some messages of a file whose others they have not accepted.
  const isUndecided = file === undefined || file.parts.some(({ kind }) => kind === "pending");
  if (own === undefined && isUndecided && store.isOpen(institution, messageId)) return NOT_ACCEPTED_YET;
  if (file === undefined && mayBeBooked) return TRY_AGAIN;
  if (own && (file === undefined || file.refused?.reason)) return respond(query, own);
  const refused = await findRefusal(query, messageId, file);
  if (refused) return getRefusalStatus(query, refused);
  return file ? respondFromChain(query, file) : notFound(query, {}, FILE);
}

const FILE = "file of yours with this message id";
const OUTCOMES_GONE = problem(410, "this message id is used up, and the outcomes of its payments are no longer known");

/** Without its private payload, the record that closes a netted file reads like the refusal of all its payments. */
function hidesNettedFile({ books }: StatusQuery, { isNetted, total, parts: [first] }: RebuiltFile): boolean {
  const isUnreadable = total === undefined && first?.kind === "settled" && isRefusal(first);
  return isNetted ?? (isUnreadable && books !== undefined);
}

/** Finds this gateway's record of a refused file, which lists the payments that the chain's refusal does not. */
async function findRefusal({ store, institution }: StatusQuery, messageId: string, onChain: RebuiltFile | undefined) {
  const [first] = onChain?.parts ?? [];
  if (onChain && (onChain.record.payments.length > 0 || first?.kind !== "settled")) return undefined;
  const isWanted = ({ messages, refusedIn }: FileRecord) =>
    messages.length === 0 && (first?.kind !== "settled" || first.height === refusedIn);
  return (await store.search(institution, { messageId })).find(({ file }) => isWanted(file))?.file;
}

async function respondNetted(query: StatusQuery, found: NettedOutcomes, more = {}): Promise<HttpResponse> {
  if (!query.reserveCapacity(found.payments.length)) return TOO_MANY_UNREAD;
  return respond(query, { ...(await runCooperatively(found.report())), parts: [] }, more);
}

async function respondFromChain(query: StatusQuery, file: RebuiltFile): Promise<HttpResponse> {
  const found = await resolve(query, await withReport(query, file));
  if (found === undefined) return TRY_AGAIN;
  return respond(query, { ...found, report: withUnlisted(file, found.report) });
}

/**
 * Returns the status of a payment that the institution sent, or else received. It must have at least one id. A bank
 * passes a payment on under the UETR that it came with, so the incoming one must not answer for the outgoing one.
 * `isOwn`: the request is about a payment that the institution sent.
 */
export async function getPaymentStatus(scope: StatusQuery, asked: FilePayment, isOwn = false): Promise<HttpResponse> {
  const query = { ...scope, awaitsPending: true };
  const uetr = asked.uetr && normalizeUuid(asked.uetr);
  if (asked.uetr !== undefined && !uetr) return problem(400, "this is not a UETR");
  const wanted = { ...asked, uetr };
  const booked = await query.books?.findPayment({ uetr, reference: asked.reference });
  const mayBeBooked = query.books !== undefined && booked === undefined;
  const { state, references = {} } = booked?.payments[0] ?? {};
  const isWanted = state !== undefined && (uetr !== undefined || matchesQuery(wanted, references));
  if (isWanted && (state === "open" || state === "settled")) return respondNetted(query, booked!, { uetr });
  // A netted attempt that did not pay must not hide an ordinary one.
  const answer = await getOrdinaryStatus(query, wanted, isOwn || (isWanted && state !== "received"), mayBeBooked);
  if (!isDenial(answer)) return answer;
  return isWanted && !(isOwn && state === "received") ? respondNetted(query, booked!, { uetr }) : answer;
}

async function getOrdinaryStatus(
  query: StatusQuery,
  wanted: FilePayment,
  isOwn: boolean,
  mayBeBooked: boolean,
): Promise<HttpResponse> {
  const { store, institution } = query;
  if (query.isAway) return getReceivedStatus(query, wanted, isOwn);
  const { uetr } = wanted;
  const attempts = uetr === undefined ? [] : await store.search(institution, { uetr });
  // A refusal does not hide an attempt that may settle.
  const place =
    attempts.find(({ file, at }) => !file.payments[at]?.refused) ??
    attempts.find(({ file }) => file.messages.length > 0);
  const file = await reportOnStored(query, place?.file);
  if (file && "status" in file) return file;
  const own = file && place && (await narrow(query, file, place.at));
  if (file && !own) return TRY_AGAIN;
  const isCopy = own?.report.transactions[0]?.reason === PENDING_COPY.reason;
  if (own && !isCopy && own.report.status !== "RJCT") return respond(query, own, { uetr });

  // Another file may have made the payment: before this one, or since then and through any gateway.
  const sent = await readPayment(query, "sent", wanted, store.appliedHeight);
  if (sent === "no-quorum") return TRY_AGAIN;
  const supersedes = sent && (!isRejection(sent.reason) || (isCopy && sent.pending));
  if (mayBeBooked && !supersedes) return TRY_AGAIN;
  if (!supersedes && query.otherHomes?.length) {
    const id = uetr === undefined ? { reference: wanted.reference } : { uetr };
    const [elsewhere] = (await askOtherHomes(query, [{ ...id, since: Date.now() }])) ?? [];
    if (elsewhere === undefined) return TRY_AGAIN;
    if (elsewhere === "settled" || elsewhere === "pending") return PAID_ELSEWHERE;
  }
  if (own && !supersedes) return respondAboutPayment(query, own, uetr);
  const onChain = sent && (await findOnChain(query, wanted, sent));
  if (onChain === "full") return TOO_MANY_UNREAD;
  // A sender may have given one reference to two payments, of which the other one settled.
  const isOther = onChain && uetr === undefined && !matchesQuery(wanted, onChain.record.payments[0]!);
  if (isOther) return notFound(query, wanted, PAYMENT);
  if (onChain) return respondAboutPayment(query, onChain, uetr);
  if (sent && (sent.pending || !isRejection(sent.reason))) return agreedStatus(query, wanted, sent);

  if (place) store.reopen(institution, place.file.messageId);
  if (place && store.isOpen(institution, place.file.messageId)) return NOT_ACCEPTED_YET;
  const refused = attempts.find((one) => one.file.messages.length === 0);
  if (refused) return getRefusalStatus(query, refused.file, refused.at);
  return getReceivedStatus(query, wanted, isOwn || sent !== undefined);
}

async function getReceivedStatus(query: StatusQuery, wanted: FilePayment, isOwn: boolean): Promise<HttpResponse> {
  if (query.isSentOnly) return problem(404, "no such payment was sent from this home");
  const received = await readPayment(query, "received", wanted, query.store.appliedHeight);
  if (received === "no-quorum") return TRY_AGAIN;
  // A queue shows that its bank is short of funds, so the creditor learns of a queued payment only once it settles.
  // A notice is no payment, and its sender may give it any UETR as its id.
  if (!received || !(received.reason === 0 || received.pending?.reason === HELD))
    return notFound(query, wanted, PAYMENT);
  if (!mayHavePaid(query, received.sender)) return TRY_AGAIN;
  const [own] = (await wasSettled(query, [{ uetr: wanted.uetr, since: 0 }])) ?? [];
  if (own === undefined || own === "settled" || own === "pending") return TRY_AGAIN;
  if (isOwn)
    return problem(422, "you received a payment with this reference; none that you sent is known to have settled");
  return agreedStatus(query, wanted, received);
}

/** Repeats only the reference that the ledger matched: the others may be those of a different payment. */
async function agreedStatus(query: StatusQuery, wanted: FilePayment, agreed: AgreedPayment): Promise<HttpResponse> {
  const { attempt } = query;
  // As in `respond`: the named attempt may still settle.
  if (attempt && isRejection(agreed.reason) && !(await runCooperatively(isOfFile(agreed.messageIdHash, attempt))))
    return getFileStatus({ ...query, attempt: undefined }, attempt);
  const { uetr, reference, transactionId, endToEndId, kind, statedUetr } = wanted;
  const second = query.bank.secondReference === "TxId" ? { transactionId } : { endToEndId };
  const { pending, reason: code, height, reasonCode = "" } = agreed;
  const outcome =
    pending && isPending(code)
      ? outcomeOfPending(pending)
      : outcomeOfResolution(
          query.directory,
          { height, code, reasonCode },
          pending && readRecord(pending.record, 0).currency,
        );
  return ledgerStatus(query, uetr ? { uetr, kind, statedUetr } : { reference, ...second }, outcome, agreed);
}

/** DU01 rejects a message id without judging the payment, which may have settled at any earlier time. */
async function respondAboutPayment(query: StatusQuery, found: Found, uetr: string | undefined): Promise<HttpResponse> {
  if (found.report.transactions[0]?.reason?.code !== "DU01") return respond(query, found, { uetr });
  const payment = found.record.payments[0]!;
  const [verdict] = (await wasSettled(query, [{ ...payment, since: 0 }])) ?? [];
  if (verdict === undefined) return TRY_AGAIN;
  const outcome = overridingOutcome(verdict);
  return outcome ? ledgerStatus(query, payment, outcome) : respond(query, found, { uetr });
}

const PAYMENT = "payment from or to you with this reference";

/** Reports on a file that was refused as a whole, or on one refused payment. */
export async function getRefusalStatus(query: StatusQuery, file: FileRecord, at?: number): Promise<HttpResponse> {
  const record = at === undefined ? file : { ...file, digest: `${file.digest}/${at}`, payments: [file.payments[at]!] };
  if (!query.reserveCapacity(record.payments.length)) return TOO_MANY_UNREAD;
  const report = await runCooperatively(buildStatusReport(record, { parts: [] }, "now"));
  return respond(query, { record, parts: [], report });
}

async function resolve(query: StatusQuery, found: Found): Promise<Found | undefined> {
  const resolved = found.states ? found : await resolveReport(query, found.record, found.report);
  return resolved && { ...found, ...resolved };
}

async function respond(query: StatusQuery, found: Found, more = {}): Promise<HttpResponse> {
  const { record, parts, timeline } = found;
  const { report, states } = (await resolve(query, found)) ?? {};
  const reviewed = report && (await reviewReport(query, record, report));
  if (reviewed === undefined) return TRY_AGAIN;
  // The rejection of another attempt says nothing about this one, which may still settle.
  const isUnpaid = reviewed.status === "RJCT" && reviewed.transactions[0]?.reason?.code !== "DU03";
  if (isUnpaid && query.attempt !== undefined && query.attempt !== record.messageId)
    return getFileStatus({ ...query, attempt: undefined }, query.attempt);
  const heights = found.heights ?? parts.flatMap((part) => (part.kind === "settled" ? [part.height] : []));
  const later = new Set(states?.values().flatMap((state) => (state.kind === "resolved" ? [state.height] : [])));
  const shard = shardOf(query.directory);
  return runCooperatively(
    query.xml
      ? xmlReport(200, reviewed, query.to)
      : jsonReport(200, reviewed, { ...more, heights: [...heights, ...later], shard, timeline }),
  );
}

/** The answer is the same whether or not another institution has such a payment, so its existence does not leak. */
async function notFound(query: StatusQuery, wanted: FilePayment, what: string): Promise<HttpResponse> {
  const unknown = problem(404, `no ${what} has settled, or is known to this gateway`);
  if (query.isAway) return unknown;
  const questions = [{ uetr: wanted.uetr }, { reference: wanted.reference }].map((id) => ({ ...id, since: 0 }));
  const [byUetr, byReference] = (await wasSettled(query, questions)) ?? [];
  if (byUetr === undefined || byUetr === "settled" || byUetr === "pending") return TRY_AGAIN;
  if (byReference === "settled" || byReference === "pending")
    return ledgerStatus(query, wanted, overridingOutcome(byReference)!);
  if (byUetr === "not-settled") return unknown;
  return problem(410, `no ${what} has settled within the duplicate window; whether one did before is no longer known`);
}

/** Reports on a file of this gateway's store, or returns the response that asks for a retry. */
async function reportOnStored(
  query: StatusQuery,
  state: FileState | undefined,
): Promise<Found | HttpResponse | undefined> {
  if (state === undefined || hasLapsed(state.parts)) return undefined;
  const options = { ...query, directory: () => query.directory, submitTimeoutMs: query.timeoutMs };
  if (!(await reconcileIndeterminate(options, state, Date.now()))) return TRY_AGAIN;
  // A sender that sees "accepted" does not retry. Only the chain shows whether another gateway submitted the file.
  if (!state.answered && state.parts.every(({ kind }) => kind === "pending")) return undefined;
  if (!query.reserveCapacity(state.payments.length)) return TOO_MANY_UNREAD;
  const report = await runCooperatively(
    buildStatusReport(
      state,
      { parts: state.parts, directory: query.directory },
      "now",
      await findOrderedParts(query, state),
    ),
  );
  return { record: state, parts: state.parts, report };
}

/** Finds a payment in its message, with the sender's references, if validators serve the message. */
async function findOnChain(
  query: StatusQuery,
  { uetr, reference }: FilePayment,
  { messageIdHash, reason, pending }: AgreedPayment,
): Promise<Found | "full" | undefined> {
  const archive = archiveScope(query);
  const message =
    (await rebuildSettledMessage(query, messageIdHash, query.reserveCapacity)) ??
    (archive && (await rebuildSettledMessage(archive, messageIdHash, query.reserveCapacity)));
  if (message === undefined || message === "full") return message;
  const found = await withReport(query, message);
  const isAgreed = ({ status, reason: why, pendingId }: TransactionStatus) =>
    pendingId
      ? !pending || pendingId === toHex(pending.id)
      : !pending && (isRejection(reason) ? why !== undefined : status === "ACSC");
  const at = found.record.payments.findIndex(
    (payment, i) =>
      (uetr === undefined ? payment.reference === reference : payment.uetr === uetr) &&
      isAgreed(found.report.transactions[i]!),
  );
  return at < 0 ? undefined : narrow(query, found, at);
}

async function withReport({ directory }: StatusQuery, { record, parts }: RebuiltFile): Promise<Found> {
  const report = await runCooperatively(buildStatusReport(record, { parts, directory }, "now"));
  // The chain does not say when the file came; it was shortly before its expiry.
  return { record: { ...record, received: record.expiry }, parts, report: { ...report, time: Date.now() } };
}

/** Extends a report's status to the payments that it does not list. */
function withUnlisted({ record, unlisted, total, refused }: RebuiltFile, report: StatusReport): StatusReport {
  if (refused?.reason)
    return { ...report, reasons: [refused.reason], note: "another attempt may have made its payments: ask for each" };
  if (record.payments.length === total) return report;
  // A part that the chain lacks is not rejected: a resend may still bring it.
  const mayLackParts = record.payments.length + (refused?.count ?? 0) < (total ?? 0);
  const isRejected = unlisted.every((each) => each === "RJCT");
  // Only a payload says how many payments the file has.
  const known = total === undefined && isRejected ? ["PDNG" as const] : unlisted;
  const others = mayLackParts && isRejected ? [...known, "PDNG" as const] : known;
  const onChain = groupStatus([...report.transactions, ...others.map((status) => ({ status }))]);
  const note = "payments that are not listed may not have reached the ledger: ask for each, or resend the file";
  return { ...report, status: onChain === "ACSC" ? "ACSP" : onChain, note };
}

/** Narrows a file to one payment. The report gets its own id, or banks would discard such reports as duplicates. */
async function narrow(query: StatusQuery, { record, parts, report }: Found, at: number): Promise<Found | undefined> {
  const transactions = report.transactions.slice(at, at + 1);
  const one = await resolve(query, {
    record: { ...record, payments: record.payments.slice(at, at + 1) },
    parts,
    report: {
      ...report,
      messageId: deriveMessageId("P", `${report.messageId}/${at}`),
      status: groupStatus(transactions),
      note: undefined,
      transactions,
    },
  });
  return one && { ...one, timeline: timelineInFile({ record, parts }, at, one.states?.values().next().value) };
}

/** Finds pending messages that are already in a block. The first denial ends the search: it only leaves a part pending. */
async function findOrderedParts(
  { validators, directory }: StatusQuery,
  state: FileState,
): Promise<(part: number) => boolean> {
  const ordered = new Set<number>();
  const pending = state.parts.flatMap((part, at) => (part.kind === "pending" ? [at] : [])).slice(0, MAX_LOOKUPS);
  await Promise.all(
    pending.map(async (part) => {
      const messageIdHash = Buffer.from(state.messages[part]!.idHash, "hex");
      const confirming: string[] = [];
      const isOrdered = await failOver(validators, part, async ({ seat, client }) => {
        const request = { institution: state.institution, messageIdHash };
        const answer = await client.getMessage(request, { timeoutMs: QUERY_TIMEOUT_MS });
        if (answer.state !== State.ORDERED && answer.state !== State.SETTLED) return false;
        confirming.push(seat);
        return isBelieved(directory, confirming) ? true : undefined;
      });
      if (isOrdered) ordered.add(part);
    }),
  );
  return (part) => ordered.has(part);
}

/** Reports from the ledger's ids alone, so with the references of the request. */
async function ledgerStatus(
  { xml, to, directory, institution, recent }: StatusQuery,
  { uetr, reference, instructionId, endToEndId, transactionId, kind, statedUetr }: FilePayment,
  outcome: Outcome,
  agreed?: AgreedPayment,
): Promise<HttpResponse> {
  const from = directory.institutions.get(agreed?.sender ?? institution)?.bic;
  const timeline =
    agreed && timelineOnLedger(agreed, agreed.pending && recent.resolutionOf(toHex(agreed.pending.id))?.time);
  const report = {
    messageId: `L${outcome.status[0]}${(uetr ?? reference)?.replaceAll("-", "")}`,
    time: Date.now(),
    version: kind && `${kind}.001`,
    original: { messageId: undefined, creationTime: undefined, numberOfTransactions: undefined, controlSum: undefined },
    status: outcome.status,
    reasons: [],
    note:
      agreed && agreed.sender !== institution
        ? `you ${outcome.status === "ACSC" ? "received" : "were asked about"} this payment from ${from}`
        : undefined,
    transactions: [{ instructionId, endToEndId, transactionId, uetr, statedUetr, ...outcome }],
  };
  const heights = agreed ? [agreed.height] : [];
  const shard = agreed && shardOf(directory);
  return runCooperatively(
    xml ? xmlReport(200, report, to) : jsonReport(200, report, { uetr, from, heights, shard, timeline }),
  );
}
