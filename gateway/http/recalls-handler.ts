/** `GET /recalls`, and the recalls in `GET /pending`. */

import type { Exchange } from "../api/exchange.ts";
import { searchScopeFor } from "../api/handler-context.ts";
import { TOO_MANY_UNREAD } from "../api/status-handlers.ts";
import { isUnavailable } from "../chain/chains.ts";
import { type HttpResponse, jsonResponse, problem, retryLater } from "../runtime/http-responses.ts";
import { listOpenRecalls, type RecallQuery } from "../search/open-recalls.ts";
import type { RecallsQuery } from "./recall-schemas.ts";

const UNREADABLE =
  "recalls cannot be listed now: validators or the archive do not answer, or blocks are still being read";
const INCOMPLETE = "older recalls may be missing: their blocks are no longer kept, or their sender has too many open";
const MORE = "there may be more: GET /recalls lists them all";
const IN_PENDING = 100;

async function readPage({ gateway, caller }: Exchange, query: RecallQuery) {
  const chains = gateway.chains.all();
  if (isUnavailable(chains)) return undefined;
  const scopes = chains.map((chain) => searchScopeFor(chain, caller));
  return listOpenRecalls(scopes, query);
}

export async function getRecallsResponse(exchange: Exchange, query: RecallsQuery): Promise<HttpResponse> {
  const { directory } = exchange.gateway.scopeOf(exchange.caller.index);
  const counterparty = query.counterparty === undefined ? undefined : directory.agent(query.counterparty);
  if (query.counterparty !== undefined && counterparty === undefined)
    return problem(400, "`counterparty`: not a participant, nor an agent behind one");
  if (!exchange.reserveCapacity(query.limit)) return TOO_MANY_UNREAD;
  const page = await readPage(exchange, { ...query, counterparty });
  if (page === undefined) return retryLater(503, 1_000, UNREADABLE);
  return jsonResponse({ recalls: page.recalls, next: page.next, note: page.isIncomplete ? INCOMPLETE : undefined });
}

/** Adds the first recalls to a page of pending payments, which stands if they cannot be read. */
export async function withRecalls(exchange: Exchange, pending: HttpResponse): Promise<HttpResponse> {
  if (pending.status !== 200) return pending;
  const body = JSON.parse(String(pending.body));
  const page = await readPage(exchange, { limit: IN_PENDING });
  if (page === undefined) return jsonResponse({ ...body, recallsNote: UNREADABLE });
  const note = page.isIncomplete ? INCOMPLETE : undefined;
  return jsonResponse({ ...body, recalls: page.recalls, recallsNote: page.next ? MORE : note });
}
