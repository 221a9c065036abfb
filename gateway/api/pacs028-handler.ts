/** Answers status requests (pacs.028) with the current pacs.002. */

import { recipientOf } from "../chain/participant-directory.ts";
import { pendingIdIn } from "../chain/pending-lookup.ts";
import { isDeliveryId } from "../delivery/delivery-id.ts";
import { checkHeaderSender } from "../iso20022/agent-routing.ts";
import { emptyTransaction } from "../iso20022/document.ts";
import { orderTypeOf } from "../iso20022/message-table.ts";
import type { OrderType } from "../iso20022/message-type.ts";
import type { StatusRequest } from "../iso20022/messages/pacs028.ts";
import type { OriginalPayment } from "../iso20022/original-payment.ts";
import { idOfStatedUetr, idsOf } from "../iso20022/payment-ids.ts";
import { normalizeUuid } from "../iso20022/uetr.ts";
import { wasSettled } from "../outcomes/idempotency.ts";
import { rebuildFile, toFilePayment } from "../outcomes/rebuild-file-from-chain.ts";
import { type HttpResponse, problem, rejectResponse } from "../runtime/http-responses.ts";
import type { KnownPayment } from "../search/known-payment.ts";
import { SCAN_BUDGET, scanPayments } from "../search/scan.ts";
import { type FilePayment, matchesQuery, type PaymentQuery } from "../store/file-record.ts";
import {
  getFileStatus,
  getPaymentStatus,
  getRefusalStatus,
  type StatusQuery,
  TRY_AGAIN,
} from "./status-query-handlers.ts";

/** Maximum attempts of one payment that are compared. */
const MAX_ATTEMPTS = 1_000;

/** Reasons in admi.002, by HTTP status. */
const REJECT_REASONS: Readonly<Record<number, string>> = {
  400: "NOTFOUND",
  404: "NOTFOUND",
  410: "NOLONGERKNOWN",
  422: "NOTSUPPORTED",
};

export async function handleStatusRequest(
  query: StatusQuery,
  { messageId, original, sender }: StatusRequest,
): Promise<HttpResponse> {
  // Banks' references overlap, so another bank's request could get the status of an unrelated payment.
  const wrongSender = checkHeaderSender(query.directory, query.institution, sender);
  const attempt = isOwnFile(original.messageId) ? original.messageId : undefined;
  const answer = wrongSender ? problem(422, wrongSender.message) : await findStatus({ ...query, attempt }, original);
  const reason = wrongSender?.code ?? REJECT_REASONS[answer.status];
  if (reason === undefined) return answer;
  const reject = { reference: messageId, reason, description: answer.detail ?? "", time: Date.now() };
  // For a document, 422 is a final rejection.
  const status = answer.status === 422 ? 400 : answer.status;
  return rejectResponse(status, reject, query.xml, recipientOf(query.bank, query.directory));
}

/** A receiver never sees the sender's MsgId, only that of the delivery or the request. */
const isOwnFile = (messageId: string | undefined): boolean =>
  messageId !== undefined && !isDeliveryId(messageId) && !pendingIdIn(messageId);

async function findStatus(query: StatusQuery, original: OriginalPayment): Promise<HttpResponse> {
  const { messageId, version, ...payment } = original;
  const { uetr, transactionId, endToEndId, instructionId } = payment;
  const type = orderTypeOf(version);
  if (type !== undefined && type.kind !== "pacs.008") return findOtherStatus(query, type, original);
  if (uetr) {
    const ask = type ? getPaymentStatus : getTransferStatus;
    return ask(query, { ...payment, ...idsOf(query.bank, payment) }, isOwnFile(messageId));
  }
  if (transactionId || endToEndId || instructionId) return search(query, { ...payment, messageId });
  // A request for several payments of one file gets the file's report.
  if (messageId) return getFileStatus(query, messageId);
  return problem(422, "ask for one payment by its references, or for one file by its OrgnlMsgId");
}

/** Returns the status of the pacs.008 with a UETR or, if none is known, of the pacs.009. */
export async function getTransferStatus(query: StatusQuery, asked: FilePayment, isOwn = false): Promise<HttpResponse> {
  const isUnknown = ({ status }: HttpResponse) => status === 404 || status === 410;
  const answer = await getPaymentStatus(query, asked, isOwn);
  if (!isUnknown(answer)) return answer;
  const kind = "pacs.009";
  const statedUetr = normalizeUuid(asked.uetr ?? "") ?? "";
  const other = await getPaymentStatus(query, { kind, statedUetr, uetr: idOfStatedUetr(kind, statedUetr) }, isOwn);
  return isUnknown(other) ? answer : other;
}

/**
 * Finds a transaction of another type. Schemes differ in whether the references of such a request are those of a return
 * or of its original, so the file is asked first, and an id that finds nothing is no denial.
 */
