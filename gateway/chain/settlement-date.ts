/** The business date on which a block booked a payment. */

import { openDates } from "../../protocol/ledger/executed-keys/duplicate-window.ts";
import { businessDayAt, maxClosedDays } from "../../protocol/ledger/payments/business-days.ts";
import { formatDate } from "../iso20022/field-validation.ts";
import type { Directory } from "./participant-directory.ts";

/** How long after its first midnight a chain may not have closed a day, as far as the directory shows, ms. */
const FIRST_CLOSE_MS = 30_000;

/**
 * Returns the date, YYYY-MM-DD. `currency`: ISO 4217 numeric code. Without the block's time, ms, the date is undefined
 * while a day is due to close: the directory is polled, and may not show yet on which side of the close the block is.
 */
export function settlementDateOf(
  { calendars }: Pick<Directory, "calendars">,
  currency: number | undefined,
  { height, time }: { readonly height: number; readonly time?: number | undefined },
  now = Date.now(),
): string | undefined {
  if (currency === undefined) return undefined;
  const days = calendars.get(currency) ?? [];
  if (days[maxClosedDays - 1]?.height !== undefined && height < days[0]!.height!) return undefined;
  if (time) return formatDate(businessDayAt(days, time).date);
  const before = days.findLastIndex((day) => day.height !== undefined && day.height <= height);
  const day = days[before + 1] ?? businessDayAt(days, days[before]?.closesAt ?? now - FIRST_CLOSE_MS);
  return day.height !== undefined || now < day.closesAt ? formatDate(day.date) : undefined;
}

/** True if no block after this time, ms, accepts the date, yyyymmdd. An unknown date has not closed. */
export const hasClosed = ({ duplicateWindow }: Directory, date: number | undefined, time: number): boolean =>
  date !== undefined && date < openDates(time, duplicateWindow, 0).first;
