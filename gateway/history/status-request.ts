/** Finds what a status request (pacs.028) asks about, by whichever references it quotes. */

import { pendingIdIn } from "../chain/pending-lookup.ts";
import { isDeliveryId } from "../delivery/delivery-id.ts";
import { emptyTransaction } from "../iso20022/document.ts";
import { orderTypeOf } from "../iso20022/message-table.ts";
import type { OrderType } from "../iso20022/message-type.ts";
import type { OriginalPayment } from "../iso20022/original-payment.ts";
import type { PaymentReferences } from "../iso20022/payment-ids.ts";
import { hasReferences, idsOf } from "../iso20022/payment-ids.ts";
import { ledgerIdsOf, UETR_KINDS } from "../iso20022/shown-ids.ts";
import { wasSettled } from "../outcomes/idempotency.ts";
import type { ReportedPayment } from "../outcomes/message-content.ts";
import { toReportedPayment } from "../outcomes/message-content.ts";
import type { KnownPayment } from "../search/known-payment.ts";
import { awaitNewestBlock, SCAN_BUDGET, scanPayments } from "../search/scan.ts";
import type { Answer, Reported, Unknown } from "./answers.ts";
import { absent, forgotten, isUnknown, TOO_LARGE, UNDECIDED } from "./answers.ts";
import { FILE, findFile, findFileStatus } from "./files.ts";
import type { PaymentQuery } from "./payments.ts";
import { findInFile, findPaymentStatus } from "./payments.ts";

/** Maximum attempts of one payment that are compared. */
const MAX_ATTEMPTS = 1_000;

/** A receiver never sees the sender's MsgId, only that of the delivery or the request. */
const isOwnFile = (messageId: string | undefined): messageId is string =>
  messageId !== undefined && !isDeliveryId(messageId) && !pendingIdIn(messageId);

const ambiguous = (detail: string): Unknown => ({ kind: "ambiguous", detail });

export async function findQuoted(asked: PaymentQuery, original: OriginalPayment): Promise<Answer> {
  const { messageId, version, ...payment } = original;
  const query = { ...asked, attempt: isOwnFile(messageId) ? messageId : undefined };
  const { uetr, transactionId, endToEndId, instructionId } = payment;
  const type = orderTypeOf(version);
  if (type !== undefined && type.kind !== "pacs.008") return findOtherStatus(query, type, original);
  if (uetr) {
    const others = type ? [] : ledgerIdsOf(uetr).slice(1);
    return findFirstKnown(query, [{ ...payment, ...idsOf(query.terms, payment) }, ...others], isOwnFile(messageId));
  }
  if (transactionId || endToEndId || instructionId) return search(query, payment, messageId);
  // A request for several payments of one file gets the file's report.
  if (messageId) return findOwnFile(query, messageId);
  return ambiguous("ask for one payment by its references, or for one file by its OrgnlMsgId");
}

export const findOwnFile = async (query: PaymentQuery, messageId: string): Promise<Answer> =>
  query.isAway ? absent(FILE, query.recent.height) : findFileStatus(query, messageId, query.reserve);

/** Returns the status of the first of these payments that is known: the types of message that may have one UETR. */
export async function findFirstKnown(
  query: PaymentQuery,
  candidates: readonly ReportedPayment[],
  isOwn = false,
): Promise<Answer> {
  let first: Answer | undefined;
  for (const candidate of candidates) {
    const answer = await findPaymentStatus(query, candidate, isOwn);
    if (answer.kind !== "absent" && answer.kind !== "forgotten") return answer;
    first ??= answer;
  }
  return first!;
}

/**
 * Finds a transaction of another type. Schemes differ in whether the references of such a request are those of a return
 * or of its original, so the file is asked first, and an id that finds nothing is no denial.
 */
async function findOtherStatus(query: PaymentQuery, { kind, ids }: OrderType, original: OriginalPayment) {
  const { messageId, uetr, transactionId, instructionId, endToEndId, debtorAgent } = original;
  const withUetr = UETR_KINDS.find((one) => one === kind);
  if (withUetr && uetr) return findFirstKnown(query, ledgerIdsOf(uetr, withUetr), isOwnFile(messageId));
  if (isOwnFile(messageId)) return findOwnFile(query, messageId);
  for (const identifier of messageId === undefined ? [transactionId, instructionId].filter(Boolean) : []) {
    const transaction = { ...emptyTransaction(), transactionId: identifier, endToEndId, debtorAgent };
    const id = ids(query.terms, transaction, () => "").uetr;
    const answer = id && (await findPaymentStatus(query, { kind, uetr: id }, true));
    if (answer && answer.kind !== "absent" && answer.kind !== "forgotten") return answer;
  }
  return forgotten(`no ${kind} of yours is known by these references: ask by the OrgnlMsgId that you gave it`);
}

