/** `GET /payments`, and the history in the status of one payment. */
import { checkPageToken } from "../api/cursor-height.ts";
import type { Exchange } from "../api/exchange.ts";
import { searchScopeFor } from "../api/handler-context.ts";
import { TOO_MANY_UNREAD } from "../api/status-query-handlers.ts";
import { parseDate } from "../iso20022/field-validation.ts";
import { type HttpResponse, jsonResponse, problem, refusalResponse, retryLater } from "../runtime/http-responses.ts";
import { searchPayments } from "../search/desk-search.ts";
import { dateOf, describeFollowUps, describePayment } from "../search/history.ts";
import { isTransfer } from "../search/known-payment.ts";
import { findOnAnyRoute } from "../search/originals.ts";
import { lookUpAll } from "../submission/reconciliation.ts";
import type { SearchQuery } from "./search-schemas.ts";

const NO_SOURCE = retryLater(503, 1_000, "validators, the archive or your other books do not answer; try again");
const GAPS = "older blocks or references are no longer kept, so they were not searched";

export async function getSearchResponse(exchange: Exchange, query: SearchQuery): Promise<HttpResponse> {
  const { gateway, caller } = exchange;
  if (gateway.directory() === undefined) return NO_SOURCE;
  const scope = searchScopeFor(gateway, caller);
  const counterparty = query.counterparty === undefined ? undefined : scope.directory.agent(query.counterparty);
  if (query.counterparty !== undefined && counterparty === undefined)
    return problem(400, "`counterparty`: not a participant, nor an agent behind one");
  if (query.date !== undefined && parseDate(query.date) === undefined) return problem(400, "`date`: too early");
  // A scan holds as many payloads as a file.
  if (!exchange.takeFile(Number.POSITIVE_INFINITY)) return TOO_MANY_UNREAD;
  const [height, position] = query.after?.split(".").map(Number) ?? [];
  const after = height === undefined ? undefined : { height, position };
  const refusal = await checkPageToken(exchange, query.after);
  if (refusal) return refusalResponse(refusal);
  const page = await searchPayments(scope, { ...query, counterparty, after });
  if (page === undefined) return NO_SOURCE;
  const payments = await lookUpAll(page.payments, (payment) => describePayment(scope, payment));
  const next = page.next && [page.next.height, page.next.position ?? []].flat().join(".");
  return jsonResponse({ payments, next, note: page.hasGaps ? GAPS : undefined });
}

/** Adds to the JSON status of a settled transfer what has followed it. The status stands if that cannot be read. */
export async function withFollowUps({ gateway, caller }: Exchange, status: HttpResponse): Promise<HttpResponse> {
  if (status.status !== 200 || status.type !== "application/json") return status;
  const body = JSON.parse(String(status.body));
  if (body.status !== "ACSC") return status;
  const scope = searchScopeFor(gateway, caller);
  const keys = { uetr: body.uetr };
  const sent = await findOnAnyRoute(scope, "sent", keys);
  const isSent = sent === undefined || (typeof sent === "object" && sent.code === 0);
  const payment = isSent ? sent : await findOnAnyRoute(scope, "received", keys);
  if (typeof payment !== "object" || !isTransfer(payment.record)) return status;
  // A status from the ledger's keys alone lacks the currency, and so the date.
  body.payments[0].settlementDate ??= dateOf(scope, payment);
  return jsonResponse({ ...body, followUps: await describeFollowUps(scope, payment) });
}
