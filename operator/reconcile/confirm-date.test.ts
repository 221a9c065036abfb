import { expect, test } from "vitest";
import { dateToConfirm } from "./confirm-date.ts";

const waiting = [{ dateProblem: "unconfirmed", blockTime: Date.parse("2027-01-01") }] as const;
const clock = "2027-03-01T09:00:00Z";

test.each([
  ["nothing by itself", undefined, undefined, undefined],
  ["the date that a person names", "2027-03-01", undefined, "2027-03-01"],
  ["no date that has passed", "2027-02-27", undefined, undefined],
  ["no date that is yet to come", "2099-01-01", undefined, undefined],
  ["the time of waking", undefined, clock, clock],
  ["the time of waking, whatever was named before the last block", "2026-06-01", clock, clock],
  ["no waking of an earlier day", undefined, "2027-02-01T09:00:00Z", undefined],
  ["no waking by a clock that the person's contradicts", "2027-01-02", clock, undefined],
])("the operator confirms %s", (_, named, wokenAt, expected) => {
  expect(dateToConfirm(waiting, { named, wokenAt }, Date.parse(clock))).toBe(expected);
  expect(dateToConfirm([{ blockTime: 1 }], { named, wokenAt }, Date.parse(clock))).toBeUndefined();
});
