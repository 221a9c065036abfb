import * as fc from "fast-check";
import { expect, test } from "vitest";
import { businessDayAt, type Calendar, closeDay, maxClosedDays, opensAt, planDays } from "./business-days.ts";
import { dateAt, dayMs } from "./remembered-ids/duplicate-window.ts";

const hourMs = 3_600_000;
/** A Friday. */
const start = Date.parse("2027-01-08");
const day = (after: number, hour = 17) => ({
  date: dateAt(start + after * dayMs),
  closesAt: start + after * dayMs + hour * hourMs,
});
const planned = [day(0), day(3)];

test("a weekend belongs to Monday, and days after the last planned one close at midnight UTC", () => {
  expect(businessDayAt(planned, day(0).closesAt - 1)).toEqual(day(0));
  expect(businessDayAt(planned, day(0).closesAt)).toEqual(day(3));
  expect(businessDayAt(planned, day(3).closesAt)).toEqual(day(4, 24));
  expect([1, 3, 4, 6].map((after) => opensAt(planned, day(after).date))).toEqual(
    [day(0), day(0), day(3), day(6, 0)].map(({ closesAt }) => closesAt),
  );
});

test.each([
  [[day(3), day(2)], "does not follow"],
  [[day(20)], "more than 14 days"],
  [[day(1, 60)], "in any time zone"],
])("refuses the plan %j", (days, reason) => expect(planDays([], days, start)).toContain(reason));

test("keeps the newest closed days", () => {
  let calendar: Calendar = [];
  for (let height = 1; height <= maxClosedDays + 5; height++)
    ({ calendar } = closeDay(calendar, start + (height - 1) * dayMs, { height, time: start + height * dayMs })!);
  expect([calendar.length, calendar[0]?.height]).toEqual([maxClosedDays, 6]);
});

test("whatever is planned later, a block keeps its date, and dates rise exactly at closings", async () => {
  const plan = fc.record({ hour: fc.integer({ min: -13, max: 36 }), after: fc.subarray([-1, 0, 1, 2, 3]) });
  const blocks = fc.array(fc.record({ hours: fc.nat(60), plan: fc.option(plan, { freq: 2 }) }), { maxLength: 30 });
  await fc.assert(
    fc.property(blocks, (steps) => {
      let calendar: Calendar = [];
      const seen = [{ time: start, date: dateAt(start) }];
      for (const [height, { hours, plan }] of steps.entries()) {
        const before = seen.at(-1)!;
        const time = before.time + hours * hourMs;
        const closing = closeDay(calendar, before.time, { height, time });
        calendar = closing?.calendar ?? calendar;
        const { date } = businessDayAt(calendar, time);
        expect(Math.sign(date - before.date)).toBe(closing ? 1 : 0);
        seen.push({ time, date });
        const days = plan?.after.map((after) => day(Math.floor((time - start) / dayMs) + after, plan.hour));
        const next: Calendar | string = days ? planDays(calendar, days, time) : "";
        if (typeof next !== "string") calendar = next;
      }
      expect(seen.map(({ time }) => ({ time, date: businessDayAt(calendar, time).date }))).toEqual(seen);
    }),
    { numRuns: 500 },
  );
});
