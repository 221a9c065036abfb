import * as fc from "fast-check";
import { expect, test } from "vitest";
import { closingDailyAt, closingOnWeekdaysAt } from "../testing/calendars.ts";
import {
  businessDayAt,
  type Calendar,
  checkDayLengths,
  closeDay,
  followPlan,
  maxClosedDays,
  noCalendar,
  withRule,
} from "./business-days.ts";
import { type CalendarRule, calendarRuleSchema, maxExceptions, maxHolidays, weekdayNames } from "./calendar-rule.ts";
import { dateAt, dayMs } from "./remembered-ids/duplicate-window.ts";

const hourMs = 3_600_000;
/** A Friday. */
const start = Date.parse("2027-01-08");
const at = (days: number, hours: number) => start + days * dayMs + hours * hourMs;
const textOf = (days: number) => new Date(at(days, 0)).toISOString().slice(0, 10);
const day = (after: number, closes = 17, cutOff = 16) => ({
  date: dateAt(at(after, 0)),
  closesAt: at(after, closes),
  customerCutOff: at(after, cutOff),
});
const rule = closingOnWeekdaysAt("17:00", "16:00");
const closedDates = (count: number) =>
  Array.from({ length: count }, (_, i) => ({ date: textOf(400 + i), open: false as const }));

test("a weekend belongs to Monday, this year and in a hundred", () => {
  const calendar = withRule(noCalendar, rule, start);
  for (const weeks of [0, 5_218]) {
    expect(businessDayAt(calendar, at(7 * weeks, 17) - 1)).toEqual(day(7 * weeks));
    expect(businessDayAt(calendar, at(7 * weeks, 17))).toEqual(day(7 * weeks + 3));
  }
});

test("exceptions close a day, open one, shorten one, and extend one past midnight", () => {
  const exceptions: CalendarRule["exceptions"] = [
    { date: textOf(1), open: true },
    { date: textOf(3), open: false },
    { date: textOf(4), open: true, closes: "25:30", customerCutOff: "24:00" },
    { date: textOf(5), open: true, closes: "12:00" },
  ];
  const calendar = { closed: [], rule: { ...rule, exceptions } };
  expect([at(0, 17), at(1, 17), at(5, 1), at(5, 2)].map((time) => businessDayAt(calendar, time))).toEqual([
    day(1),
    day(4, 25.5, 24),
    day(4, 25.5, 24),
    { date: 2027_01_13, closesAt: at(5, 12) },
  ]);
});

test("the open day takes a new rule's hours, unless it would be over by them", () => {
  const openAfter = (time: number) => businessDayAt(withRule(noCalendar, rule, time), time);
  expect(openAfter(at(0, 16))).toEqual(day(0));
  expect(openAfter(at(0, 18))).toEqual({ date: 2027_01_08, closesAt: at(1, 0) });
  expect(openAfter(at(1, 9))).toEqual({ date: 2027_01_09, closesAt: at(2, 0) });
});

test("a shard has its hub's open day, whenever it hears of the rule", () => {
  const hub = withRule(noCalendar, rule, at(0, 17) - 1);
  expect(businessDayAt(followPlan(noCalendar, hub, at(0, 16)), at(0, 16))).toEqual(day(0));
  expect(businessDayAt(followPlan(noCalendar, hub, at(0, 17)), at(0, 17) + 1)).toEqual(day(3));
  const late = withRule(noCalendar, rule, at(0, 18));
  expect(followPlan(noCalendar, late, at(0, 19))).toEqual(late);
});

test.each<[Partial<CalendarRule>, string]>([
  [{ weekdays: [] }, "Too small"],
  [{ closes: "00:00", customerCutOff: undefined }, "24:00"],
  [{ closes: "24:01" }, "local time"],
  [{ customerCutOff: "17:01" }, "cut-off after its close"],
  [{ holidays: [{ day: "02-29" }] }, "a day of every year"],
  [{ holidays: Array.from({ length: maxHolidays + 1 }, (_, easter) => ({ easter })) }, "Too big"],
  [{ zone: { offset: "+15:00" } }, "-12:00 to +14:00"],
  [{ exceptions: closedDates(maxExceptions + 1) }, "Too big"],
  [{ exceptions: [...closedDates(1), ...closedDates(1)] }, "two exceptions"],
  [{ zone: { offset: "-05:00" }, exceptions: [{ date: textOf(0), open: true, closes: "31:01" }] }, "every time zone"],
])("refuses the faulty rule %#", (fault, reason) =>
  expect(calendarRuleSchema.safeParse({ ...rule, ...fault }).error?.message).toContain(reason),
);

test("a day lasts at most two weeks, also in a later year", () => {
  const check = (closed: number) =>
    checkDayLengths({ closed: [], rule: { ...closingDailyAt("17:00"), exceptions: closedDates(closed) } }, start);
  expect([check(13), check(14)]).toEqual(["", "business day 20280226 lasts more than 14 days"]);
});

test("keeps the newest closed days", () => {
  let calendar = noCalendar;
  for (let height = 1; height <= maxClosedDays + 5; height++)
    ({ calendar } = closeDay(calendar, start + (height - 1) * dayMs, { height, time: start + height * dayMs })!);
  expect([calendar.closed.length, calendar.closed[0]?.height]).toEqual([maxClosedDays, 6]);
});

test("whatever rule comes later, a block keeps its date, and dates rise exactly at closings", async () => {
  const hour = (max: number) => fc.integer({ min: 1, max }).map((hours) => `${String(hours).padStart(2, "0")}:00`);
  const exception = fc.record({ date: fc.nat(20).map(textOf), open: fc.constant(true as const), closes: hour(36) });
  const anyRule = fc
    .record({
      weekdays: fc.subarray([...weekdayNames], { minLength: 1 }),
      closes: hour(24),
      zone: fc.record({ offset: fc.constantFrom("-12:00", "+00:00", "+14:00") }),
      exceptions: fc.array(exception, { maxLength: 3 }),
    })
    .filter((each) => calendarRuleSchema.safeParse(each).success);
  const step = fc.record({ hours: fc.nat(60), next: fc.option(anyRule, { freq: 2 }), isShard: fc.boolean() });
  await fc.assert(
    fc.property(fc.array(step, { maxLength: 30 }), (steps) => {
      let calendar: Calendar = noCalendar;
      const seen = [{ time: start, date: dateAt(start) }];
      for (const [height, { hours, next, isShard }] of steps.entries()) {
        const before = seen.at(-1)!;
        const time = before.time + hours * hourMs;
        const closing = closeDay(calendar, before.time, { height, time });
        calendar = closing?.calendar ?? calendar;
        const { date } = businessDayAt(calendar, time);
        expect(Math.sign(date - before.date)).toBe(closing ? 1 : 0);
        seen.push({ time, date });
        if (next) calendar = isShard ? followPlan(calendar, { rule: next }, time) : withRule(calendar, next, time);
      }
      expect(seen.map(({ time }) => ({ time, date: businessDayAt(calendar, time).date }))).toEqual(seen);
    }),
    { numRuns: 300 },
  );
});
