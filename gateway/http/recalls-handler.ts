/** `GET /recalls`. */

import type { Exchange } from "../api/exchange.ts";
import { searchScopeFor } from "../api/handler-context.ts";
import { TOO_MANY_UNREAD } from "../api/status-handlers.ts";
import { isUnavailable } from "../chain/chains.ts";
import { type HttpResponse, jsonResponse, problem, retryLater } from "../runtime/http-responses.ts";
import { listOpenRecalls } from "../search/open-recalls.ts";
import type { RecallsQuery } from "./recall-schemas.ts";

const UNREADABLE =
  "recalls cannot be listed now: validators or the archive do not answer, or blocks are still being read";
const INCOMPLETE = "older recalls may be missing: their blocks are no longer kept, or their sender has too many open";

export async function getRecallsResponse(exchange: Exchange, query: RecallsQuery): Promise<HttpResponse> {
  const { gateway, caller } = exchange;
  const { directory } = gateway.scopeOf(caller.index);
  const counterparty = query.counterparty === undefined ? undefined : directory.agent(query.counterparty);
  if (query.counterparty !== undefined && counterparty === undefined)
    return problem(400, "`counterparty`: not a participant, nor an agent behind one");
  if (!exchange.reserveCapacity(query.limit)) return TOO_MANY_UNREAD;
  const chains = gateway.chains.all();
  const scopes = isUnavailable(chains) ? undefined : chains.map((chain) => searchScopeFor(chain, caller));
  const page = scopes && (await listOpenRecalls(scopes, { ...query, counterparty }));
  if (page === undefined) return retryLater(503, 1_000, UNREADABLE);
  return jsonResponse({ recalls: page.recalls, next: page.next, note: page.isIncomplete ? INCOMPLETE : undefined });
}
