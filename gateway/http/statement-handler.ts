/** Streams an account's camt.052, camt.053 or camt.054. */
import type { ServerResponse } from "node:http";
import { currencyOf } from "../../protocol/ledger/state/accounts/currencies.ts";
import { checkCursorHeight } from "../api/cursor-height.ts";
import type { Exchange } from "../api/exchange.ts";
import type { GatewayContext } from "../api/handler-context.ts";
import { isUnavailable } from "../chain/chains.ts";
import { calendarIn, findOwnAccount, inChain } from "../chain/participant-directory.ts";
import { formatCursor, heightAfter, lastCursorOfBlock, parseCursor, placeOf } from "../delivery/feed-cursor.ts";
import { joinPlaces, placeIn, splitPlaces, withPlace } from "../delivery/linked-cursor.ts";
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
import { type Part, writePeriod } from "../statements/document.ts";
import {
  addRetiredShards,
  findNotification,
  findReports,
  findStatements,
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
  const chains = gateway.chains.all();
  if (isUnavailable(chains)) throw new StatementError(503, chains.reason);
  const { directory } = gateway.scopeOf(caller.index);
  const account = findOwnAccount(directory, caller.index, query.currency, query.account);
  if (account === undefined) throw new StatementError(404, "the caller has no such account");
  const closed = new AbortController();
  onResponseClosed(response, () => closed.abort());
  const sources = chains.map((chain): Source => {
    const own = chain.scopeOf(caller.index);
    // A shard may not have heard of the account yet.
    const { accounts, institutions } = directory;
    const scope = { ...own, directory: { ...own.directory, accounts, institutions } };
    const { calendars } = scope.directory;
    const calendar = calendarIn(scope.directory, currencyOf(query.currency)?.numeric ?? 0);
    if (query.from === undefined) requireCurrent(calendar, chain.directoryTime(), chain.recent.time);
    const allDays = [...calendars.values()].flatMap(({ closed }) => closed);
    return {
      chain,
      scope,
      books: { account, calendar, allDays, read: openAccountHistory(scope, account, closed.signal) },
    };
  });
  const periods = addRetiredShards(await findPeriods(exchange, sources, query), directory, account);
  const parts = periods.map((period, at) => ({ ...sources[at]!, period }));
  const cursors = periods.map(({ last }) => lastCursorOfBlock(last));
  const headers = { "cache-control": "no-store", "x-cursor": formatCursors(sources, cursors, query.from) };
  if (periods.every(({ day, bookings }) => !day && bookings === 0)) return response.writeHead(204, headers).end();
  response.writeHead(200, { ...headers, "content-type": XML_TYPE });
  for await (const pieces of writePeriod(parts, query.details ?? true)) {
    const chunks = await runCooperatively(encodeChunks(pieces));
    const stalled = setTimeout(() => response.destroy(), STALLED_MS);
    await writeChunks(response, chunks);
    clearTimeout(stalled);
    closed.signal.throwIfAborted();
  }
  return response.end();
}

type Source = Omit<Part, "period"> & { readonly chain: GatewayContext };

/** A shard that only `from` names keeps its place. It is retired, or another gateway has heard of it first. */
function formatCursors(sources: readonly Source[], cursors: readonly bigint[], from = "0"): string {
  const places = new Map(splitPlaces(from));
  for (const [at, { chain, scope }] of sources.entries())
    places.set(chain.name, formatCursor(scope.directory, { cursor: cursors[at]! }));
  return joinPlaces(places);
}

async function findPeriods(exchange: Exchange, sources: readonly Source[], { document, date, from }: StatementQuery) {
  const all = sources.map(({ books }) => books);
  if (document === "statement") return findStatements(all, date ? Number(date.replaceAll("-", "")) : undefined);
  if (document === "report") return findReports(all);
  const firsts =
    from === undefined
      ? all.map((books) => Math.max(1, startOfOpenDay(books)))
      : await readCursor(exchange, sources, from);
  return Promise.all(all.map((books, at) => findNotification(books, firsts[at]!)));
}

/** Returns the height at which each chain continues. One that was linked since is read from its start. */
async function readCursor({ caller }: Exchange, sources: readonly Source[], from: string): Promise<number[]> {
  const places = splitPlaces(from);
  if (places === undefined) throw new StatementError(400, "`from` is not a cursor");
  const parsed = sources.map(({ scope: { directory } }) => parseCursor(directory, placeIn(places, directory)));
  const cursors = parsed.map((one) => one!.cursor);
  for (const [at, { chain, scope }] of sources.entries()) {
    const gone = parsed[at];
    if (gone?.kind !== "gone") continue;
    // Only this chain's cursor is replaced, so that another restored chain gets its own 410.
    const next = withPlace(places, chain.name, formatCursor(scope.directory, { cursor: gone.cursor }));
    throw new StatementError(410, `${inChain(scope.directory, gone.detail)}; continue from ${next}`);
  }
  for (const [at, { chain }] of sources.entries()) {
    const refusal = await checkCursorHeight({ gateway: chain, caller }, placeOf(cursors[at]!).height);
    if (refusal) throw new StatementError(refusal.status === 400 ? 400 : 503, refusal.reason);
  }
  return cursors.map(heightAfter);
}
