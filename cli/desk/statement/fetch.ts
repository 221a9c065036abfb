/** Fetches a statement and the one before it, and reconciles them. */
import { utcDayOf } from "../../../lib/utc-day.ts";
import { maxDayLength } from "../../../protocol/ledger/state/business-days.ts";
import { type Caller, GatewayError } from "../../client/ask-gateway.ts";
import { problemOf } from "../../client/gateway-client.ts";
import { callerHeaders, openGatewayResponse, readGatewayResponse } from "../../client/gateway-http.ts";
import { reconcile } from "./checks.ts";
import { readStatement, type Statement } from "./reader.ts";

export interface StatementQuery {
  readonly currency: string;
  readonly account?: string | undefined;
  /** A closed business day, YYYY-MM-DD. Absent: the open one so far. */
  readonly date?: string | undefined;
  /** Which entries to return. All are reconciled. */
  readonly offset: number;
  readonly limit: number;
}

const timeoutMs = 600_000;

/** Resolves with the gateway's reason if the day has no such document. */
async function fetchDocument(
  { gateway, bic, person }: Caller,
  document: "statement" | "report",
  { currency, account, date, offset, limit }: StatementQuery,
): Promise<Statement | string> {
  const query = new URLSearchParams({ ...(account && { account }), ...(date && { date }), details: String(limit > 0) });
  const path = `/accounts/${encodeURIComponent(currency)}/${document}?${query}`;
  const incomplete = ({ message }: Error): never => {
    throw new GatewayError(`The gateway gives no complete statement (${message}).`);
  };
  const request = { method: "GET", path, headers: callerHeaders(bic, person), timeoutMs } as const;
  const response = await openGatewayResponse(gateway, request).catch(incomplete);
  if (response.statusCode === 200) return readStatement(response.setEncoding("utf8"), offset, limit).catch(incomplete);
  const { status, body } = await readGatewayResponse(response).catch(incomplete);
  const reason = problemOf(body) ?? `HTTP ${status}`;
  if (status === 404 || status === 409) return reason;
  throw new GatewayError(`The gateway answers: ${reason}.`, status < 500 && status !== 429);
}

async function fetchPrevious(caller: Caller, query: StatementQuery, { date }: Statement): Promise<Statement | string> {
  for (let back = 1; back <= maxDayLength; back++) {
    const earlier = { ...query, date: utcDayOf(Date.parse(date) - back * 86_400_000), limit: 0 };
    const found = await fetchDocument(caller, "statement", earlier);
    if (typeof found === "object") return found;
  }
  return `No statement of the ${maxDayLength} days before it was found.`;
}

/** Rejects with `GatewayError`. */
export async function fetchReconciled(caller: Caller, query: StatementQuery) {
  const statement = await fetchDocument(caller, query.date ? "statement" : "report", query);
  if (typeof statement === "string") throw new GatewayError(`There is no statement: ${statement}.`, true);
  const previous =
    statement.number === 1
      ? ""
      : await fetchPrevious(caller, query, statement).catch(
          ({ message }: Error) => `The statement before it cannot be read. ${message}`,
        );
  const { series: _, gap: __, ...shown } = statement;
  return { ...shown, checks: reconcile(statement, previous) };
}
export type Reconciled = Awaited<ReturnType<typeof fetchReconciled>>;
