/** `GET /payments`. */

import { checkCursorHeight } from "../api/cursor-height.ts";
import type { Exchange } from "../api/exchange.ts";
import { searchScopeFor } from "../api/handler-context.ts";
import { TOO_MANY_UNREAD } from "../api/status-handlers.ts";
import { isUnavailable } from "../chain/chains.ts";
import { joinPlaces, splitPlaces } from "../delivery/linked-cursor.ts";
import { agentName, parseDate } from "../iso20022/field-validation.ts";
import { lookUpAll } from "../runtime/concurrent-lookups.ts";
import { type HttpResponse, jsonResponse, problem, refusalResponse, retryLater } from "../runtime/http-responses.ts";
import { searchPayments } from "../search/desk-search.ts";
import { describePayment } from "../search/history.ts";
import { mayHavePaid } from "../search/known-payment.ts";
import { mergePages } from "../search/merge-pages.ts";
import { SEARCH_PLACE, type SearchQuery } from "./search-schemas.ts";

const NO_SOURCE = retryLater(503, 1_000, "validators, the archive or your netting books do not answer; try again");
const AGENT = /^[A-Z0-9]{11}$|\/./;
const GAPS = "older blocks or references are no longer kept, so they were not searched";

export async function getSearchResponse(exchange: Exchange, query: SearchQuery): Promise<HttpResponse> {
  const { gateway, caller } = exchange;
  const all = gateway.chains.all();
  if (isUnavailable(all)) return retryLater(503, 1_000, all.reason);
  const { directory } = gateway.scopeOf(caller.index);
  // A payment may have been refused because its receiver is no participant.
  const named = query.counterparty && agentName(query.counterparty);
  const counterparty = named && (directory.institutions.get(directory.agent(named) ?? -1)?.bic ?? named);
  if (named !== undefined && !AGENT.test(named))
    return problem(400, "`counterparty`: neither a BIC nor a number in a clearing system, such as USABA/021000021");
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
