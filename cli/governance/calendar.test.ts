import { expect, test } from "vitest";
import { businessDayAt } from "../../protocol/ledger/state/business-days.ts";
import { type CalendarRule, instantOf } from "../../protocol/ledger/state/calendar-rule.ts";
import { buildCalendar, type CalendarOptions } from "./calendar.ts";
import { knownCalendars } from "./known-calendars.ts";
import { zoneRuleOf } from "./zone-rule.ts";

const now = Date.parse("2027-03-24T12:00:00Z");
const hourMs = 3_600_000;

function firstDays(options: CalendarOptions, count: number) {
  const calendar = { closed: [], rule: buildCalendar(options, now) as CalendarRule };
  const days = [businessDayAt(calendar, now)];
  while (days.length < count) days.push(businessDayAt(calendar, days.at(-1)!.closesAt));
  const timeOf = (time: number | undefined) => (time ? new Date(time).toISOString().slice(5, 16) : "none");
  return days.map(({ date, customerCutOff, closesAt }) => `${date} ${timeOf(customerCutOff)} ${timeOf(closesAt)}`);
}

test("T2 skips Easter, and closes an hour earlier in UTC once summer time begins", () => {
  expect(firstDays({ days: "t2" }, 3)).toEqual([
    "20270324 03-24T16:00 03-24T17:00",
    "20270325 03-25T16:00 03-25T17:00",
    "20270330 03-30T15:00 03-30T16:00",
  ]);
});

test("a day that closes at midnight has the date before it, and extra holidays are skipped", () => {
  const options = { days: "t2", closes: "00:00", timeZone: "Asia/Tokyo", holiday: [Date.parse("2027-03-25")] } as const;
  expect(firstDays(options, 2)).toEqual(["20270324 none 03-24T15:00", "20270330 none 03-30T15:00"]);
});

test("says why options make no calendar", () => {
  expect(buildCalendar({ days: "t2", cutOff: "18:30" }, now)).toContain("cut-off after its close");
  expect(buildCalendar({ days: "daily", timeZone: "Asia/Gaza" }, now)).toContain("no yearly rule");
});

test("the known calendars state the zones of Frankfurt and New York", () => {
  expect(zoneRuleOf("Europe/Berlin", now)).toEqual(knownCalendars.t2.zone);
  expect(zoneRuleOf("America/New_York", now)).toEqual(knownCalendars.fedwire.zone);
});

test.each([
  "Europe/Berlin",
  "Europe/Dublin",
  "America/New_York",
  "America/Santiago",
  "Australia/Lord_Howe",
  "Africa/Cairo",
  "Asia/Jerusalem",
  "Asia/Kolkata",
])("the rule of %s gives Temporal's instants for sixty years, also around each change of the clocks", (name) => {
  const zone = zoneRuleOf(name, now);
  const locals = Array.from({ length: 12 * 60 }, (_, month) => Date.UTC(2027, 3 + month, 1, 18));
  let change = Temporal.Instant.fromEpochMilliseconds(now).toZonedDateTimeISO(name).getTimeZoneTransition("next");
  for (; change && change.year < 2087; change = change.getTimeZoneTransition("next"))
    for (let halves = -3; halves <= 3; halves++)
      locals.push(change.epochMilliseconds + change.offsetNanoseconds / 1e6 + (halves * hourMs) / 2);
  const byTemporal = (local: number) =>
    Temporal.PlainDateTime.from(new Date(local).toISOString().slice(0, -1)).toZonedDateTime(name).epochMilliseconds;
  expect(locals.map((local) => instantOf(zone, local))).toEqual(locals.map(byTemporal));
});
