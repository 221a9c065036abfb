/** The compliance desk's operations. Holds and decisions come from the chain, so every replica gives the same. */

import { originalIdOf } from "../../protocol/codec/follow-up.ts";
import type { PaymentRecord } from "../../protocol/codec/payment-message.ts";
import { receiptOf } from "../../protocol/ledger/state/receipt-codes.ts";
import type { PendingPayment } from "../../protocol/proto/validator/v1/validator_pb.js";
import { checkPageToken } from "../api/cursor-height.ts";
import type { Exchange } from "../api/exchange.ts";
import { historyOf, searchScopeFor } from "../api/handler-context.ts";
import { TOO_MANY_UNREAD } from "../api/status-handlers.ts";
import { isUnavailable } from "../chain/chains.ts";
import { UNDER_REVIEW } from "../chain/message-outcome.ts";
import { readPendingPage } from "../chain/pending-lookup.ts";
import { readUntilKnown } from "../chain/read-until-known.ts";
import { isUnknown } from "../history/answers.ts";
import { formatTime } from "../iso20022/field-validation.ts";
import { uuidFromBytes } from "../iso20022/uetr.ts";
import { forEachConcurrently } from "../runtime/concurrent-lookups.ts";
import { type HttpResponse, jsonResponse, problem, refusalResponse, retryLater } from "../runtime/http-responses.ts";
import { paymentSubject } from "../screening/payment-subject.ts";
import { DIRECTORY_OVERDUE_MS } from "../screening/watch.ts";
import { sequenceOf } from "../search/follow-ups.ts";
import { homesOf, ownerOf, type SearchScope } from "../search/known-payment.ts";
import { findOnAnyChain } from "../search/originals.ts";
import { withFields, withPayloads } from "../search/scan.ts";
import type { ReviewDecision } from "../submission/review-decision-schema.ts";
import { readReviewDecision, submitReviewDecision } from "../submission/review-decisions.ts";
import { describePending } from "./pending-payments-handler.ts";

const UNKNOWN = retryLater(503, 1_000, "the answer is not known yet: repeat the request");

/** Asks the service again, since lists change and a payment that was held in an outage has had no verdict. */
export async function listHolds(
  exchange: Exchange,
  { after: pageToken, limit: pageSize }: { readonly after: string; readonly limit: number },
): Promise<HttpResponse> {
  const { gateway, caller } = exchange;
  // The payloads of a page may be as large as a file.
  if (!exchange.takeFile(Number.POSITIVE_INFINITY)) return TOO_MANY_UNREAD;
  const refusal = await checkPageToken(exchange, pageToken);
  if (refusal) return refusalResponse(refusal);
  const scope = searchScopeFor(gateway, caller);
  const page = await readPendingPage(scope, { institution: caller.index, underReview: true, pageToken, pageSize });
  if (page === undefined) return UNKNOWN;
  if (page === "invalid") return problem(400, "`after`: not the `next` of a page");
  const found = await readSubjects(scope, page.payments);
  const results = await caller.institution.screening?.ask(
    "review",
    found.map(({ subject }) => subject),
  );
  const holds = page.payments.map((payment) => {
    const at = found.findIndex((one) => one.payment === payment);
    const { messageId, subject } = found[at] ?? {};
    return {
      ...describePending(scope.directory, payment),
      messageId,
      details: subject?.details,
      originalDetails: subject?.originalDetails,
      screening: results?.[at],
    };
  });
  return jsonResponse({ holds, next: page.next });
}

/** Leaves out the payments whose private fields are not served, and returns whose original cannot be read now. */
async function readSubjects(scope: SearchScope, payments: readonly PendingPayment[]) {
  const found: { payment: PendingPayment; messageId: string; subject: ReturnType<typeof paymentSubject> }[] = [];
  await forEachConcurrently(await withPayloads(scope, payments), async ({ record, pending, fields }) => {
    if (fields === undefined) return;
    const { uetr, amount, currency, debtor: debtorAccount, creditor: creditorAccount } = record;
    const tie = await readTie(scope, record);
    if (tie === "unknown") return;
    const terms = { uetr: uuidFromBytes(uetr), amount: BigInt(amount), currency, debtorAccount, creditorAccount, tie };
    const subject = paymentSubject(scope.directory, terms, fields);
    found.push({ payment: pending!, messageId: fields.messageId, subject });
  });
  return found;
}

