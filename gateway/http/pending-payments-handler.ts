/** The pending payments that an institution has sent or has to decide, by quorum read. */

import { readRecord } from "../../protocol/codec/payment-message.ts";
import { currencyByNumber } from "../../protocol/ledger/state/accounts/currencies.ts";
import { hubName } from "../../protocol/ledger/state/links/peer.ts";
import type { PendingPayment } from "../../protocol/proto/validator/v1/validator_pb.js";
import { checkPageToken } from "../api/cursor-height.ts";
import type { Exchange } from "../api/exchange.ts";
import { TOO_MANY_UNREAD } from "../api/status-handlers.ts";
import { isUnavailable } from "../chain/chains.ts";
import { HELD } from "../chain/message-outcome.ts";
import type { Directory } from "../chain/participant-directory.ts";
import { readPendingPage, requestIdOf } from "../chain/pending-lookup.ts";
import { formatTime } from "../iso20022/field-validation.ts";
import { formatMinorUnits } from "../iso20022/money.ts";
import { shownIdsOf } from "../iso20022/shown-ids.ts";
import { outcomeOfPending } from "../outcomes/status-report-builder.ts";
import { type HttpResponse, jsonResponse, problem, refusalResponse, retryLater } from "../runtime/http-responses.ts";

const NO_TOKEN = problem(400, "`after`: not the `next` of a page");

/** Lists chain after chain. In a shard, `next` is its name, `_`, and its own token. */
export async function getPendingResponse(
  exchange: Exchange,
  { after, limit }: { readonly after: string; readonly limit: number },
): Promise<HttpResponse> {
  if (!exchange.reserveCapacity(limit)) return TOO_MANY_UNREAD;
  const { gateway, caller } = exchange;
  const chains = gateway.chains.all();
  if (isUnavailable(chains)) return retryLater(503, 1000, chains.reason);
  const [, name = hubName, token = ""] = /^(?:(.+)_)?(.*)$/s.exec(after)!;
  const first = chains.findIndex((chain) => chain.name === name);
  if (first < 0) return NO_TOKEN;
  const refusal = await checkPageToken({ gateway: chains[first]!, caller }, token);
  if (refusal) return refusalResponse(refusal);
  const payments: ReturnType<typeof describePending>[] = [];
  for (const chain of chains.slice(first)) {
    const prefix = chain.name === hubName ? "" : `${chain.name}_`;
    if (payments.length >= limit) return jsonResponse({ payments, next: prefix });
    const scope = chain.scopeOf(caller.index);
    const pageToken = chain.name === name ? token : "";
    const page = await readPendingPage(scope, {
      institution: caller.index,
      pageToken,
      pageSize: limit - payments.length,
    });
    if (page === undefined) return retryLater(503, 1000, "too few validators agree on the pending payments");
    if (page === "invalid") return NO_TOKEN;
    payments.push(...page.payments.map((one) => describePending(scope.directory, one)));
    if (page.next) return jsonResponse({ payments, next: prefix + page.next });
  }
  return jsonResponse({ payments });
}

export function describePending({ institutions }: Directory, payment: PendingPayment) {
  const { amount, currency, valueDate, priority = "NORM", type = "customer-transfer" } = readRecord(payment.record, 0);
  const { code = "XXX", digits = 0 } = currencyByNumber(currency) ?? {};
  const { pendingId, pending } = outcomeOfPending(payment);
  return {
    pendingId,
    ...pending,
    type,
    ...shownIdsOf(readRecord(payment.record, 0)),
    from: institutions.get(payment.sender)?.bic ?? "",
    to: institutions.get(payment.receiver)?.bic ?? "",
    amount: formatMinorUnits(BigInt(amount), digits),
    currency: code,
    priority,
    since: formatTime(Number(payment.time)),
    requestId: payment.reason === HELD ? requestIdOf(payment.id, valueDate) : undefined,
  };
}
