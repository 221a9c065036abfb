/** `swarm balance [BIC]` */
import { problemOf } from "../client/gateway-client.ts";
import { askGateway, type GatewayAddress, type GatewayAnswer } from "../client/gateway-http.ts";
import { table, thousands } from "../client/terminal.ts";
import { type GatewayOptions, type OpenAccess, withGateway } from "../cluster/find.ts";
import { type ExitCode, exitCodes } from "../output/exit.ts";
import { type Output, writeJson } from "../output/output.ts";
import { shapes } from "../output/schemas.ts";
import type { BalanceResult } from "./schemas.ts";

const askMs = 10_000;

export const showBalance = (open: OpenAccess, bic: string | undefined, options: GatewayOptions, output: Output) =>
  withGateway(open, options, output, (gateway) => ask(gateway, bic, output));

async function ask(gateway: GatewayAddress, bic: string | undefined, output: Output): Promise<ExitCode> {
  let answer: GatewayAnswer;
  try {
    const headers: Readonly<Record<string, string>> = bic === undefined ? {} : { "x-institution": bic };
    answer = await askGateway(gateway, { method: "GET", path: "/accounts", headers, timeoutMs: askMs });
  } catch (error) {
    output.error(`The gateway does not answer (${error instanceof Error ? error.message : error}).`);
    return exitCodes.unreachable;
  }
  const balances = shapes.balance.safeParse(answer.body);
  if (answer.status !== 200 || !balances.success) {
    output.error(`The gateway refuses: ${problemOf(answer.body) ?? `HTTP ${answer.status}`}.`);
    return answer.status === 503 ? exitCodes.unreachable : exitCodes.refused;
  }
  if (output.json) writeJson(output, balances.data);
  else for (const line of lines(balances.data)) output.line(line);
  return exitCodes.ok;
}

function lines({ height, time, accounts }: BalanceResult): readonly string[] {
  const amount = (text: string | null) => (text === null ? "–" : thousands(text));
  const columns = ["balance", "available", "paid today", "daily limit", "payment limit"];
  return [
    ...table(
      [{ title: "" }, ...columns.map((title) => ({ title, right: true }))],
      accounts.map(({ currency, balance, available, paidToday, dayLimit, paymentLimit }) => [
        currency,
        ...[balance, available, paidToday, dayLimit, paymentLimit].map(amount),
      ]),
    ),
    `as of block ${height}, ${time}`,
  ];
}
