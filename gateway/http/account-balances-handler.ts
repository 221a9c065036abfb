/** An institution's balances, limits and shares, by quorum read. Its money is on all chains, and the rest at its home. */

import { availableFor, type Purpose } from "../../protocol/ledger/payments/reservations.ts";
import { currencyOf } from "../../protocol/ledger/state/accounts/currencies.ts";
import { mapAmounts, mapLimits } from "../../protocol/ledger/state/accounts/settings.ts";
import type { AccountState } from "../../protocol/proto/validator/v1/validator_pb.js";
import type { GatewayContext } from "../api/handler-context.ts";
import { readBankMoney } from "../chain/bank-money.ts";
import { isUnavailable } from "../chain/chains.ts";
import { shardOf } from "../chain/participant-directory.ts";
import { formatDate } from "../iso20022/field-validation.ts";
import { formatMinorUnits } from "../iso20022/money.ts";
import { type HttpResponse, jsonResponse, retryLater } from "../runtime/http-responses.ts";

export async function getAccountsResponse({ chains }: GatewayContext, institution: number): Promise<HttpResponse> {
  const home = chains.homeOf(institution);
  if (isUnavailable(home)) return retryLater(503, 1000, home.reason);
  const shard = shardOf(home.scopeOf(institution).directory);
  const found = await readBankMoney(home, institution);
  if (found === undefined) return retryLater(503, 1000, "too few validators agree on these accounts");
  const { atHome: states, silentChains } = found;
  const accounts = found.accounts.map(({ account, inTransit, dueIncoming }) => {
    const { currency, balance, debitCap, paidToday, held } = account;
    const digits = currencyOf(currency)?.digits ?? 0;
    const money = (amount: bigint) => formatMinorUnits(amount, digits);
    return {
      currency,
      name: account.name || undefined,
      iban: account.iban || undefined,
      businessDate: formatDate(account.businessDate),
      closesAt: new Date(Number(account.closesAt)).toISOString(),
      customerCutOff: account.customerCutOff ? new Date(Number(account.customerCutOff)).toISOString() : undefined,
      nextBusinessDate: formatDate(account.nextBusinessDate),
      ...(inTransit !== undefined && { balance: money(balance + inTransit), inTransit: shard && money(inTransit) }),
      ...mapAmounts((name) => money(account[name])),
      held: money(held),
      available: money(balance + debitCap - held),
      queued: money(account.queued),
      queuedPayments: account.queuedPayments,
      ...mapLimits((name) => (account[name] === undefined ? undefined : money(account[name]))),
      paidToday: money(paidToday),
      ...describeReservations(account, money),
      floor: account.floor === undefined ? undefined : money(account.floor),
      ceiling: account.ceiling === undefined ? undefined : money(account.ceiling),
      dueToday: describeDue(account, dueIncoming, money),
    };
  });
  const shares = states.shares.map(({ resource, used, share }) => ({
    resource,
    used: Number(used),
    share: Number(share),
  }));
  const body = { height: Number(states.height), time: new Date(Number(states.time)).toISOString(), accounts, shares };
  return jsonResponse({ shard, ...body, ...(silentChains.length > 0 && { silentChains }) });
}

type Money = (minorUnits: bigint) => string;

function describeReservations(account: AccountState, money: Money) {
  const { balance, debitCap, held, urgentRemaining, instantRemaining } = account;
  const funds = Number(balance + debitCap - held);
  const reserves = { funds, urgent: Number(urgentRemaining), instant: Number(instantRemaining) };
  const available = (purpose: Purpose) => money(BigInt(availableFor(reserves, purpose)));
  return {
    reservations: {
      urgent: { amount: money(account.urgentReservation), remaining: money(urgentRemaining) },
      instant: { amount: money(account.instantReservation), remaining: money(instantRemaining) },
    },
    availableFor: { urgent: available("urgent"), instant: available("instant"), other: available("other") },
  };
}

function describeDue(
  { queued, dueScheduled, dueUnderReview }: AccountState,
  incoming: bigint | undefined,
  money: Money,
) {
  return {
    queued: money(queued),
    scheduled: money(dueScheduled),
    underReview: money(dueUnderReview),
    outgoing: money(queued + dueScheduled + dueUnderReview),
    incoming: incoming === undefined ? undefined : money(incoming),
  };
}
