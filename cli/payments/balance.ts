/** `swarm balance [BIC]` */
import { problemOf } from "../client/gateway-client.ts";
import { type GatewayAddress, type GatewayResponse, requestGateway } from "../client/gateway-http.ts";
import type { BalanceResult } from "../client/gateway-responses.ts";
import { balanceResultSchema } from "../client/gateway-responses.ts";
import { type GatewayOptions, type OpenAccess, withGateway } from "../cluster/find-swarm-endpoints.ts";
import { type ExitCode, exitCodes } from "../output/exit-codes.ts";
import { type Output, writeJson } from "../output/output.ts";
import { groupThousands, table } from "../output/terminal-formatting.ts";

const balanceTimeoutMs = 10_000;

export interface BalanceOptions extends GatewayOptions {
  readonly shares?: boolean;
}

export const showBalance = (open: OpenAccess, bic: string | undefined, options: BalanceOptions, output: Output) =>
  withGateway(open, options, output, (gateway) =>
    fetchAndPrintBalances(gateway, bic, options.shares ? formatShares : formatBalances, output),
  );

async function fetchAndPrintBalances(
  gateway: GatewayAddress,
  bic: string | undefined,
  format: typeof formatBalances,
  output: Output,
): Promise<ExitCode> {
  let answer: GatewayResponse;
  try {
    const headers: Readonly<Record<string, string>> = bic === undefined ? {} : { "x-institution": bic };
    answer = await requestGateway(gateway, { method: "GET", path: "/accounts", headers, timeoutMs: balanceTimeoutMs });
  } catch (error) {
    output.error(`The gateway does not answer (${error instanceof Error ? error.message : error}).`);
    return exitCodes.unreachable;
  }
  const balances = balanceResultSchema.safeParse(answer.body);
  if (answer.status !== 200 || !balances.success) {
    output.error(`The gateway refuses: ${problemOf(answer.body) ?? `HTTP ${answer.status}`}.`);
    return answer.status === 503 ? exitCodes.unreachable : exitCodes.refused;
  }
  if (output.json) writeJson(output, balances.data);
  else for (const line of format(balances.data)) output.line(line);
  return exitCodes.ok;
}

function formatBalances({ height, time, accounts, silentChains }: BalanceResult): readonly string[] {
  const amount = (text: string | null | undefined) =>
    text === undefined ? "unknown" : text === null ? "–" : groupThousands(text);
  const columns = ["balance", "held", "queued", "available", "paid today", "daily limit", "payment limit"];
  return [
    ...table(
      [{ title: "" }, ...columns.map((title) => ({ title, right: true })), { title: "business date" }],
      accounts.map(
        ({
          currency,
          name,
          balance,
          held,
          queued,
          available,
          paidToday,
          perDayLimit,
          perPaymentLimit,
          businessDate,
        }) => [
          name ? `${currency} ${name}` : currency,
          ...[balance, held, queued, available, paidToday, perDayLimit, perPaymentLimit].map(amount),
          businessDate,
        ],
      ),
    ),
    ...accounts.flatMap(describeLiquidity),
    ...(silentChains ? [`The balance is unknown, since there is no answer from ${silentChains.join(", ")}.`] : []),
    `as of block ${height}, ${time}`,
  ];
}

/** Returns a line for each of reservations, notices and due payments, as far as the account has any. */
function describeLiquidity(account: BalanceResult["accounts"][number]): readonly string[] {
  const { currency, name, reservations, availableFor, floor, ceiling, dueToday } = account;
  const isZero = (amount: string) => Number(amount) === 0;
  const named = (amounts: Readonly<Record<string, string | undefined>>) =>
    Object.entries(amounts).flatMap(([label, amount]) =>
      amount === undefined ? [] : `${label} ${groupThousands(amount)}`,
    );
  const reserved = Object.entries(reservations)
    .filter(([, { amount }]) => !isZero(amount))
    .map(([kind, { amount, remaining }]) => `${kind} ${groupThousands(remaining)} of ${groupThousands(amount)}`);
  const { queued, scheduled, underReview, outgoing, incoming } = dueToday;
  const lines = {
    reserved,
    "available for": reserved.length > 0 ? named(availableFor) : [],
    "notices at": named({ floor, ceiling }),
    "due today": [outgoing, incoming ?? "0"].every(isZero)
      ? []
      : named({ queued, scheduled, "under review": underReview, incoming }),
  };
  const title = name ? `${currency} ${name}` : currency;
  return Object.entries(lines).flatMap(([topic, parts]) =>
    parts.length > 0 ? `${title} ${topic}: ${parts.join(", ")}` : [],
  );
}

function formatShares({ height, time, shares }: BalanceResult): readonly string[] {
  const columns = [{ title: "" }, ...["used", "share", "%"].map((title) => ({ title, right: true }))];
  const rows = shares.map(({ resource, used, share }) => {
    const percent = Math.floor((100 * used) / Math.max(1, share));
    return [resource, ...[used, share, percent].map((count) => groupThousands(String(count)))];
  });
  return [...table(columns, rows), `as of block ${height}, ${time}`];
}
