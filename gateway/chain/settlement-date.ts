/** The business date on which a block booked a payment. */

import { businessDayAt, type Calendar, maxClosedDays } from "../../protocol/ledger/state/business-days.ts";
import { openDates } from "../../protocol/ledger/state/remembered-ids/duplicate-window.ts";
import { formatDate } from "../iso20022/field-validation.ts";
import { calendarIn, type Directory } from "./participant-directory.ts";

/** How long after its first midnight a chain may not have closed a day, as far as the directory shows, ms. */
const FIRST_CLOSE_MS = 30_000;

let last: { readonly calendar: Calendar; readonly time: number; readonly date: number } | undefined;

/** Returns the date, yyyymmdd, of a block of this time, ms; undefined before the oldest day that the calendar keeps. */
export function businessDateAt(directory: Pick<Directory, "calendars">, currency: number, time: number) {
  const calendar = calendarIn(directory, currency);
  if (calendar.closed.length === maxClosedDays && time < calendar.closed[0]!.closesAt) return undefined;
  // The payments of a block ask one after the other.
  if (calendar !== last?.calendar || time !== last.time)
    last = { calendar, time, date: businessDayAt(calendar, time).date };
  return last.date;
}

/**
 * Returns the date, YYYY-MM-DD. `currency`: ISO 4217 numeric code. Without the block's time, ms, the date is undefined
 * while a day is due to close: the directory is polled, and may not show yet on which side of the close the block is.
 */
export function settlementDateOf(
  directory: Pick<Directory, "calendars">,
  currency: number | undefined,
  { height, time }: { readonly height: number; readonly time?: number | undefined },
  now = Date.now(),
): string | undefined {
  if (currency === undefined) return undefined;
  const date = time && businessDateAt(directory, currency, time);
  if (time) return date ? formatDate(date) : undefined;
  const calendar = calendarIn(directory, currency);
  const { closed } = calendar;
  if (closed.length === maxClosedDays && height < closed[0]!.height) return undefined;
  const past = closed[closed.findLastIndex((day) => day.height <= height) + 1];
  if (past) return formatDate(past.date);
  const open = calendar.open ?? businessDayAt(calendar, closed.at(-1)?.closesAt ?? now - FIRST_CLOSE_MS);
  return now < open.closesAt ? formatDate(open.date) : undefined;
}

/** True if no block after this time, ms, accepts the date, yyyymmdd. An unknown date has not closed. */
export const hasClosed = ({ duplicateWindow }: Directory, date: number | undefined, time: number): boolean =>
  date !== undefined && date < openDates(time, duplicateWindow, 0).first;
