/** Finds a payment on one chain by its ids, and reports on it. */

import { bytesEqual } from "../../protocol/codec/binary-reader-writer.ts";
import { readRecord } from "../../protocol/codec/payment-message.ts";
import { isPending, isReceived, isRejection } from "../../protocol/ledger/state/receipt-codes.ts";
import { readBlockTime } from "../chain/block-history.ts";
import { findOfEachSender } from "../chain/each-sender.ts";
import { asksReceiver, receiptAt } from "../chain/message-outcome.ts";
import { shardOf } from "../chain/participant-directory.ts";
import type { AgreedPayment } from "../chain/payment-lookup.ts";
import { readPayment } from "../chain/payment-lookup.ts";
import { readWaitState } from "../chain/pending-lookup.ts";
import { deriveMessageId } from "../iso20022/envelope.ts";
import { hasReferences } from "../iso20022/payment-ids.ts";
import { shownIds } from "../iso20022/shown-ids.ts";
import { askOtherHomes, isLive, OVERRIDING_REASONS, wasSettled } from "../outcomes/idempotency.ts";
import type { ExecutedMessage, ReportedPayment } from "../outcomes/message-content.ts";
import type { Outcome } from "../outcomes/status-report-builder.ts";
import {
  findingsOf,
  outcomeOfPending,
  outcomeOfRefusal,
  outcomeOfResolution,
  statusOf,
} from "../outcomes/status-report-builder.ts";
import type { ReserveCapacity } from "../runtime/http-responses.ts";
import { mayHavePaid } from "../search/known-payment.ts";
import type { Answer, Reported } from "./answers.ts";
import { absent, forgotten, isUnknown, UNDECIDED } from "./answers.ts";
import { CONTENT_GONE, findFile, findMessage, reportOnFile, reportOnNetted, reportOnPayment } from "./files.ts";
import { wasAnyAttemptSettled } from "./hidden-duplicates.ts";
import { timelineInBooks, timelineOnLedger } from "./timeline.ts";
import type { NettedOutcomes, View } from "./views.ts";

/** One bank's question to one chain. */
export interface PaymentQuery extends View {
  /** The chain has never been the bank's home, so it is asked only what the bank has received. */
  readonly isAway: boolean;
  /** Other homes have yet to be asked for a sent payment, so a received one is no answer. */
  readonly isSentOnly: boolean;
  readonly reserve: ReserveCapacity;
  /** The bank's own MsgId, if its request names one. */
  readonly attempt?: string | undefined;
}

/** This home has no answer, and another one has. It is a copy, so that `BankHistory` can tell it from `UNDECIDED`. */
export const PAID_ELSEWHERE = { ...UNDECIDED };

const PAYMENT = "payment from or to you with this reference";

/**
 * Returns the status of a payment that the bank sent, or else received. It must have at least one id. A bank passes a
 * payment on under the UETR that it came with, so the incoming one must not answer for the outgoing one.
 * `isOwn`: the request is about a payment that the bank sent.
 */
export async function findPaymentStatus(scope: PaymentQuery, wanted: ReportedPayment, isOwn = false): Promise<Answer> {
  const query = { ...scope, awaitsPending: true };
  const { uetr, reference } = wanted;
  const booked = await query.books?.findPayment({ uetr, reference });
  const mayBeBooked = query.books !== undefined && booked === undefined;
  const { state, references = {} } = booked?.payments[0] ?? {};
  const isWanted = state !== undefined && (uetr !== undefined || hasReferences(references, wanted));
  const netted = () => reportInBooks(query, booked!, uetr);
  if (isWanted && (state === "open" || state === "settled")) return netted();
  // A netted attempt that did not pay must not hide an ordinary one.
  const answer = query.isAway
    ? await findReceived(query, wanted, isOwn)
    : await findSent(query, wanted, isOwn || (isWanted && state !== "received"), mayBeBooked);
  return isUnknown(answer) && isWanted && !(isOwn && state === "received") ? netted() : answer;
}

async function reportInBooks(query: PaymentQuery, booked: NettedOutcomes, id: string | undefined): Promise<Answer> {
  const answer = await reportOnNetted(query, booked);
  if (answer.kind !== "reported") return answer;
  const { report, heights: [height = 0] = [] } = answer;
  const timeline = timelineInBooks({ height, time: report.time }, report.transactions[0]!, booked.file?.received);
  return { ...answer, about: { id, timeline } };
}

