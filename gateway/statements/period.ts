/** The first pass over an account's history: finds a document's blocks and checks its sums before anything is sent. */

import {
  businessDayAt,
  type Calendar,
  type ClosedDay,
  maxClosedDays,
  midnightOf,
} from "../../protocol/ledger/state/business-days.ts";
import { unwrapTotal } from "../../protocol/ledger/state/links/totals.ts";
import { dayMs } from "../../protocol/ledger/state/remembered-ids/duplicate-window.ts";
import type { Directory } from "../chain/participant-directory.ts";
import { formatDate } from "../iso20022/field-validation.ts";
import type { StatementHeader } from "../iso20022/statement/writer.ts";
import { type ReadHistory, StatementError } from "./account-history.ts";

/** The blocks from height `first` to `last`, which have this many bookings of the account. */
export interface Period extends Pick<StatementHeader, "name" | "time" | "day"> {
  readonly first: number;
  readonly last: number;
  readonly bookings: number;
}

export interface AccountBooks {
  readonly account: number;
  readonly calendar: Calendar;
  /** The closed days of all currencies, in any order. */
  readonly allDays: readonly ClosedDay[];
  readonly read: ReadHistory;
}

/** A notification ends with the block that reaches this many bookings, or after this many pages. */
export const NOTIFICATION_LIMITS = { bookings: 1_000, pages: 100 };

const notArchived = (height: number) => new StatementError(503, `the archive has not reached block ${height} yet`);
const notClosed = (date: number | undefined) =>
  new StatementError(409, `${date ? formatDate(date) : "the first business day"} has not closed yet`);
const notKept = (date: number) => new StatementError(410, `statements are kept for the days after ${formatDate(date)}`);
const stillReading = (date: number) =>
  new StatementError(503, `this gateway is still reading the close of ${formatDate(date)}`);

/**
 * Returns where the currency's first day begins: at genesis or, if governance added the currency on a later date, with
 * the last block that closed another currency's day before that date.
 */
function startOfFirstDay({ calendar, allDays }: AccountBooks): number {
  const closed = allDays.toSorted((a, b) => a.closesAt - b.closesAt);
  const latest = closed.at(-1)?.closesAt ?? 0;
  const first = calendar.closed[0] ?? calendar.open;
  const time = first ? midnightOf(first.date) : latest - (latest % dayMs);
  return closed.findLast(({ closesAt }) => closesAt <= time)?.height ?? 0;
}

/**
 * Throws `StatementError` if a day has closed between the calendar's time and the newest block's, ms, and the calendar
 * does not show it. That day would pass for open, and the one before for the newest statement.
 */
export function requireCurrent(calendar: Calendar, asOf: number, blockTime: number): void {
  const { date, closesAt } = businessDayAt(calendar, Math.max(asOf, calendar.closed.at(-1)?.closesAt ?? 0));
  if (closesAt <= blockTime) throw stillReading(date);
}

/** Returns the first height of the open day; 0 on the chain's first day. */
export const startOfOpenDay = (books: AccountBooks): number =>
  books.calendar.closed.at(-1)?.height ?? startOfFirstDay(books);

/** `number`: of the day's statement among those of the account, from 1. Times are in ms, and balances in minor units. */
type Sums = { number: number; opening: bigint; closing: bigint; began: number; time: number; bookings: number };

