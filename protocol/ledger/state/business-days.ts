/**
 * Business days of one currency. Governance stores closing instants, so validators need no time-zone data, which
 * differs between releases. Without planned days, each UTC date is a business day.
 */
import { z } from "zod";
import { type BlockTime, dateAt, dayMs } from "./remembered-ids/duplicate-window.ts";

export interface BusinessDay {
  /** yyyymmdd. */
  readonly date: number;
  /** The first instant of the next business day, ms since the Unix epoch. */
  readonly closesAt: number;
  /** The block that closed the day, and is the first of the next. Absent while the day is open or planned. */
  readonly height?: number | undefined;
}

/** Closed days, then the open and planned ones, ascending in date and time. */
export type Calendar = readonly BusinessDay[];

/** Recalls and their statements are asked for up to 13 months. */
export const maxClosedDays = 400;
export const maxPlannedDays = 400;
/** A day lasts at most this long, ms, so that queues end and day limits start again. */
const maxDayMs = 14 * dayMs;

/** Returns 00:00 UTC of a date, yyyymmdd, in ms since the Unix epoch. */
export const midnightOf = (date: number): number =>
  Date.UTC(Math.floor(date / 10_000), (Math.floor(date / 100) % 100) - 1, date % 100);

const date = z
  .int()
  .min(1970_01_01)
  .max(9999_12_31)
  .refine((value) => dateAt(midnightOf(value)) === value, "not a date in the form yyyymmdd");
const plannedDay = z.strictObject({ date, closesAt: z.int().nonnegative() });

/** The days of a `set-calendar` action. */
export const plannedDaysSchema = z.array(plannedDay).max(maxPlannedDays);
export const calendarSchema = z.array(plannedDay.extend({ height: z.int().nonnegative().optional() }));

/** Returns the business day that a block of this time, ms, belongs to. Exact back to the oldest day of the calendar. */
export function businessDayAt(calendar: Calendar, time: number): BusinessDay {
  let low = 0;
  let high = calendar.length;
  while (low < high) {
    const middle = (low + high) >> 1;
    if ((calendar[middle] as BusinessDay).closesAt > time) high = middle;
    else low = middle + 1;
  }
  const listed = calendar[low];
  if (listed) return listed;
  // The last planned day may have closed before midnight, and its date must not come again.
  const last = calendar.at(-1);
  const midnight = Math.max(time - (time % dayMs), last ? midnightOf(last.date) + dayMs : 0);
  return { date: dateAt(midnight), closesAt: midnight + dayMs };
}

const hasPlannedDays = (calendar: Calendar): boolean => calendar.length > 0 && calendar.at(-1)!.height === undefined;

/** Returns the business date, yyyymmdd, at a time, ms; 0 if no days are planned, and the currency's time zone is unknown. */
export const plannedDateAt = (calendar: Calendar, time: number): number =>
  hasPlannedDays(calendar) ? businessDayAt(calendar, time).date : 0;

/**
 * Returns when the first business day on or after a date, yyyymmdd, opens, ms: 0 if it is the calendar's first day,
 * and undefined if no days are planned.
 */
export function opensAt(calendar: Calendar, sought: number): number | undefined {
  if (!hasPlannedDays(calendar)) return undefined;
  const last = calendar.at(-1)!;
  if (midnightOf(sought) > midnightOf(last.date) + dayMs) return Math.max(last.closesAt, midnightOf(sought));
  return calendar.findLast((day) => day.date < sought)?.closesAt ?? 0;
}

/**
 * Closes the day of the previous block, whose time is `previousTime`, ms, if `block` belongs to a later one; otherwise
 * returns undefined. Days without any block are dropped, so a block closes one day at most.
 */
export function closeDay(
  calendar: Calendar,
  previousTime: number,
  { height, time }: BlockTime,
): { readonly calendar: Calendar; readonly closed: BusinessDay } | undefined {
  const open = businessDayAt(calendar, previousTime);
  if (time < open.closesAt) return undefined;
  const closed = { date: open.date, closesAt: open.closesAt, height };
  const earlier = calendar.filter((day) => day.height !== undefined).slice(1 - maxClosedDays);
  return { closed, calendar: [...earlier, closed, ...calendar.filter(({ closesAt }) => closesAt > time)] };
}

/**
 * Returns the calendar with its future replaced by `days` in a block of this time, ms, or why that is refused. Days
 * that have passed while the proposal waited are ignored. The open day keeps its date, since reports have named it; it
 * closes as `days` says, if they name it.
 */
export function planDays(calendar: Calendar, days: Calendar, time: number): Calendar | string {
  const current = businessDayAt(calendar, time);
  const future = days.filter((day) => day.closesAt > time && day.date >= current.date);
  const planned = future[0]?.date === current.date ? future : [current, ...future];
  let before = { date: 0, closesAt: time };
  for (const day of planned) {
    if (day.date <= before.date || day.closesAt <= before.closesAt)
      return `business day ${day.date} does not follow ${before.date}`;
    if (day.closesAt - before.closesAt > maxDayMs) return `business day ${day.date} lasts more than 14 days`;
    // Some time zone has the date from 14 hours before it begins in UTC until 12 hours after it ends there.
    const hours = (day.closesAt - midnightOf(day.date)) / 3_600_000;
    if (hours <= -14 || hours > 36) return `business day ${day.date} does not close on that date in any time zone`;
    before = day;
  }
  return [...calendar.filter((day) => day.height !== undefined), ...planned];
}