/** Finds a payment without its UETR: in its file or among recent payments, and then by its second reference. */
async function search(query: PaymentQuery, wanted: PaymentReferences, messageId: string | undefined): Promise<Answer> {
  const isByReference = messageId === undefined && idsOf(query.terms, wanted).reference !== undefined;
  if (isByReference) return searchLedger(query, wanted);
  const found = await (messageId === undefined
    ? scanRecentBlocks(query, wanted)
    : searchFile(query, messageId, wanted));
  if ("kind" in found) return found;
  if (found.length === 0) return searchLedger(query, wanted);

  const attempts = found.filter(({ uetr }) => uetr !== undefined);
  // A payment that was refused for lacking an id is only in its file.
  if (attempts.length === 0) return (await findInFile(query, messageId ?? found[0]!.messageId, wanted)) ?? UNDECIDED;
  if (new Set(attempts.map(({ uetr, reference }) => reference ?? uetr)).size > 1)
    return ambiguous("several payments have these references: add OrgnlUETR, OrgnlMsgId or the debtor's agent");
  // Attempts of one payment may have different UETRs. At most one of them has settled.
  const verdicts = await wasSettled(
    query,
    attempts.map(({ uetr }) => ({ uetr, since: 0 })),
  );
  if (verdicts === undefined) return UNDECIDED;
  const live = attempts.find((_, at) => verdicts[at] === "settled" || verdicts[at] === "pending");
  const { uetr, reference, messageId: attempt } = live ?? attempts[0]!;
  return findPaymentStatus({ ...query, attempt }, { uetr, reference }, true);
}

type Attempt = ReportedPayment & { readonly messageId: string };
type Attempts = readonly Attempt[] | Exclude<Answer, Reported>;

/** A recall or a cover repeats references of its pacs.008, and must not answer for it. */
const isWanted = (wanted: PaymentReferences, payment: ReportedPayment): boolean =>
  payment.kind === undefined && hasReferences(payment, wanted);

/** Returns the matching payments that the bank has sent lately, newest first. */
async function scanRecentBlocks(query: PaymentQuery, wanted: PaymentReferences): Promise<Attempts> {
  if (!query.reserve(SCAN_BUDGET.payments)) return TOO_LARGE;
  const attemptOf = ({ record, fields }: KnownPayment) => ({
    ...toReportedPayment(record, fields),
    messageId: fields!.messageId,
  });
  const matches = (one: KnownPayment) => one.fields !== undefined && isWanted(wanted, attemptOf(one));
  const newest = await awaitNewestBlock(query);
  const scanned =
    newest === undefined ? undefined : await scanPayments(query, [1, newest], { side: "sent", isWanted: matches });
  return scanned ? scanned.payments.slice(0, MAX_ATTEMPTS).map(attemptOf) : UNDECIDED;
}

async function searchFile(query: PaymentQuery, messageId: string, wanted: PaymentReferences): Promise<Attempts> {
  const file = await findFile(query, messageId, query.reserve);
  if (file.kind !== "executed") return isUnknown(file) ? [] : file;
  const payments = file.parts.flatMap((part) => part?.content.payments.filter((one) => isWanted(wanted, one)) ?? []);
  return payments.slice(0, MAX_ATTEMPTS).map((payment) => ({ ...payment, messageId }));
}

/** Never answers "absent": the id depends on the debtor's agent, and other references are no ids at all. */
async function searchLedger(query: PaymentQuery, wanted: PaymentReferences): Promise<Answer> {
  const { directory, institution, terms, attempt } = query;
  // The receiver of a payment names its sender by the debtor's agent.
  const { bic } = directory.institutions.get(directory.agent(wanted.debtorAgent ?? "") ?? institution) ?? terms;
  const { reference } = idsOf({ bic, secondReference: terms.secondReference }, wanted);
  const answer = reference && (await findPaymentStatus(query, { ...wanted, reference }, attempt !== undefined));
  if (answer && answer.kind !== "absent") return answer;
  return forgotten(
    "the payment was never sent, or is no longer known by these references: ask by its OrgnlUETR or OrgnlMsgId",
  );
}
