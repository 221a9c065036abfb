/** The first pass over an account's history: finds a document's blocks and checks its sums before anything is sent. */

import { dayMs } from "../../protocol/ledger/executed-keys/duplicate-window.ts";
import {
  businessDayAt,
  type Calendar,
  maxClosedDays,
  midnightOf,
} from "../../protocol/ledger/payments/business-days.ts";
import { formatDate } from "../iso20022/field-validation.ts";
import type { StatementHeader } from "../iso20022/writers/statement.ts";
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
  /** The days of all currencies, in any order. */
  readonly allDays: Calendar;
  readonly read: ReadHistory;
}

/** A notification ends with the block that reaches this many bookings, or after this many pages. */
export const NOTIFICATION_LIMITS = { bookings: 1_000, pages: 100 };

const closedDays = (calendar: Calendar) => calendar.filter(({ height }) => height !== undefined);
const notArchived = (height: number) => new StatementError(503, `the archive has not reached block ${height} yet`);

/**
 * Returns where the currency's first day begins: at genesis or, if governance added the currency on a later date, with
 * the last block that closed another currency's day before that date.
 */
function startOfFirstDay({ calendar, allDays }: AccountBooks): number {
  const closed = closedDays(allDays).sort((a, b) => a.closesAt - b.closesAt);
  const latest = closed.at(-1)?.closesAt ?? 0;
  const time = calendar[0] ? midnightOf(calendar[0].date) : latest - (latest % dayMs);
  return closed.findLast(({ closesAt }) => closesAt <= time)?.height ?? 0;
}

/**
 * Throws `StatementError` if a day has closed between the calendar's time and the newest block's, ms, and the calendar
 * does not show it. That day would pass for open, and the one before for the newest statement.
 */
export function requireCurrent(calendar: Calendar, asOf: number, blockTime: number): void {
  const { date, closesAt } = businessDayAt(calendar, Math.max(asOf, closedDays(calendar).at(-1)?.closesAt ?? 0));
  if (closesAt <= blockTime)
    throw new StatementError(503, `this gateway is still reading the close of ${formatDate(date)}`);
}

/** Returns the first height of the open day; 0 on the chain's first day. */
export const startOfOpenDay = (books: AccountBooks): number =>
  closedDays(books.calendar).at(-1)?.height ?? startOfFirstDay(books);

/** Adds up the day that begins at height `first`, until it closes or the archive ends. */
async function sumDay({ account, calendar, read }: AccountBooks, first: number) {
  const isFirstDay = !calendar.some(({ height }) => height === first);
  let sums: { opening: bigint; closing: bigint; began: number; time: number; bookings: number } | undefined;
  let last = first;
  for await (const page of read(first)) {
    for (const { height, time, closingBalance, bookings } of page.blocks) {
      if (!sums) {
        const opening = closingBalance ?? (isFirstDay ? 0n : undefined);
        if (height !== first || opening === undefined)
          throw new StatementError(500, `block ${first} has no closing balance`);
        sums = { opening, closing: opening, began: time, time, bookings: 0 };
      } else if (closingBalance === sums.closing)
        return { ...sums, lastTime: sums.time, time, last: height - 1, isClosed: true };
      else if (closingBalance !== undefined)
        throw new StatementError(500, `the bookings do not lead to the closing balance in block ${height}`);
      for (const { debit, credit, amount } of bookings)
        if (debit !== credit) sums.closing += BigInt(credit === account ? amount : -amount);
      sums.bookings += bookings.length;
      sums.time = time;
    }
    ({ last } = page);
  }
  if (!sums) throw notArchived(Math.max(1, first));
  return { ...sums, lastTime: sums.time, last, isClosed: false };
}

/** Returns the period of a closed day, yyyymmdd, by default the newest. Throws `StatementError`. */
export async function findStatement(books: AccountBooks, date: number | undefined): Promise<Period> {
  const closed = closedDays(books.calendar);
  const at = date === undefined ? closed.length - 1 : closed.findIndex((each) => each.date >= date);
  const before = closed[at - 1];
  const day = closed[at];
  if (!day) throw new StatementError(409, `${date ? formatDate(date) : "the first business day"} has not closed yet`);
  if (!before && closed.length === maxClosedDays)
    throw new StatementError(410, `statements are kept for the days after ${formatDate(day.date)}`);
  if (date !== undefined && day.date !== date)
    throw new StatementError(404, `${formatDate(date)} was no business day; the next was ${formatDate(day.date)}`);
  const first = before?.height ?? startOfFirstDay(books);
  const { isClosed, opening, closing, began, time, last, bookings } = await sumDay(books, first);
  if (!isClosed) throw notArchived(day.height ?? 0);
  const times = { from: before?.closesAt ?? began, to: day.closesAt };
  return { name: "camt.053", first, last, time, bookings, day: { date: day.date, ...times, opening, closing } };
}

/** Returns the period of the open day, as far as it is archived. Throws `StatementError`. */
export async function findReport(books: AccountBooks): Promise<Period> {
  const first = startOfOpenDay(books);
  const { opening, closing, began, time, last, bookings, lastTime } = await sumDay(books, first);
  const { date } = businessDayAt(books.calendar, lastTime);
  return { name: "camt.052", first, last, time, bookings, day: { date, from: began, to: time, opening, closing } };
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