/** Finds the original of a return, which was screened with it. */
async function readTie(scope: SearchScope, record: PaymentRecord) {
  const id = originalIdOf(record);
  if (id === undefined) return undefined;
  const payer = ownerOf(scope, record.creditor)!;
  const found = await findOnAnyChain(homesOf(scope, payer), "received", { uetr: uuidFromBytes(id) }, payer);
  if (typeof found === "string") return undefined;
  const original = found && (await withFields(scope, found));
  return original ? { sequence: sequenceOf(original, "return"), fields: original.fields } : "unknown";
}

export async function decideHold(
  exchange: Exchange,
  id: string,
  action: ReviewDecision["action"],
  officer: string,
): Promise<HttpResponse> {
  const { gateway, caller } = exchange;
  if (!exchange.takeStream()) return TOO_MANY_UNREAD;
  const state = await gateway.decider.find(caller.index, id);
  if (state === undefined || (state.kind === "pending" && !state.payment)) return UNKNOWN;
  if (state.kind === "pending" && state.payment?.reason === UNDER_REVIEW && state.payment.sender === caller.index) {
    const decision = { action, officer, time: formatTime(Date.now()) };
    const result = await submitReviewDecision(
      gateway.scopeOf(caller.index),
      caller.institution,
      state.payment,
      decision,
    );
    if (result !== "decided") return result === "unknown" ? UNKNOWN : problem(409, result.refusal);
  }
  return awaitDecision(exchange, id, action);
}

export const getDecision = async (exchange: Exchange, id: string): Promise<HttpResponse> =>
  exchange.takeStream() ? awaitDecision(exchange, id) : TOO_MANY_UNREAD;

/** Waits briefly for a decision that is on its way into a block. `wanted`: the action that the caller has asked for. */
const awaitDecision = async (exchange: Exchange, id: string, wanted?: string): Promise<HttpResponse> =>
  (await readUntilKnown(() => describeDecision(exchange, id, wanted))) ?? UNKNOWN;

async function describeDecision(exchange: Exchange, id: string, wanted: string | undefined) {
  const { caller } = exchange;
  for (const gateway of exchange.gateway.chains.allHomesOf(caller.index)) {
    const answer = isUnavailable(gateway) ? undefined : await describeDecisionOn({ gateway, caller }, id, wanted);
    if (answer !== "none") return answer;
  }
  return problem(
    404,
    wanted ? "no such payment waits for your desk: it may have expired" : "no decision on it is known",
  );
}

async function describeDecisionOn(
  { gateway, caller }: Pick<Exchange, "gateway" | "caller">,
  id: string,
  wanted: string | undefined,
) {
  const decision = await readReviewDecision(searchScopeFor(gateway, caller), id);
  if (decision === "unknown") return undefined;
  if (decision === "none") return decision;
  if (decision === "forgotten") return problem(410, "it was decided in a block that is no longer kept");
  if (wanted && wanted !== decision.action)
    return problem(409, `${decision.officer} decided at ${decision.time} to ${decision.action} it`);
  const state = await gateway.decider.find(caller.index, id);
  const code = state?.kind === "resolved" ? state.code : state?.payment?.reason;
  // These validators are behind the decision's block.
  if (state?.kind !== "unknown" && (code === undefined || code === UNDER_REVIEW)) return undefined;
  return jsonResponse({ pendingId: id, ...decision, outcome: receiptOf(code ?? -1)?.name });
}

/** A refused record has its verdict in its private item. The screening service keeps all others. */
export async function listVerdicts(
  exchange: Exchange,
  query: { readonly messageId: string; readonly uetr?: string | undefined },
): Promise<HttpResponse> {
  const file = await historyOf(exchange).fileStatus(query.messageId, exchange.reserveCapacity);
  if (isUnknown(file)) return problem(file.kind === "absent" ? 404 : 410, file.detail);
  if (file.kind !== "reported") return file.kind === "too-large" ? TOO_MANY_UNREAD : UNKNOWN;
  const time = formatTime(file.messages?.[0]?.time ?? file.report.time);
  const verdicts = (file.payments ?? []).flatMap(({ uetr, screening, refused }) =>
    screening && refused && (query.uetr ?? uetr) === uetr ? { uetr, time, ...screening } : [],
  );
  return jsonResponse({ verdicts: verdicts.slice(0, MAX_VERDICTS) });
}

const MAX_VERDICTS = 1_000;

export async function getParticipants({ caller }: Exchange): Promise<HttpResponse> {
  const run = caller.institution.screening?.directoryRun;
  const overdue = run === undefined || Date.now() > run.time + DIRECTORY_OVERDUE_MS;
  return jsonResponse({ screenedAt: run && formatTime(run.time), overdue, hits: run?.hits });
}
