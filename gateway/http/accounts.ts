/** An institution's balances and limits, as agreed by validators with more than the faulty power. */
import { setTimeout } from "node:timers/promises";
import { currencyOf } from "../../protocol/ledger/currencies.ts";
import type { GetAccountsResponse } from "../../protocol/proto/validator/v1/validator_pb.js";
import type { Validator } from "../chain/client.ts";
import { askAlike, type Said } from "../chain/quorum-read.ts";
import type { Gateway } from "../gateway.ts";
import { formatMinorUnits } from "../iso20022/money.ts";
import { type Answer, retryLater } from "../runtime/responses.ts";

const ASK_TIMEOUT = 2_000;
/** How long validators are asked again, ms: under load they may be a block apart. Earlier answers still count. */
const PATIENCE = 3_000;
const ROUND_PAUSE = 25;

export async function accountsAnswer(gateway: Gateway, institution: number): Promise<Answer> {
  const states = await agreedAccounts(gateway, institution);
  if (states === undefined) return retryLater(503, 1000, "too few validators agree on these accounts");
  const accounts = states.accounts.map(({ currency, balance, debitCap, paymentLimit, dayLimit, paidToday }) => {
    const digits = currencyOf(currency)?.digits ?? 0;
    const money = (amount: bigint) => formatMinorUnits(amount, digits);
    return {
      currency,
      balance: money(balance),
      debitCap: money(debitCap),
      available: money(balance + debitCap),
      paymentLimit: paymentLimit === undefined ? null : money(paymentLimit),
      dayLimit: dayLimit === undefined ? null : money(dayLimit),
      paidToday: money(paidToday),
    };
  });
  const body = { height: Number(states.height), time: new Date(Number(states.time)).toISOString(), accounts };
  return { status: 200, type: "application/json", body: `${JSON.stringify(body)}\n` };
}

/** Returns the accounts as of the newest block on which enough validators agree; undefined when too few do. */
export async function agreedAccounts(
  { directory, validators }: Pick<Gateway, "directory" | "validators">,
  institution: number,
): Promise<GetAccountsResponse | undefined> {
  const said: Said = new Map();
  const began = performance.now();
  const identityOf = (states: GetAccountsResponse) =>
    JSON.stringify(states, (_, value) => (typeof value === "bigint" ? String(value) : value));
  while (performance.now() - began < PATIENCE) {
    const known = directory();
    if (known === undefined) return undefined;
    const ask = ({ getAccounts }: Validator["client"]) => getAccounts({ institution }, { timeoutMs: ASK_TIMEOUT });
    const agreed = await askAlike(validators, known, ask, identityOf, said);
    if (agreed !== undefined) return agreed;
    await setTimeout(ROUND_PAUSE);
  }
  return undefined;
}