async function findOtherStatus(query: StatusQuery, { kind, ids, recordType }: OrderType, original: OriginalPayment) {
  const { messageId = "", uetr: statedUetr, transactionId, instructionId, endToEndId, debtorAgent } = original;
  const isOwn = isOwnFile(original.messageId);
  if (recordType === "institution-transfer" && statedUetr)
    return getPaymentStatus(query, { kind, statedUetr, uetr: idOfStatedUetr("pacs.009", statedUetr) }, isOwn);
  if (isOwn) return getFileStatus(query, messageId);
  for (const identifier of original.messageId === undefined ? [transactionId, instructionId].filter(Boolean) : []) {
    const transaction = { ...emptyTransaction(), transactionId: identifier, endToEndId, debtorAgent };
    const { uetr } = ids(query.bank, transaction, () => "");
    const answer = uetr && (await getPaymentStatus(query, { kind, uetr }, true));
    if (answer && answer.status !== 404 && answer.status !== 410) return answer;
  }
  return problem(410, `no ${kind} of yours is known by these references: ask by the OrgnlMsgId that you gave it`);
}

/** Finds a payment without its UETR: among recent payments, then in its file, then by its second reference. */
async function search(query: StatusQuery, wanted: PaymentQuery): Promise<HttpResponse> {
  const { store, institution, bank } = query;
  const isByReference = wanted.messageId === undefined && idsOf(bank, wanted).reference !== undefined;
  const scanned =
    wanted.messageId !== undefined || isByReference
      ? { payments: [], after: 0 }
      : await scanRecentBlocks(query, wanted);
  if (scanned === undefined) return TRY_AGAIN;
  // An attempt from before the scanned blocks may have been followed by one that settled.
  const stored = (await store.search(institution, wanted)).filter(
    ({ file, at }) => (file.receivedAfter ?? 0) >= scanned.after && isWanted(wanted, file.payments[at]!),
  );
  const recent = [...stored.map(({ file, at }) => file.payments[at]!), ...scanned.payments];
  const found = recent.length > 0 ? recent : await searchFile(query, wanted);
  const attempts = found.map((one) => idsOf(bank, one));
  if (attempts.length === 0) return searchLedger(query, wanted);
  const identified = attempts.filter(({ uetr }) => uetr !== undefined);
  if (identified.length === 0) return getRefusalStatus(query, stored[0]!.file, stored[0]!.at);
  if (new Set(identified.map(({ uetr, reference }) => reference ?? uetr)).size > 1)
    return problem(422, "several payments have these references: add OrgnlUETR, OrgnlMsgId or the debtor's agent");
  // Attempts of one payment may have different UETRs. At most one of them has settled.
  // This gateway may not know that one, so a request by the second reference is also put to the ledger.
  const byReference = isByReference ? [{ reference: identified[0]!.reference }] : [];
  const questions = [...identified.map(({ uetr }) => ({ uetr })), ...byReference].map((id) => ({ ...id, since: 0 }));
  const verdicts = await wasSettled(query, questions);
  if (verdicts === undefined) return TRY_AGAIN;
  return getPaymentStatus(
    query,
    identified[
      Math.max(
        0,
        verdicts.findIndex((one) => one === "settled" || one === "pending"),
      )
    ] ?? { ...wanted, ...byReference[0] },
    true,
  );
}

/** A recall or a cover repeats references of its pacs.008, and must not answer for it. */
const isWanted = (wanted: PaymentQuery, payment: FilePayment): boolean =>
  payment.kind === undefined && matchesQuery(wanted, payment);

/** Returns the matching payments that the institution sent in the blocks above `after`; undefined if it cannot now. */
async function scanRecentBlocks(query: StatusQuery, wanted: PaymentQuery) {
  if (!query.reserveCapacity(SCAN_BUDGET.payments)) return undefined;
  const referencesOf = ({ record, fields }: KnownPayment) => fields && toFilePayment(record, fields);
  const matches = (one: KnownPayment) => one.fields !== undefined && isWanted(wanted, referencesOf(one)!);
  const scanned = await scanPayments(query, [1, query.recent.height], { side: "sent", isWanted: matches });
  if (scanned === undefined) return undefined;
  const payments = scanned.payments.slice(0, MAX_ATTEMPTS).map((one) => referencesOf(one)!);
  return { payments, after: Math.max(scanned.first - 1, scanned.unreadUpTo) };
}

async function searchFile(query: StatusQuery, { messageId, ...wanted }: PaymentQuery) {
  const file = messageId === undefined ? undefined : await rebuildFile(query, messageId, query.reserveCapacity);
  const payments = typeof file === "object" ? file.record.payments : [];
  return payments.filter((payment) => isWanted(wanted, payment)).slice(0, MAX_ATTEMPTS);
}

/** Never answers "not found": the id depends on the debtor's agent, and other references are no ids at all. */
async function searchLedger(query: StatusQuery, { messageId, ...wanted }: PaymentQuery): Promise<HttpResponse> {
  const { directory, institution, bank } = query;
  // The receiver of a payment names its sender by the debtor's agent.
  const { bic } = directory.institutions.get(directory.agent(wanted.debtorAgent ?? "") ?? institution) ?? bank;
  const { reference } = idsOf({ ...bank, bic }, wanted);
  const answer =
    reference === undefined ? undefined : await getPaymentStatus(query, { ...wanted, reference }, isOwnFile(messageId));
  if (answer !== undefined && answer.status !== 404) return answer;
  return problem(410, "the payment was never sent, or is no longer known by these references: ask by its OrgnlUETR");
}
