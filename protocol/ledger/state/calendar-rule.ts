/**
 * The rule that says on which dates a currency is open, and when each of its business days ends
 * (docs/operations/calendars.md). It states its time zone's offsets itself, because time-zone data differs between
 * releases, and validators must agree on every instant.
 */
import { z } from "zod";
import { dateAt, dayMs } from "./remembered-ids/duplicate-window.ts";

export interface BusinessDay {
  /** yyyymmdd. */
  readonly date: number;
  /** The first instant of the next business day, ms since the Unix epoch. */
  readonly closesAt: number;
  /** The first instant at which the day takes no customer transfer, ms. Absent: it takes them until its close. */
  readonly customerCutOff?: number | undefined;
}

const hourMs = 3_600_000;

/** In the order of `Date.getUTCDay`. */
export const weekdayNames = ["sunday", "monday", "tuesday", "wednesday", "thursday", "friday", "saturday"] as const;

/** Fewer than a year has weeks, so that every rule has a next business day. */
export const maxHolidays = 40;
export const maxExceptions = 200;

/** Returns the ms in a time such as `18:00` or `18:00:30`, or in an offset such as `-05:00`. */
function msOf(text: string): number {
  const [hours = 0, minutes = 0, seconds = 0] = text.replace(/^[+-]/, "").split(":").map(Number);
  return (text.startsWith("-") ? -1_000 : 1_000) * (3_600 * hours + 60 * minutes + seconds);
}

function timeUpTo(hours: number) {
  const error = `must be a local time from 00:00 to ${hours}:00, such as 18:00`;
  return z
    .string()
    .regex(/^\d\d:[0-5]\d(:[0-5]\d)?$/, error)
    .refine((text) => msOf(text) <= hours * hourMs, error);
}

const offset = z
  .string()
  .regex(/^[+-]\d\d:[0-5]\d$/, "must be an offset from UTC such as +01:00")
  .refine((text) => msOf(text) >= -12 * hourMs && msOf(text) <= 14 * hourMs, "must be from -12:00 to +14:00");
const weekday = z.enum(weekdayNames);
const monthAndDay = z
  .string()
  .refine((text) => z.iso.date().safeParse(`2001-${text}`).success, "must be a day of every year, such as 12-25");

/** The first such weekday on or after a day of the year. The last Sunday in March is the first from `03-25` on. */
const floatingDay = z.strictObject({ weekday, onOrAfter: monthAndDay });
/** `at`: the time on the clocks just before they change. */
const clockChange = floatingDay.extend({ at: timeUpTo(24) });

const holidaySchema = z.union([
  /** With `movesToMonday`, the next day is closed when this one is a Sunday. */
  z.strictObject({ day: monthAndDay, movesToMonday: z.boolean().optional() }),
  floatingDay,
  /** Days after Western Easter Sunday: Good Friday is -2. */
  z.strictObject({ easter: z.int().min(-70).max(70) }),
]);

const zoneSchema = z.strictObject({
  offset,
  daylightSaving: z.strictObject({ offset, from: clockChange, until: clockChange }).optional(),
});

/** Overrides the rule for one date. An open day may be extended past midnight: `25:30` is 01:30 on the next date. */
const exceptionSchema = z.union([
  z.strictObject({ date: z.iso.date(), open: z.literal(false) }),
  z.strictObject({
    date: z.iso.date(),
    open: z.literal(true),
    closes: timeUpTo(36).optional(),
    customerCutOff: timeUpTo(36).optional(),
  }),
]);

const ruleShape = z.strictObject({
  weekdays: z.array(weekday).min(1).max(7),
  holidays: z.array(holidaySchema).max(maxHolidays).optional(),
  /** Local times. A day that ends at midnight closes at `24:00`. */
  closes: timeUpTo(24),
  customerCutOff: timeUpTo(24).optional(),
  /** Absent: UTC. */
  zone: zoneSchema.optional(),
  exceptions: z.array(exceptionSchema).max(maxExceptions).optional(),
});

export type CalendarRule = z.output<typeof ruleShape>;
export type Zone = z.output<typeof zoneSchema>;
export type Holiday = z.output<typeof holidaySchema>;
type Hours = Pick<CalendarRule, "closes" | "customerCutOff">;

/** The one schema of a rule, for governance, snapshots, shards and gateways. */
export const calendarRuleSchema = ruleShape.superRefine((rule, context) => {
  const complain = (message: string) => context.addIssue({ code: "custom", message });
  const { exceptions = [], zone } = rule;
  if (new Set(exceptions.map(({ date }) => date)).size < exceptions.length) complain("a date has two exceptions");
  const westmost = Math.min(msOf(zone?.offset ?? "+00:00"), msOf(zone?.daylightSaving?.offset ?? "+14:00"));
  const extended = exceptions.flatMap((each) => (each.open ? { name: each.date, ...hoursOn(rule, each) } : []));
  for (const { name, closes, customerCutOff = closes } of [{ name: "a day", ...rule }, ...extended]) {
    if (msOf(closes) === 0) complain(`${name} closes as it begins: midnight at its end is 24:00`);
    if (msOf(customerCutOff) > msOf(closes)) complain(`${name} has its cut-off after its close`);
    // Gateways refuse a date that has passed everywhere.
    if (msOf(closes) - westmost > 36 * hourMs) complain(`${name} closes after its date has ended in every time zone`);
  }
});