async function findSent(
  query: PaymentQuery,
  wanted: ReportedPayment,
  isOwn: boolean,
  mayBeBooked: boolean,
): Promise<Answer> {
  const sent = await readPayment(query, "sent", wanted, query.recent.height);
  if (sent === "no-quorum") return UNDECIDED;
  if (sent && !isRejection(sent.reason)) return reportOnAgreed(query, wanted, sent);

  // A bank that reads "rejected" pays by another route, so no other attempt may have paid, or be about to.
  if (mayBeBooked) return UNDECIDED;
  if (query.otherHomes?.length) {
    const id = wanted.uetr === undefined ? { reference: wanted.reference } : { uetr: wanted.uetr };
    const [elsewhere] = (await askOtherHomes(query, [{ ...id, since: Date.now() }])) ?? [];
    if (elsewhere === undefined) return UNDECIDED;
    if (isLive(elsewhere)) return PAID_ELSEWHERE;
  }
  // The rejection of another attempt says nothing about the named one, which may still settle.
  const named = query.attempt === undefined ? undefined : await findInFile(query, query.attempt, wanted);
  const unpaid = named && (sent || !isUnknown(named)) ? named : sent && (await reportOnAgreed(query, wanted, sent));
  if (unpaid === undefined) return findReceived(query, wanted, isOwn);
  return unpaid.kind === "reported" && unpaid.report.status === "RJCT"
    ? unlessPaidSince(query, wanted, unpaid)
    : unpaid;
}

/** The question is about the payment, whose newest attempt may have another UETR, or wait for its block. */
async function unlessPaidSince(query: PaymentQuery, wanted: ReportedPayment, rejected: Reported): Promise<Answer> {
  const payment = rejected.payments?.[0] ?? wanted;
  const [verdict] = (await wasAnyAttemptSettled(query, [{ ...payment, since: Number.POSITIVE_INFINITY }])) ?? [];
  if (verdict === undefined) return UNDECIDED;
  if (!isLive(verdict)) return rejected;
  const reason = OVERRIDING_REASONS[verdict];
  const isTold = rejected.report.transactions[0]?.reason?.code === reason.code;
  return isTold ? rejected : reportOnIds(query, payment, outcomeOfRefusal(reason));
}

/** Reports on a payment in the file with this MsgId. Undefined if that file is executed, and has no such payment. */
export async function findInFile(
  query: PaymentQuery,
  messageId: string,
  wanted: ReportedPayment,
): Promise<Answer | undefined> {
  const file = await findFile(query, messageId, query.reserve);
  if (file.kind !== "executed") return file;
  const isWanted = (one: ReportedPayment) =>
    wanted.uetr ? one.uetr === wanted.uetr : one.kind === wanted.kind && hasReferences(one, wanted);
  for (const message of file.parts) {
    const index = message?.content.payments.findIndex(isWanted) ?? -1;
    if (index >= 0) return reportOnPayment(query, message!, index);
  }
  // The payment may be among those that are not listed.
  return findingsOf(file.first) || file.parts.includes(undefined) ? reportOnFile(query, file.parts) : undefined;
}

/** Reports with the sender's references if a source has the payment's message, and otherwise by its ids. */
async function reportOnAgreed(query: PaymentQuery, wanted: ReportedPayment, agreed: AgreedPayment): Promise<Answer> {
  const { uetr, reference } = wanted;
  const { messageIdHash: idHash, pending, reason } = agreed;
  const message = idHash.some(Boolean) ? await findMessage(query, idHash, { since: 0 }, query.reserve) : CONTENT_GONE;
  if (message.kind === "too-large" || message.kind === "unavailable") return message;
  const isAgreed = (one: ReportedPayment, at: number, { outcome }: ExecutedMessage) =>
    (uetr === undefined ? one.reference === reference : one.uetr === uetr) &&
    (pending
      ? at === pending.index && bytesEqual(outcome.message, pending.message)
      : receiptAt(outcome, at) === reason || isPending(receiptAt(outcome, at)));
  const index =
    message.kind === "settled" ? message.content.payments.findIndex((one, at) => isAgreed(one, at, message)) : -1;
  // The id may have been used again, by a later file.
  if (message.kind !== "settled" || index < 0 || message.height > agreed.height)
    return reportOnLedger(query, wanted, agreed);
  // A sender may have given one reference to two payments, of which the other one settled.
  if (uetr === undefined && !hasReferences(message.content.payments[index]!, wanted)) return notFound(query, wanted);
  const answer = await reportOnPayment(query, message, index);
  return isUnknown(answer) ? reportOnLedger(query, wanted, agreed) : answer;
}

