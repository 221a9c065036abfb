/** Opening days of settlement systems, checked against QuantLib by `e2e/payments/schemes/`. Each takes a date at 00:00 UTC. */
const dayMs = 86_400_000;

const isWeekday = (date: Date) => date.getUTCDay() % 6 !== 0;
const monthAndDay = (date: Date) => date.toISOString().slice(5, 10);

/** Returns Easter Sunday by Gauss's formula in Lichtenberg's form, ms since the Unix epoch. */
function easterOf(year: number): number {
  const century = Math.floor(year / 100);
  const solar = Math.floor((3 * century + 3) / 4);
  const moon = (19 * (year % 19) + 15 + solar - Math.floor((8 * century + 13) / 25)) % 30;
  const fullMoon = Date.UTC(year, 2, 21 + moon - Math.floor((moon + Math.floor((year % 19) / 11)) / 29));
  return fullMoon + (7 - new Date(fullMoon).getUTCDay()) * dayMs;
}

function isT2Holiday(date: Date): boolean {
  const sinceEaster = (date.getTime() - easterOf(date.getUTCFullYear())) / dayMs;
  return sinceEaster === -2 || sinceEaster === 1 || ["01-01", "05-01", "12-25", "12-26"].includes(monthAndDay(date));
}

/** Holidays on a Monday (1) or Thursday (4), with their earliest and latest dates. */
const floating = [
  [1, "01-15", "01-21"],
  [1, "02-15", "02-21"],
  [1, "05-25", "05-31"],
  [1, "09-01", "09-07"],
  [1, "10-08", "10-14"],
  [4, "11-22", "11-28"],
] as const;

/** Unlike the government, the Federal Reserve stays open on the Friday before a holiday on a Saturday. */
function isFederalReserveHoliday(date: Date): boolean {
  const isFixed = (day: Date) => ["01-01", "06-19", "07-04", "11-11", "12-25"].includes(monthAndDay(day));
  const weekday = date.getUTCDay();
  const day = monthAndDay(date);
  if (isFixed(date) || (weekday === 1 && isFixed(new Date(date.getTime() - dayMs)))) return true;
  return floating.some(([on, first, last]) => weekday === on && day >= first && day <= last);
}

/** Closing times are from secondary sources of 2026. */
export const calendars = {
  t2: { closes: "18:00", timeZone: "Europe/Berlin", isOpen: (date: Date) => isWeekday(date) && !isT2Holiday(date) },
  fedwire: {
    closes: "19:00",
    timeZone: "America/New_York",
    isOpen: (date: Date) => isWeekday(date) && !isFederalReserveHoliday(date),
  },
  fednow: { closes: "19:00", timeZone: "America/New_York", isOpen: () => true },
  weekdays: { closes: "00:00", timeZone: "UTC", isOpen: isWeekday },
  daily: { closes: "00:00", timeZone: "UTC", isOpen: () => true },
};

export type CalendarName = keyof typeof calendars;
