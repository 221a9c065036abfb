/** Calendar rules for tests, all in UTC, and the choice of the next day. */
import { type CalendarRule, everyUtcDate } from "../state/calendar-rule.ts";
import type { ActionDocument } from "../state/governance/action.ts";

/** Lets every bank's late payments settle on the next business day. */
export const chooseNextDay = { kind: "set-controls", controls: { latePayments: "next-day" } } satisfies ActionDocument;

/** `closes` and `customerCutOff`: times such as `17:00`. */
export const closingDailyAt = (closes: string, customerCutOff?: string): CalendarRule => ({
  ...everyUtcDate,
  closes,
  ...(customerCutOff && { customerCutOff }),
});

export const closingOnWeekdaysAt = (closes: string, customerCutOff?: string): CalendarRule => ({
  ...closingDailyAt(closes, customerCutOff),
  weekdays: ["monday", "tuesday", "wednesday", "thursday", "friday"],
});

/** Closes the day of `now` at the whole second of `time`, both in ms since the Unix epoch, and the others at midnight. */
export function closingOnceAt(time: number, now = time - 1_000): CalendarRule {
  const date = new Date(now).toISOString().slice(0, 10);
  const hours = String(Math.floor((time - Date.parse(date)) / 3_600_000)).padStart(2, "0");
  const closes = hours + new Date(time).toISOString().slice(13, 19);
  return { ...everyUtcDate, exceptions: [{ date, open: true, closes }] };
}
