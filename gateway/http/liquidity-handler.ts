/** `POST /accounts/{currency}/liquidity`: a bank sets its account's reservations, floor and ceiling. */

import type { IncomingMessage } from "node:http";
import { tryParseJson } from "../../lib/json.ts";
import { type LiquidityChanges, liquiditySettings } from "../../protocol/codec/liquidity-order.ts";
import { maxBalance } from "../../protocol/ledger/state/accounts/accounts.ts";
import { type Currency, currencyOf } from "../../protocol/ledger/state/accounts/currencies.ts";
import { receiptCode } from "../../protocol/ledger/state/receipt-codes.ts";
import { reauthenticate } from "../api/authentication.ts";
import type { Exchange } from "../api/exchange.ts";
import { searchScopeFor } from "../api/handler-context.ts";
import { isUnavailable } from "../chain/chains.ts";
import { findOwnAccount, shardOf } from "../chain/participant-directory.ts";
import { reasonOf } from "../chain/receipt-reason-codes.ts";
import { formatTime } from "../iso20022/field-validation.ts";
import { parseDecimal, toMinorUnits } from "../iso20022/money.ts";
import { type HttpResponse, jsonResponse, problem, refusalResponse, retryLater } from "../runtime/http-responses.ts";
import { type OrderOutcome, submitLiquidityOrder } from "../submission/liquidity-orders.ts";
import { type LiquidityOrderBody, liquidityOrder } from "./liquidity-schemas.ts";
import { readBody } from "./request-body.ts";
import { withConnectionClose } from "./upload.ts";

const MAX_BODY_BYTES = 4_096;
/** How far a bank's clock may be ahead, ms. Its order supersedes those that others give meanwhile. */
const MAX_LEAD_MS = 5_000;

/** `account`: its name; absent for the main one. */
interface Target {
  readonly currency: string;
  readonly account?: string | undefined;
}

export async function orderLiquidity(exchange: Exchange, target: Target, request: IncomingMessage) {
  const { gateway, caller } = exchange;
  const receivedAt = gateway.now();
  if (!exchange.takeStream()) return withConnectionClose(retryLater(429, 1000, "too many of your requests wait"));
  const bytes = await readBody(request, MAX_BODY_BYTES, gateway.config.submitTimeoutMs);
  if (!Buffer.isBuffer(bytes)) return bytes;
  const body = parseBody(bytes);
  if (typeof body === "string") return problem(400, body);
  const createdAt = body.createdAt === undefined ? undefined : Date.parse(body.createdAt);
  if (createdAt !== undefined && !(createdAt >= 0 && createdAt <= receivedAt + MAX_LEAD_MS))
    return problem(400, `\`createdAt\`: must be from 1970 to now, which is ${formatTime(receivedAt)}`);

  const home = gateway.chains.homeOf(caller.index);
  const former = gateway.chains.recentHomeOf(caller.index, receivedAt);
  if (isUnavailable(home)) return retryLater(503, 1000, home.reason);
  if (former && isUnavailable(former)) return retryLater(503, 1000, former.reason);
  const view = searchScopeFor(home, caller);
  const account = findOwnAccount(view.directory, caller.index, target.currency, target.account);
  if (account === undefined) return problem(404, "the caller has no such account");
  const currency = currencyOf(target.currency)!;
  const changes = toChanges(body, currency);
  if (typeof changes === "string") return problem(400, changes);

  // The body may have taken long enough for the caller to lose its access.
  const refusal = reauthenticate(gateway, caller);
  if (refusal) return refusalResponse(refusal);
  const { signingRefusal } = caller.institution.permit();
  if (signingRefusal !== undefined) return retryLater(503, 1000, signingRefusal);
  exchange.visit.submitted(body.id);
  const order = { id: body.id, account, currency: currency.numeric, changes, createdAt, receivedAt };
  const outcome = await submitLiquidityOrder(
    { view, client: caller.institution },
    former && searchScopeFor(former.chain, caller),
    { ...order, orderedBy: caller.principal.name },
  );
  return responseOf(outcome, { ...body, ...target });
}

/** Returns the order, or what is wrong with it. */
function parseBody(bytes: Buffer): LiquidityOrderBody | string {
  const json = tryParseJson(bytes.toString());
  if (json === undefined) return "the body is no JSON";
  const { data, error } = liquidityOrder.safeParse(json);
  return data ?? error!.issues.map(({ path, message }) => `\`${path.join(".") || "body"}\`: ${message}`).join("; ");
}

/** Returns the amounts in minor units, or what is wrong with them. */
function toChanges(body: LiquidityOrderBody, currency: Currency): LiquidityChanges | string {
  const changes: Record<string, number | null> = {};
  for (const setting of liquiditySettings) {
    const text = body[setting];
    if (text === "none") changes[setting] = null;
    if (text === undefined || text === "none") continue;
    const units = toMinorUnits(parseDecimal(text.replace("-", ""))!, currency);
    if (units === undefined) return `\`${setting}\`: ${currency.code} has ${currency.digits} decimals`;
    if (units > maxBalance) return `\`${setting}\`: is above what an account can hold`;
    changes[setting] = Number(text.startsWith("-") ? -units : units);
  }
  if (Object.keys(changes).length === 0) return `name at least one of ${liquiditySettings.join(", ")}`;
  const { floor, ceiling } = changes;
  if (typeof floor === "number" && typeof ceiling === "number" && floor > ceiling) return "`floor`: is above `ceiling`";
  return changes;
}

function responseOf(outcome: OrderOutcome, order: LiquidityOrderBody & Target): HttpResponse {
  switch (outcome.kind) {
    case "unknown":
      return retryLater(
        503,
        1000,
        "no block has executed the order so far: send it again, unchanged. It waits while your share of ids is used up",
      );
    case "refused":
      return retryLater(503, 1000, `the validators do not take the order now: ${outcome.reason}`);
    case "taken":
      return problem(409, "another order of yours has this id", "DU01");
    case "gone":
      return problem(410, "an order with this id was executed, and is no longer kept: read your accounts");
  }
  const { code, height, view, note, isRepeated } = outcome;
  if (code !== receiptCode("applied")) {
    const reason = reasonOf(code);
    const name = code === receiptCode("superseded") ? "SUPERSEDED" : reason.code;
    return problem(409, `nothing was changed. ${reason.message}`, name);
  }
  const executed = { createdAt: formatTime(note.createdAt), orderedBy: note.orderedBy, height };
  const response = jsonResponse({ ...order, ...executed, shard: shardOf(view.directory) });
  return isRepeated ? { ...response, headers: { "x-repeated": "true" } } : response;
}
