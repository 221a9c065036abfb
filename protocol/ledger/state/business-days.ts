/** The business days of one currency: those that have closed, and the rule for all that follow. */
import { z } from "zod";
import { type BusinessDay, type CalendarRule, calendarRuleSchema, dayByRule, everyUtcDate } from "./calendar-rule.ts";
import { type BlockTime, dateAt, dayMs } from "./remembered-ids/duplicate-window.ts";

export interface ClosedDay extends Pick<BusinessDay, "date" | "closesAt"> {
  /** The block that closed the day, and is the first of the next. */
  readonly height: number;
}

/** What a calendar says of the days that have not closed. Shards copy it from their hub. */
export interface CalendarPlan {
  /** Absent: each UTC date is a business day. */
  readonly rule?: CalendarRule | undefined;
  /** The day that was open when the rule was set, until it closes. It keeps its date, since reports have named it. */
  readonly open?: BusinessDay | undefined;
}

export interface Calendar extends CalendarPlan {
  /** Ascending in date and time. */
  readonly closed: readonly ClosedDay[];
}

export const noCalendar: Calendar = { closed: [] };

/** Recalls and their statements are asked for up to 13 months. */
export const maxClosedDays = 400;
/** A business day lasts at most this many days, so that queues end and day limits start again. */
export const maxDayLength = 14;
/** How far ahead a new rule is checked for longer days, ms. */
const checkedAheadMs = 3_653 * dayMs;

/** Returns 00:00 UTC of a date, yyyymmdd, in ms since the Unix epoch. */
export const midnightOf = (date: number): number =>
  Date.UTC(Math.floor(date / 10_000), (Math.floor(date / 100) % 100) - 1, date % 100);

const date = z
  .int()
  .min(1970_01_01)
  .max(9999_12_31)
  .refine((value) => dateAt(midnightOf(value)) === value, "not a date in the form yyyymmdd");
const whole = z.int().nonnegative();

export const calendarPlanSchema = z.strictObject({
  rule: calendarRuleSchema.optional(),
  open: z.strictObject({ date, closesAt: whole, customerCutOff: whole.optional() }).optional(),
});
export const calendarSchema = calendarPlanSchema.extend({
  closed: z.array(z.strictObject({ date, closesAt: whole, height: whole })),
});

/** Returns the business day that a block of this time, ms, belongs to. Exact back to the oldest day of the calendar. */
export function businessDayAt(calendar: Calendar | undefined, time: number): BusinessDay {
  const { closed, open, rule = everyUtcDate } = calendar ?? noCalendar;
  const last = open ?? closed.at(-1);
  if (last && time < last.closesAt) return closedDayAt(closed, time) ?? last;
  // A day may close on the date after its own, and a date that has been used must not come again.
  const yesterday = time - (time % dayMs) - dayMs;
  for (let midnight = Math.max(yesterday, last ? midnightOf(last.date) + dayMs : 0); ; midnight += dayMs) {
    const day = dayByRule(rule, midnight);
    if (day && day.closesAt > time) return day;
  }
}

function closedDayAt(closed: readonly ClosedDay[], time: number): ClosedDay | undefined {
  let low = 0;
  let high = closed.length;
  while (low < high) {
    const middle = (low + high) >> 1;
    if ((closed[middle] as ClosedDay).closesAt > time) high = middle;
    else low = middle + 1;
  }
  return closed[low];
}

/** Returns whether a date, yyyymmdd, is a business day by the calendar's present rule. */
export const isBusinessDate = ({ rule = everyUtcDate, open }: CalendarPlan, sought: number): boolean =>
  open?.date === sought || dayByRule(rule, midnightOf(sought))?.date === sought;

/**
 * Closes the day of the previous block, whose time is `previousTime`, ms, if `block` belongs to a later one; otherwise
 * returns undefined. Days without any block are dropped, so a block closes one day at most.
 */
export function closeDay(
  calendar: Calendar,
  previousTime: number,
  { height, time }: BlockTime,
): { readonly calendar: Calendar; readonly closed: ClosedDay } | undefined {
  const open = businessDayAt(calendar, previousTime);
  if (time < open.closesAt) return undefined;
  const closed = { date: open.date, closesAt: open.closesAt, height };
  const { rule } = calendar;
  return { closed, calendar: { closed: [...calendar.closed.slice(1 - maxClosedDays), closed], ...(rule && { rule }) } };
}

/**
 * Returns the calendar with a new rule from a block of this time on, ms. The open day takes the rule's hours, unless by
 * those it would be over or no business day.
 */
export function withRule(calendar: Calendar, rule: CalendarRule | undefined, time: number): Calendar {
  const current = businessDayAt(calendar, time);
  const ruled = dayByRule(rule ?? everyUtcDate, midnightOf(current.date));
  return { closed: calendar.closed, open: ruled && ruled.closesAt > time ? ruled : current, ...(rule && { rule }) };
}

/** Returns a shard's calendar after it has read its hub's plan in a block of this time, ms. */
export function followPlan(own: Calendar, plan: CalendarPlan, time: number): Calendar {
  const next = withRule(own, plan.rule, time);
  const ours = businessDayAt(own, time);
  const theirs = businessDayAt({ ...plan, closed: [] }, time);
  if (ours.date === theirs.date) return { ...next, open: theirs };
  // A new shard begins with the date in UTC. If the hub has closed that day, its statements are out.
  return ours.date < theirs.date ? { ...next, open: { date: ours.date, closesAt: time + 1 } } : next;
}

/** Returns why a calendar is refused in a block of this time, ms; "" if it is not. */
export function checkDayLengths(calendar: Calendar, time: number): string {
  for (let opens = time; opens < time + checkedAheadMs;) {
    const day = businessDayAt(calendar, opens);
    // An hour is spared for a change of the clocks.
    if (day.closesAt - opens > maxDayLength * dayMs + 3_600_000)
      return `business day ${day.date} lasts more than ${maxDayLength} days`;
    opens = day.closesAt;
  }
  return "";
}