async function findReceived(query: PaymentQuery, wanted: ReportedPayment, isOwn: boolean): Promise<Answer> {
  if (query.isSentOnly) return absent(PAYMENT, query.recent.height);
  const { payments, end } = await findOfEachSender<AgreedPayment, "no-quorum" | undefined>((from) =>
    readPayment(query, "received", wanted, query.recent.height, from),
  );
  // The first to settle stays the answer, whatever other banks send under its UETR later.
  const [settled] = payments.filter(({ reason }) => reason === 0).sort((a, b) => a.height - b.height);
  // A queue shows that its bank is short of funds, so the creditor learns of a queued payment only once it settles.
  const asked = payments.find(({ pending }) => asksReceiver(pending?.reason));
  // A notice is no payment, and its sender may give it any UETR as its id, so only a `paymentId` finds it.
  const notice = shownIds(wanted.uetr).paymentId ? payments.find(({ reason }) => isReceived(reason)) : undefined;
  const received = settled ?? asked ?? notice;
  if (!received) return end === "no-quorum" ? UNDECIDED : notFound(query, wanted);
  if (!mayHavePaid(query, received.sender)) return UNDECIDED;
  const [own] = (await wasSettled(query, [{ uetr: wanted.uetr, since: 0 }])) ?? [];
  if (own === undefined || isLive(own)) return UNDECIDED;
  const detail = "you received a payment with this reference; none that you sent is known to have settled";
  return isOwn ? { kind: "ambiguous", detail } : reportOnLedger(query, wanted, received);
}

async function notFound(query: PaymentQuery, wanted: ReportedPayment): Promise<Answer> {
  const none = absent(PAYMENT, query.recent.height);
  if (query.isAway) return none;
  const questions = [{ uetr: wanted.uetr }, { reference: wanted.reference }].map((id) => ({ ...id, since: 0 }));
  const [byUetr, byReference] = (await wasSettled(query, questions)) ?? [];
  if (byUetr === undefined || isLive(byUetr)) return UNDECIDED;
  if (byReference && isLive(byReference))
    return reportOnIds(query, wanted, outcomeOfRefusal(OVERRIDING_REASONS[byReference]));
  if (byUetr === "not-settled") return none;
  return forgotten(`no ${PAYMENT} has settled within the duplicate window; whether one did before is no longer known`);
}

/** Repeats only the reference that the ledger matched: the others may be those of a different payment. */
async function reportOnLedger(query: PaymentQuery, wanted: ReportedPayment, agreed: AgreedPayment): Promise<Answer> {
  const { directory, recent, institution, terms } = query;
  const { uetr, reference, transactionId, endToEndId, kind, statedUetr } = wanted;
  const { sender, pending, reason: code, height, reasonCode = "" } = agreed;
  const found = await readBlockTime(query, recent, height);
  if (found === undefined) return UNDECIDED;
  const time = found === "gone" ? undefined : found;
  const outcome =
    pending && isPending(code)
      ? outcomeOfPending(pending, await readWaitState(query, pending))
      : outcomeOfResolution(
          directory,
          { height, time, code, reasonCode },
          pending && readRecord(pending.record, 0).currency,
        );
  const second = terms.secondReference === "TxId" ? { transactionId } : { endToEndId };
  const from = directory.institutions.get(sender)?.bic;
  const what = outcome.status === "RCVD" ? "notice" : "payment";
  const note = `you ${isReceived(code) ? "received" : "were asked about"} this ${what} from ${from}`;
  const references = uetr ? { uetr, kind, statedUetr } : { reference, ...second };
  const { report } = reportOnIds(query, references, outcome, time);
  return {
    kind: "reported",
    report: sender === institution ? report : { ...report, note },
    heights: [height],
    shard: shardOf(directory),
    about: { id: uetr, from, timeline: timelineOnLedger(agreed, sender === institution, outcome, time) },
  };
}

/** Reports from the ledger's ids alone, so with the references of the request. `time`: of the block, ms. */
function reportOnIds({ recent }: View, payment: ReportedPayment, outcome: Outcome, time = recent.time): Reported {
  const { uetr, reference, kind } = payment;
  const report = {
    messageId: deriveMessageId(
      "L",
      `${uetr ?? reference}/${outcome.status}/${outcome.reason?.code ?? outcome.pending?.text}/${time}`,
    ),
    time,
    version: kind && `${kind}.001`,
    original: { messageId: undefined },
    status: outcome.status,
    reasons: [],
    transactions: [statusOf(payment, outcome)],
  };
  return { kind: "reported", report, heights: [], about: { id: uetr } };
}
