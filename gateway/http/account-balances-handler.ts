/** An institution's balances, limits and shares, by quorum read. */

import { currencyOf } from "../../protocol/ledger/accounts/currencies.ts";
import type { GatewayContext } from "../api/handler-context.ts";
import { readAccounts } from "../chain/account-lookup.ts";
import { formatDate } from "../iso20022/field-validation.ts";
import { formatMinorUnits } from "../iso20022/money.ts";
import { type HttpResponse, jsonResponse, retryLater } from "../runtime/http-responses.ts";

export async function getAccountsResponse(gateway: GatewayContext, institution: number): Promise<HttpResponse> {
  const states = await readAccounts(gateway.scopeOf(institution));
  if (states === undefined) return retryLater(503, 1000, "too few validators agree on these accounts");
  const accounts = states.accounts.map((account) => {
    const { currency, balance, debitCap, paymentLimit, dayLimit, paidToday, held } = account;
    const digits = currencyOf(currency)?.digits ?? 0;
    const money = (amount: bigint) => formatMinorUnits(amount, digits);
    return {
      currency,
      name: account.name || undefined,
      iban: account.iban || undefined,
      businessDate: formatDate(account.businessDate),
      balance: money(balance),
      debitCap: money(debitCap),
      held: money(held),
      available: money(balance + debitCap - held),
      queued: money(account.queued),
      queuedPayments: account.queuedPayments,
      paymentLimit: paymentLimit === undefined ? undefined : money(paymentLimit),
      dayLimit: dayLimit === undefined ? undefined : money(dayLimit),
      paidToday: money(paidToday),
    };
  });
  const shares = states.shares.map(({ resource, used, share }) => ({
    resource,
    used: Number(used),
    share: Number(share),
  }));
  const body = { height: Number(states.height), time: new Date(Number(states.time)).toISOString(), accounts, shares };
  return jsonResponse(body);
}