/** Adds up the day that begins at height `first`, until it closes or the archive ends. */
async function sumDay({ account, calendar, read }: AccountBooks, first: number) {
  const isFirstDay = !calendar.closed.some(({ height }) => height === first);
  let sums: Sums | undefined;
  let last = first;
  for await (const page of read(first)) {
    for (const { height, time, closingBalance, closedDays = 0, bookings } of page.blocks) {
      if (!sums) {
        const opening = closingBalance ?? (isFirstDay ? 0n : undefined);
        if (height !== first || opening === undefined)
          throw new StatementError(500, `block ${first} has no closing balance`);
        sums = { number: closedDays + 1, opening, closing: opening, began: time, time, bookings: 0 };
      } else if (closingBalance === unwrapTotal(sums.closing))
        return { ...sums, lastTime: sums.time, time, last: height - 1, isClosed: true };
      else if (closingBalance !== undefined)
        throw new StatementError(500, `the bookings do not lead to the closing balance in block ${height}`);
      for (const { debit, credit, amount } of bookings)
        if (debit !== credit) sums.closing += BigInt(credit === account ? amount : -amount);
      sums.bookings += bookings.length;
      sums.time = time;
    }
    ({ last } = page);
    if (sums) sums.time = Math.max(sums.time, page.time ?? 0);
  }
  if (!sums) throw notArchived(Math.max(1, first));
  return { ...sums, lastTime: sums.time, last, isClosed: false };
}

/** Returns the period of a closed day, yyyymmdd, by default the newest. Throws `StatementError`. */
export async function findStatement(books: AccountBooks, date: number | undefined): Promise<Period> {
  const closed = books.calendar.closed;
  const at = date === undefined ? closed.length - 1 : closed.findIndex((each) => each.date >= date);
  const before = closed[at - 1];
  const day = closed[at];
  if (!day) throw notClosed(date);
  if (!before && closed.length === maxClosedDays) throw notKept(day.date);
  if (date !== undefined && day.date !== date)
    throw new StatementError(404, `${formatDate(date)} was no business day; the next was ${formatDate(day.date)}`);
  const first = before?.height ?? startOfFirstDay(books);
  const { isClosed, number, opening, closing, began, time, last, bookings } = await sumDay(books, first);
  if (!isClosed) throw notArchived(day.height);
  const times = { from: before?.closesAt ?? began, to: day.closesAt };
  return { name: "camt.053", first, last, time, bookings, day: { date: day.date, number, ...times, opening, closing } };
}

/**
 * Returns a day's period on each of the linked chains, by default for the newest day that one of them has closed. Throws
 * `StatementError`.
 */
export async function findStatements(chains: readonly AccountBooks[], asked: number | undefined): Promise<Period[]> {
  const dates = chains.flatMap(({ calendar }) => calendar.closed.map(({ date }) => date));
  const date = asked ?? dates.reduce((a, b) => Math.max(a, b), 0);
  // The hub says why there is no such day.
  if (!dates.includes(date)) return [await findStatement(chains[0]!, asked)];
  const hasDay = ({ calendar }: AccountBooks) => calendar.closed.some((day) => day.date === date);
  const find = (books: AccountBooks) => (hasDay(books) ? findStatement(books, date) : findSkippedDay(books, date));
  return numberedOverAll(chains, await Promise.all(chains.map(find)));
}

/** The hub's number stands for the document. A day that only a shard had has a statement too, so it counts. */
function numberedOverAll(chains: readonly AccountBooks[], [hub, ...shards]: readonly Period[]): Period[] {
  const [ofHub, ...ofShards] = chains.map(({ calendar }) => new Set(calendar.closed.map(({ date }) => date)));
  const day = hub!.day!;
  const oldest = ofHub!.size === maxClosedDays ? Math.min(...ofHub!) : 0;
  const skipped = ofShards.reduce((all, dates) => all.union(dates), new Set<number>()).difference(ofHub!);
  const number = day.number + [...skipped].filter((date) => oldest < date && date < day.date).length;
  return [{ ...hub!, day: { ...day, number } }, ...shards];
}

/** A chain that had no block with the currency on a day, perhaps because it did not exist yet, only adds its balance. */
async function findSkippedDay(books: AccountBooks, date: number): Promise<Period> {
  const closed = books.calendar.closed;
  const before = closed.findLast((day) => day.date < date);
  if (!before && closed.length === maxClosedDays) throw notKept(closed[0]!.date);
  const isPast = closed.some((day) => day.date > date);
  const first = before?.height ?? startOfFirstDay(books);
  const { number, opening, lastTime, isClosed } = await sumDay(books, first);
  if (!isPast && isClosed) throw stillReading(date);
  if (!isPast && businessDayAt(books.calendar, lastTime).date <= date) throw notClosed(date);
  const day = { date, number, from: Number.POSITIVE_INFINITY, to: 0, opening, closing: opening };
  return { name: "camt.053", first, last: first - 1, time: 0, bookings: 0, day };
}

