/** Differences between two readings, and cases in which there is none. */
import { expect, test } from "vitest";
import type { MemberViews, Reading } from "./metrics-reading.ts";
import { windowBetween } from "./per-seat-counter-deltas.ts";

const seats = ["ann", "bob", "cyd", "dan"];
/** `views` gives the seat's counts about each other seat. */
function reading(seat: string, views: (of: string) => MemberViews, more: Partial<Reading> = {}): Reading {
  return {
    seat,
    podUid: `pod of ${seat}`,
    startTimeSeconds: 1,
    views: new Map(seats.filter((each) => each !== seat).map((each) => [each, views(each)])),
    finality: { bounds: [1, 2], counts: [0, 0, 0] },
    messages: { accepted: 0, rejected: 0 },
    lag: 0,
    ...more,
  };
}
const nothing = () => ({ voted: 0, nullified: 0, missed: 0 });
const all = () => ({ voted: 100, nullified: 0, missed: 0 });
const before = { at: 1_000, readings: seats.map((seat) => reading(seat, nothing)) };
const after = (...changed: readonly Reading[]) => ({
  at: 3_000,
  readings: seats.map((seat) => changed.find((each) => each.seat === seat) ?? reading(seat, all)),
});
const seen = (seat: string, ...changed: readonly Reading[]) =>
  windowBetween(before, after(...changed)).seats.find((each) => each.seat === seat);

test("differences of counters", () => {
  const busy = reading("ann", all, {
    finality: { bounds: [1, 2], counts: [5, 3, 1] },
    messages: { accepted: 9, rejected: 1 },
    lag: 4,
  });
  expect(windowBetween(before, after(busy))).toMatchObject({ from: 1_000, to: 3_000 });
  expect(seen("ann", busy)).toEqual({
    seat: "ann",
    timeouts: { trials: 100, events: 0 },
    missed: { trials: 100, events: 0 },
    rejections: { trials: 10, events: 1 },
    finality: { bounds: [1, 2], counts: [5, 3, 1] },
    lag: 4,
  });
});

test("a seat is measured by its median peer, not by itself", () => {
  const nullified = (of: string) => (of === "ann" ? { voted: 60, nullified: 30, missed: 10 } : all());
  const share = { timeouts: { trials: 100, events: 30 }, missed: { trials: 100, events: 10 } };
  expect(seen("ann", reading("bob", nullified), reading("cyd", nullified))).toMatchObject(share);
  // One Byzantine observer among three cannot change the result in either direction.
  expect(seen("ann", reading("bob", nullified))).toMatchObject({ timeouts: { trials: 100, events: 0 } });
});

test.each<[string, Partial<Reading>]>([
  ["another pod", { podUid: "another" }],
  ["a process that began anew", { startTimeSeconds: 2 }],
])("%s is excluded from the window", (_, more) => {
  expect(seen("ann", reading("ann", all, more))).toBeUndefined();
});

test("a seat that was not read at both ends is excluded from the window", () => {
  const without = { ...before, readings: before.readings.slice(1) };
  expect(windowBetween(without, after()).seats.map(({ seat }) => seat)).toEqual(["bob", "cyd", "dan"]);
  expect(windowBetween(before, { at: 3_000, readings: [] }).seats).toEqual([]);
});

test.each<[string, Partial<Reading>, string]>([
  ["a histogram that went back", { finality: { bounds: [1, 2], counts: [-1, 3, 1] } }, "finality"],
  ["a histogram of other bounds", { finality: { bounds: [1, 3], counts: [5, 3, 1] } }, "finality"],
  ["no histogram", { finality: undefined }, "finality"],
  ["messages that went back", { messages: { accepted: -1, rejected: 0 } }, "rejections"],
  ["no heights", { lag: undefined }, "lag"],
])("%s is left out, and nothing else with it", (_, more, field) => {
  const left = Object.entries(seen("ann", reading("ann", all, more)) ?? {}).filter(([, value]) => value === undefined);
  expect(left.map(([name]) => name)).toEqual([field]);
});

test("views that no peer observed are not counted", () => {
  const none = windowBetween(before, { ...before, at: 3_000 });
  expect(none.seats.map(({ timeouts, missed }) => [timeouts, missed])).toEqual(seats.map(() => [undefined, undefined]));
});