/** Without a calendar, each UTC date is a business day. */
export const everyUtcDate: CalendarRule = { weekdays: [...weekdayNames], closes: "24:00" };

type Exception = z.output<typeof exceptionSchema>;

function hoursOn(rule: Hours, exception: (Exception & { open: true }) | undefined): Hours {
  const closes = exception?.closes ?? rule.closes;
  // A day that closes before the usual cut-off needs none.
  const usual = rule.customerCutOff && msOf(rule.customerCutOff) < msOf(closes) ? rule.customerCutOff : undefined;
  return { closes, customerCutOff: exception?.customerCutOff ?? usual };
}

// From here on, a date is its midnight in UTC, ms since the Unix epoch.

const weekdayOf = (midnight: number): number => new Date(midnight).getUTCDay();

const dayIn = (year: number, text: string): number =>
  Date.UTC(year, Number(text.slice(0, 2)) - 1, Number(text.slice(3)));

function floatingDayIn(year: number, { weekday: name, onOrAfter }: z.output<typeof floatingDay>): number {
  const first = dayIn(year, onOrAfter);
  return first + ((weekdayNames.indexOf(name) - weekdayOf(first) + 7) % 7) * dayMs;
}

/** Returns Easter Sunday by Gauss's formula in Lichtenberg's form. */
function easterOf(year: number): number {
  const century = Math.floor(year / 100);
  const solar = Math.floor((3 * century + 3) / 4);
  const moon = (19 * (year % 19) + 15 + solar - Math.floor((8 * century + 13) / 25)) % 30;
  const fullMoon = Date.UTC(year, 2, 21 + moon - Math.floor((moon + Math.floor((year % 19) / 11)) / 29));
  return fullMoon + (7 - weekdayOf(fullMoon)) * dayMs;
}

function fallsOn(holiday: Holiday, year: number, midnight: number): boolean {
  if ("easter" in holiday) return easterOf(year) + holiday.easter * dayMs === midnight;
  if ("weekday" in holiday) return floatingDayIn(year, holiday) === midnight;
  const day = dayIn(year, holiday.day);
  return day === midnight || (holiday.movesToMonday === true && day + dayMs === midnight && weekdayOf(day) === 0);
}

function isUsuallyOpen({ weekdays, holidays = [] }: CalendarRule, midnight: number): boolean {
  if (!weekdays.includes(weekdayNames[weekdayOf(midnight)]!)) return false;
  // A holiday at the end of December may fall into January.
  const year = new Date(midnight).getUTCFullYear();
  return !holidays.some((holiday) => fallsOn(holiday, year, midnight) || fallsOn(holiday, year - 1, midnight));
}

/**
 * Returns the instant, ms since the Unix epoch, at which the zone's clocks show `local`, which is given as if it were
 * in UTC. A time that the clocks skip or repeat is read with the offset from before they change.
 */
export function instantOf(zone: Zone | undefined, local: number): number {
  const standard = msOf(zone?.offset ?? "+00:00");
  if (!zone?.daylightSaving) return local - standard;
  const { from, until } = zone.daylightSaving;
  const saving = msOf(zone.daylightSaving.offset);
  const year = new Date(local).getUTCFullYear();
  const begins = floatingDayIn(year, from) + msOf(from.at) + Math.max(0, saving - standard);
  const ends = floatingDayIn(year, until) + msOf(until.at) + Math.max(0, standard - saving);
  // In the southern hemisphere, summer spans the turn of the year.
  const isSaving = begins < ends ? local >= begins && local < ends : local >= begins || local < ends;
  return local - (isSaving ? saving : standard);
}

function computeDay(rule: CalendarRule, midnight: number): BusinessDay | undefined {
  const text = new Date(midnight).toISOString().slice(0, 10);
  const exception = rule.exceptions?.find(({ date }) => date === text);
  if (exception?.open === false || (!exception && !isUsuallyOpen(rule, midnight))) return undefined;
  const { closes, customerCutOff } = hoursOn(rule, exception);
  const day = { date: dateAt(midnight), closesAt: instantOf(rule.zone, midnight + msOf(closes)) };
  if (customerCutOff === undefined) return day;
  return { ...day, customerCutOff: Math.min(day.closesAt, instantOf(rule.zone, midnight + msOf(customerCutOff))) };
}

/** The payments of a block ask for the same few dates. */
const computed = new WeakMap<CalendarRule, Map<number, BusinessDay | undefined>>();
const maxComputed = 256;

/** Returns the business day of the date that begins at `midnight` in UTC, ms; undefined if that date is closed. */
export function dayByRule(rule: CalendarRule, midnight: number): BusinessDay | undefined {
  let days = computed.get(rule);
  if (!days || days.size >= maxComputed) {
    days = new Map();
    computed.set(rule, days);
  }
  if (!days.has(midnight)) days.set(midnight, computeDay(rule, midnight));
  return days.get(midnight);
}
