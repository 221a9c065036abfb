/** The calendars of settlement systems. `e2e/payments/schemes/` checks their opening days against QuantLib. */
import { type CalendarRule, everyUtcDate, type Holiday, type Zone } from "../../protocol/ledger/state/calendar-rule.ts";

const weekdays: CalendarRule["weekdays"] = ["monday", "tuesday", "wednesday", "thursday", "friday"];

const frankfurt: Zone = {
  offset: "+01:00",
  daylightSaving: {
    offset: "+02:00",
    from: { weekday: "sunday", onOrAfter: "03-25", at: "02:00" },
    until: { weekday: "sunday", onOrAfter: "10-25", at: "03:00" },
  },
};

const newYork: Zone = {
  offset: "-05:00",
  daylightSaving: {
    offset: "-04:00",
    from: { weekday: "sunday", onOrAfter: "03-08", at: "02:00" },
    until: { weekday: "sunday", onOrAfter: "11-01", at: "02:00" },
  },
};

const t2Holidays: Holiday[] = [
  { day: "01-01" },
  { easter: -2 },
  { easter: 1 },
  { day: "05-01" },
  { day: "12-25" },
  { day: "12-26" },
];

/** Unlike the government, the Federal Reserve stays open on the Friday before a holiday on a Saturday. */
const federalReserveHolidays: Holiday[] = [
  ...["01-01", "06-19", "07-04", "11-11", "12-25"].map((day) => ({ day, movesToMonday: true })),
  ...["01-15", "02-15", "05-25", "09-01", "10-08"].map((onOrAfter) => ({ weekday: "monday" as const, onOrAfter })),
  { weekday: "thursday", onOrAfter: "11-22" },
];

/** The hours are from secondary sources of 2026. */
export const knownCalendars = {
  t2: { weekdays, holidays: t2Holidays, closes: "18:00", customerCutOff: "17:00", zone: frankfurt },
  fedwire: { weekdays, holidays: federalReserveHolidays, closes: "19:00", customerCutOff: "18:45", zone: newYork },
  fednow: { ...everyUtcDate, closes: "19:00", zone: newYork },
  weekdays: { ...everyUtcDate, weekdays },
  daily: everyUtcDate,
} satisfies Record<string, CalendarRule>;

export type CalendarName = keyof typeof knownCalendars;
