/** Streams an account's camt.052, camt.053 or camt.054. */
import type { ServerResponse } from "node:http";
import { currencyOf } from "../../protocol/ledger/accounts/currencies.ts";
import { checkCursorHeight } from "../api/cursor-height.ts";
import type { Exchange } from "../api/exchange.ts";
import type { Directory } from "../chain/participant-directory.ts";
import { formatCursor, heightAfter, lastCursorOfBlock, parseCursor, placeOf } from "../delivery/feed-cursor.ts";
import { encodeChunks, runCooperatively } from "../runtime/fair-cpu-scheduler.ts";
import {
  type HttpResponse,
  onResponseClosed,
  problem,
  retryLater,
  writeChunks,
  XML_TYPE,
} from "../runtime/http-responses.ts";
import { openAccountHistory, StatementError } from "../statements/account-history.ts";
import { writePeriod } from "../statements/document.ts";
import {
  type AccountBooks,
  findNotification,
  findReport,
  findStatement,
  requireCurrent,
  startOfOpenDay,
} from "../statements/period.ts";

export interface StatementQuery {
  readonly document: "statement" | "report" | "notifications";
  readonly currency: string;
  /** The account's name; absent for the main one. */
  readonly account?: string | undefined;
  readonly details?: boolean | undefined;
  /** YYYY-MM-DD. */
  readonly date?: string | undefined;
  readonly from?: string | undefined;
}

const RETRY_MS = 5_000;
/** A reader that takes nothing for this long loses its place, ms. */
const STALLED_MS = 120_000;

/** Returns the response that replaces the document, or undefined once that is sent. */
export async function serveStatement(
  exchange: Exchange,
  query: StatementQuery,
  response: ServerResponse,
): Promise<HttpResponse | undefined> {
  const { quotas, caller } = exchange;
  if (!quotas.statements.tryAcquire(caller.institution.bic, 1))
    return retryLater(429, RETRY_MS, "too many statements are being written");
  try {
    return void (await sendDocument(exchange, query, response));
  } catch (error) {
    if (response.destroyed) return undefined;
    if (!(error instanceof StatementError) || response.headersSent) throw error;
    return error.status === 503 ? retryLater(503, RETRY_MS, error.message) : problem(error.status, error.message);
  } finally {
    quotas.statements.release(caller.institution.bic, 1);
  }
}

async function sendDocument(exchange: Exchange, query: StatementQuery, response: ServerResponse) {
  const { gateway, caller } = exchange;
  const scope = gateway.scopeOf(caller.index);
  const { directory } = scope;
  const [account] =
    [...directory.accounts].find(
      ([, { institution, currency, name }]) =>
        institution === caller.index && currency === query.currency && (name || undefined) === query.account,
    ) ?? [];
  if (account === undefined) throw new StatementError(404, "the caller has no such account");
  const closed = new AbortController();
  onResponseClosed(response, () => closed.abort());
  const calendar = directory.calendars.get(currencyOf(query.currency)?.numeric ?? 0) ?? [];
  if (query.from === undefined) requireCurrent(calendar, gateway.directoryTime(), gateway.recent.time);
  const allDays = [...directory.calendars.values()].flat();
  const books = { account, calendar, allDays, read: openAccountHistory(scope, account, closed.signal) };
  const period = await findPeriod(exchange, books, query, directory);
  const headers = {
    "cache-control": "no-store",
    "x-cursor": formatCursor(directory, { cursor: lastCursorOfBlock(period.last) }),
  };
  if (!period.day && period.bookings === 0) return response.writeHead(204, headers).end();
  response.writeHead(200, { ...headers, "content-type": XML_TYPE });
  for await (const pieces of writePeriod(scope, books, period, query.details ?? true)) {
    const chunks = await runCooperatively(encodeChunks(pieces));
    const stalled = setTimeout(() => response.destroy(), STALLED_MS);
    await writeChunks(response, chunks);
    clearTimeout(stalled);
    closed.signal.throwIfAborted();
  }
  return response.end();
}

async function findPeriod(
  exchange: Exchange,
  books: AccountBooks,
  { document, date, from }: StatementQuery,
  directory: Directory,
) {
  if (document === "statement") return findStatement(books, date ? Number(date.replaceAll("-", "")) : undefined);
  if (document === "report") return findReport(books);
  if (from === undefined) return findNotification(books, Math.max(1, startOfOpenDay(books)));
  const parsed = parseCursor(directory, from);
  if (!parsed) throw new StatementError(400, "`from` is not a cursor");
  if (parsed.kind === "gone")
    throw new StatementError(
      410,
      `${parsed.detail}; continue from ${formatCursor(directory, { cursor: parsed.cursor })}`,
    );
  const refusal = await checkCursorHeight(exchange, placeOf(parsed.cursor).height);
  if (refusal) throw new StatementError(refusal.status === 400 ? 400 : 503, refusal.reason);
  return findNotification(books, heightAfter(parsed.cursor));
}
