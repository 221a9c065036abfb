/** An institution's balances, limits and shares, by quorum read. Its money is on all chains, and the rest at its home. */

import { availableFor, type Purpose } from "../../protocol/ledger/payments/reservations.ts";
import { currencyOf } from "../../protocol/ledger/state/accounts/currencies.ts";
import { mapAmounts, mapLimits } from "../../protocol/ledger/state/accounts/settings.ts";
import { unwrapTotal } from "../../protocol/ledger/state/links/totals.ts";
import type { AccountState } from "../../protocol/proto/validator/v1/validator_pb.js";
import type { GatewayContext } from "../api/handler-context.ts";
import { readAccounts } from "../chain/account-lookup.ts";
import { isUnavailable } from "../chain/chains.ts";
import { shardOf } from "../chain/participant-directory.ts";
import { formatDate } from "../iso20022/field-validation.ts";
import { formatMinorUnits } from "../iso20022/money.ts";
import { type HttpResponse, jsonResponse, retryLater } from "../runtime/http-responses.ts";

export async function getAccountsResponse({ chains }: GatewayContext, institution: number): Promise<HttpResponse> {
  const home = chains.homeOf(institution);
  if (isUnavailable(home)) return retryLater(503, 1000, home.reason);
  // It has to be the directory that names these chains, because it carries the parts of retired ones.
  const [all, directory] = [chains.all(), chains.directory()];
  if (isUnavailable(all)) return retryLater(503, 1000, all.reason);
  const shard = shardOf(home.scopeOf(institution).directory);
  const asked = [...new Set([home, ...all])];
  const replies = await Promise.all(asked.map((chain) => readAccounts(chain.scopeOf(institution))));
  if (replies.includes(undefined)) return retryLater(503, 1000, "too few validators agree on these accounts");
  const states = replies[0]!;
  const everywhere = replies.flatMap((reply) => reply!.accounts);
  const accounts = states.accounts.map((account) => {
    const { currency, balance, debitCap, paidToday, held } = account;
    const digits = currencyOf(currency)?.digits ?? 0;
    const money = (amount: bigint) => formatMinorUnits(amount, digits);
    const parts = everywhere.filter((one) => one.currency === currency && one.name === account.name);
    const { carried = 0n } = directory?.accounts.get(account.index) ?? {};
    const total = unwrapTotal(parts.reduce((sum, one) => sum + one.balance - one.swept, carried));
    return {
      currency,
      name: account.name || undefined,
      iban: account.iban || undefined,
      businessDate: formatDate(account.businessDate),
      closesAt: new Date(Number(account.closesAt)).toISOString(),
      customerCutOff: account.customerCutOff ? new Date(Number(account.customerCutOff)).toISOString() : undefined,
      nextBusinessDate: formatDate(account.nextBusinessDate),
      balance: money(total),
      inTransit: shard && money(total - balance),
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
      dueToday: describeDue(account, parts, money),
    };
  });
  const shares = states.shares.map(({ resource, used, share }) => ({
    resource,
    used: Number(used),
    share: Number(share),
  }));
  const body = { height: Number(states.height), time: new Date(Number(states.time)).toISOString(), accounts, shares };
  return jsonResponse({ shard, ...body });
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

/** `parts`: the account on every chain. A payment to it is held at its sender's home. */
function describeDue(
  { queued, dueScheduled, dueUnderReview }: AccountState,
  parts: readonly AccountState[],
  money: Money,
) {
  return {
    queued: money(queued),
    scheduled: money(dueScheduled),
    underReview: money(dueUnderReview),
    outgoing: money(queued + dueScheduled + dueUnderReview),
    incoming: money(parts.reduce((sum, { dueIncoming }) => sum + dueIncoming, 0n)),
  };
}
