/** An institution's balances and limits, by quorum read. */
import { setTimeout } from "node:timers/promises";
import { currencyOf } from "../../protocol/ledger/currencies.ts";
import type { GetAccountsResponse } from "../../protocol/proto/validator/v1/validator_pb.js";
import { quorumRead, type ReplyTally } from "../chain/quorum-read.ts";
import type { Validator } from "../chain/validator-client.ts";
import type { Gateway } from "../gateway.ts";
import { formatMinorUnits } from "../iso20022/money.ts";
import { type HttpResponse, retryLater } from "../runtime/responses.ts";

const QUERY_TIMEOUT_MS = 2_000;
/** Deadline for retries: under load validators may be a block apart. Earlier replies still count. */
const READ_DEADLINE_MS = 3_000;
const RETRY_DELAY_MS = 25;

export async function getAccountsResponse(gateway: Gateway, institution: number): Promise<HttpResponse> {
  const states = await readAccounts(gateway, institution);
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
export async function readAccounts(
  { directory, validators }: Pick<Gateway, "directory" | "validators">,
  institution: number,
): Promise<GetAccountsResponse | undefined> {
  const tally: ReplyTally = new Map();
  const began = performance.now();
  const identityOf = (states: GetAccountsResponse) =>
    JSON.stringify(states, (_, value) => (typeof value === "bigint" ? String(value) : value));
  while (performance.now() - began < READ_DEADLINE_MS) {
    const known = directory();
    if (known === undefined) return undefined;
    const query = ({ getAccounts }: Validator["client"]) =>
      getAccounts({ institution }, { timeoutMs: QUERY_TIMEOUT_MS });
    const agreed = await quorumRead(validators, known, query, identityOf, tally);
    if (agreed !== undefined) return agreed;
    await setTimeout(RETRY_DELAY_MS);
  }
  return undefined;
}
