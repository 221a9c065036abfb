/** `GET /payments`, and the history in the status of one payment. */

import { checkCursorHeight } from "../api/cursor-height.ts";
import type { Exchange } from "../api/exchange.ts";
import { searchScopeFor } from "../api/handler-context.ts";
import { TOO_MANY_UNREAD } from "../api/status-handlers.ts";
import { isUnavailable } from "../chain/chains.ts";
import { joinPlaces, splitPlaces } from "../delivery/linked-cursor.ts";
import { parseDate } from "../iso20022/field-validation.ts";
import { ledgerIdsOf } from "../iso20022/shown-ids.ts";
import { lookUpAll } from "../runtime/concurrent-lookups.ts";
import { type HttpResponse, jsonResponse, problem, refusalResponse, retryLater } from "../runtime/http-responses.ts";
import { searchPayments } from "../search/desk-search.ts";
import { dateOf, describeFollowUps, describePayment } from "../search/history.ts";
import { isTransfer, mayHavePaid } from "../search/known-payment.ts";
import { mergePages } from "../search/merge-pages.ts";
import { findOnAnyRoute } from "../search/originals.ts";
import { SEARCH_PLACE, type SearchQuery } from "./search-schemas.ts";

const NO_SOURCE = retryLater(503, 1_000, "validators, the archive or your netting books do not answer; try again");
const GAPS = "older blocks or references are no longer kept, so they were not searched";

export async function getSearchResponse(exchange: Exchange, query: SearchQuery): Promise<HttpResponse> {
  const { gateway, caller } = exchange;
  const all = gateway.chains.all();
  if (isUnavailable(all)) return retryLater(503, 1_000, all.reason);
  const { directory } = gateway.scopeOf(caller.index);
  const counterparty = query.counterparty === undefined ? undefined : directory.agent(query.counterparty);
  if (query.counterparty !== undefined && counterparty === undefined)
    return problem(400, "`counterparty`: not a participant, nor an agent behind one");
  if (query.date !== undefined && parseDate(query.date) === undefined) return problem(400, "`date`: too early");
  // A scan holds as many payloads as a file.
  if (!exchange.takeFile(Number.POSITIVE_INFINITY)) return TOO_MANY_UNREAD;
  const places = query.after === undefined ? undefined : splitPlaces(query.after, SEARCH_PLACE)!;
  if (places?.keys().some((name) => !all.some((chain) => chain.name === name)))
    return problem(400, "`after`: names an unknown shard");
  // A search reads backwards, so a chain at its beginning has been read.
  const chains = all.filter(({ name }) => !places || (places.get(name) ?? "0") !== "0");
  const reads = chains.map((chain) => {
    const [height, position] = places?.get(chain.name)?.split(".").map(Number) ?? [];
    return {
      chain,
      scope: searchScopeFor(chain, caller),
      after: height === undefined ? undefined : { height, position },
    };
  });
  for (const { chain, after } of reads) {
    const refusal = await checkCursorHeight({ gateway: chain, caller }, after?.height ?? 0);
    if (refusal) return refusalResponse(refusal);
  }
  const pages = await lookUpAll(reads, ({ scope, after }) => searchPayments(scope, { ...query, counterparty, after }));
  if (pages === undefined) return NO_SOURCE;
  const { found, next } = mergePages(pages, query.limit);
  if (!found.every(({ chain, payment }) => mayHavePaid(reads[chain]!.scope, payment.sender))) return NO_SOURCE;
  const payments = await lookUpAll(found, ({ chain, payment }) => describePayment(reads[chain]!.scope, payment));
  const open = next.flatMap((place, at) =>
    place ? [[reads[at]!.chain.name, [place.height, place.position ?? []].flat().join(".")] as const] : [],
  );
  const note = pages.some(({ hasGaps }) => hasGaps) ? GAPS : undefined;
  return jsonResponse({ payments, next: open.length > 0 ? joinPlaces(new Map(open)) : undefined, note });
}

/** Adds to the JSON status of a settled transfer what has followed it. The status stands if that cannot be read. */
export async function withFollowUps({ gateway, caller }: Exchange, status: HttpResponse): Promise<HttpResponse> {
  if (status.status !== 200 || status.type !== "application/json") return status;
  const body = JSON.parse(String(status.body));
  if (body.status !== "ACSC") return status;
  const chain = gateway.chains.named(body.shard ?? gateway.name);
  if (isUnavailable(chain)) return status;
  const scope = searchScopeFor(chain, caller);
  const ids = ledgerIdsOf(body.paymentId ?? body.uetr, body.type ?? "pacs.008")[0]!;
  const sent = await findOnAnyRoute(scope, "sent", ids);
  const isSent = sent === undefined || (typeof sent === "object" && sent.code === 0);
  const payment = isSent ? sent : await findOnAnyRoute(scope, "received", ids, scope.directory.institution(body.from));
  if (typeof payment !== "object" || !isTransfer(payment.record)) return status;
  // A status from the ledger's ids alone lacks the currency, and so the date.
  body.payments[0].settlementDate ??= dateOf(scope, payment);
  return jsonResponse({ ...body, followUps: await describeFollowUps(scope, payment) });
}
