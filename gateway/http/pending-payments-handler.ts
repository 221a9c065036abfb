/** The pending payments that an institution has sent or has to decide, by quorum read. */
import { readRecord } from "../../protocol/codec/payment-message.ts";
import { currencyByNumber } from "../../protocol/ledger/accounts/currencies.ts";
import type { PendingPayment } from "../../protocol/proto/validator/v1/validator_pb.js";
import { checkPageToken } from "../api/cursor-height.ts";
import type { Exchange } from "../api/exchange.ts";
import { TOO_MANY_UNREAD } from "../api/status-query-handlers.ts";
import { HELD } from "../chain/message-outcome.ts";
import type { Directory } from "../chain/participant-directory.ts";
import { readPendingPage, requestIdOf } from "../chain/pending-lookup.ts";
import { formatTime } from "../iso20022/field-validation.ts";
import { formatMinorUnits } from "../iso20022/money.ts";
import { uuidFromBytes } from "../iso20022/uetr.ts";
import { type HttpResponse, jsonResponse, problem, refusalResponse, retryLater } from "../runtime/http-responses.ts";
import { outcomeOfPending } from "../submission/status-report-builder.ts";

export async function getPendingResponse(
  exchange: Exchange,
  { after: pageToken, limit: pageSize }: { readonly after: string; readonly limit: number },
): Promise<HttpResponse> {
  if (!exchange.reserveCapacity(pageSize)) return TOO_MANY_UNREAD;
  const refusal = await checkPageToken(exchange, pageToken);
  if (refusal) return refusalResponse(refusal);
  const institution = exchange.caller.index;
  const scope = exchange.gateway.scopeOf(institution);
  const page = await readPendingPage(scope, { institution, pageToken, pageSize });
  if (page === undefined) return retryLater(503, 1000, "too few validators agree on the pending payments");
  if (page === "invalid") return problem(400, "`after`: not the `next` of a page");
  return jsonResponse({ ...page, payments: page.payments.map((one) => describePending(scope.directory, one)) });
}

export function describePending({ institutions }: Directory, payment: PendingPayment) {
  const {
    uetr,
    amount,
    currency,
    valueDate,
    urgent = false,
    type = "customer-transfer",
  } = readRecord(payment.record, 0);
  const { code = "XXX", digits = 0 } = currencyByNumber(currency) ?? {};
  const { pendingId, pending } = outcomeOfPending(payment);
  return {
    pendingId,
    ...pending,
    type,
    uetr: uuidFromBytes(uetr),
    from: institutions.get(payment.sender)?.bic ?? "",
    to: institutions.get(payment.receiver)?.bic ?? "",
    amount: formatMinorUnits(BigInt(amount), digits),
    currency: code,
    urgent,
    since: formatTime(Number(payment.time)),
    requestId: payment.reason === HELD ? requestIdOf(payment.id, valueDate) : undefined,
  };
}