/** Returns the open day's period on each of the linked chains. Throws `StatementError` while they are in different days. */
export async function findReports(chains: readonly AccountBooks[]): Promise<Period[]> {
  const periods = await Promise.all(chains.map(findReport));
  const began = Math.max(...periods.map(({ day }) => day!.from));
  const isBehind = ({ day }: Period, at: number) => businessDayAt(chains[at]!.calendar, day!.to).closesAt <= began;
  const behind = periods.length > 1 ? periods.find(isBehind) : undefined;
  if (behind) throw stillReading(behind.day!.date);
  return numberedOverAll(chains, periods);
}

/**
 * Returns the periods with what retired shards have left in the account, which the hub's period carries from then on.
 * Throws `StatementError` for a day on which banks may have paid in one of them, because its entries would be missing.
 */
export function addRetiredShards(
  [hub, ...shards]: readonly Period[],
  { retiredShards, accounts }: Pick<Directory, "retiredShards" | "accounts">,
  account: number,
): readonly Period[] {
  const { day } = hub!;
  if (!day) return [hub!, ...shards];
  const { from } = joinPeriods([hub!, ...shards]).day!;
  const [name] = retiredShards.entries().find(([, paidUntil]) => from <= paidUntil) ?? [];
  if (name) throw new StatementError(410, `the statement of ${formatDate(day.date)} needs the retired shard ${name}`);
  const { carried = 0n } = accounts.get(account) ?? {};
  return [{ ...hub!, day: { ...day, opening: day.opening + carried, closing: day.closing + carried } }, ...shards];
}

/** Returns the header of the one document for the periods of all chains. */
export function joinPeriods(periods: readonly Period[]): Pick<Period, "name" | "time" | "day"> {
  const days = periods.flatMap(({ day }) => day ?? []);
  const total = (side: "opening" | "closing") => unwrapTotal(days.reduce((sum, day) => sum + day[side], 0n));
  const header = { name: periods[0]!.name, time: Math.max(...periods.map(({ time }) => time)) };
  if (days.length === 0) return header;
  const date = Math.max(...days.map((day) => day.date));
  const times = { from: Math.min(...days.map(({ from }) => from)), to: Math.max(...days.map(({ to }) => to)) };
  return {
    ...header,
    day: { date, number: days[0]!.number, ...times, opening: total("opening"), closing: total("closing") },
  };
}

/** Returns the period of the open day, as far as it is archived. Throws `StatementError`. */
export async function findReport(books: AccountBooks): Promise<Period> {
  const first = startOfOpenDay(books);
  const { number, opening, closing, began, time, last, bookings, lastTime } = await sumDay(books, first);
  const { date } = businessDayAt(books.calendar, lastTime);
  return {
    name: "camt.052",
    first,
    last,
    time,
    bookings,
    day: { date, number, from: began, to: time, opening, closing },
  };
}

/** Returns the period of the next bookings from a height on; there may be none. Throws `StatementError`. */
export async function findNotification({ read }: AccountBooks, first: number): Promise<Period> {
  const period = { name: "camt.054" as const, first, last: first - 1, time: 0, bookings: 0 };
  let pages = 0;
  for await (const page of read(first)) {
    for (const { height, time, bookings } of page.blocks) {
      period.time = time;
      period.bookings += bookings.length;
      if (period.bookings >= NOTIFICATION_LIMITS.bookings) return { ...period, last: height };
    }
    period.last = page.last;
    if (++pages === NOTIFICATION_LIMITS.pages) break;
  }
  return period;
}
