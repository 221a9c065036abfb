import { expect, test } from "vitest";
import { planDays } from "../../protocol/ledger/state/business-days.ts";
import { type CalendarOptions, planCalendar } from "./calendar.ts";

const now = Date.parse("2027-03-24T12:00:00Z");
const firstDays = (options: CalendarOptions, count: number) =>
  planCalendar(options, now)
    .slice(0, count)
    .map(({ date, closesAt }) => `${date} ${new Date(closesAt).toISOString().slice(5, 16)}`);

test("T2 skips Easter, and closes an hour earlier in UTC once summer time begins", () => {
  expect(firstDays({ days: "t2" }, 3)).toEqual([
    "20270324 03-24T17:00",
    "20270325 03-25T17:00",
    "20270330 03-30T16:00",
  ]);
});

test("a day that closes at midnight has the date before it, and extra holidays are skipped", () => {
  const options = { days: "daily", timeZone: "Asia/Tokyo", holiday: [Date.parse("2027-03-25")] } as const;
  expect(firstDays(options, 2)).toEqual(["20270324 03-24T15:00", "20270326 03-26T15:00"]);
});

test("the ledger accepts a calendar that closes in the hour in which clocks change", () => {
  expect(planDays([], planCalendar({ days: "fednow", closes: "01:30" }, now), now)).not.toBeTypeOf("string");
});
