import { expect, test } from "vitest";
import { HeadWatch } from "./head-watch.ts";

/** `step` sets the time in ms and the gateway's height, notes the chain's if given, and returns whether it is late. */
function watch() {
  const state = { height: 0, now: 0 };
  const head = new HeadWatch(state, () => state.now);
  return (now: number, height: number, noted?: number): boolean => {
    Object.assign(state, { now, height });
    if (noted !== undefined) head.note(noted);
    return head.lagging() !== undefined;
  };
}

test("a new gateway is late until it has the first height that it has heard of", () => {
  const step = watch();
  expect([step(0, 0, 10), step(1, 9), step(2, 10)]).toEqual([true, true, false]);
});

test("a gateway is late once it has lacked a block for five seconds, however often it hears of later ones", () => {
  const step = watch();
  step(0, 10, 10);
  for (let now = 1_000; now < 6_000; now += 1_000) expect(step(now, 10, now)).toBe(false);
  expect([step(5_999, 10), step(6_000, 10)]).toEqual([false, true]);
});

test("a gateway that is thousands of blocks but only a second behind is not late, nor one on an idle chain", () => {
  const step = watch();
  step(0, 0, 0);
  for (let second = 1; second <= 60; second++)
    expect(step(1_000 * second, 5_000 * (second - 1), 5_000 * second)).toBe(false);
  expect(step(3_600_000, 300_000, 300_000)).toBe(false);
});

test("a late gateway is current again only at the newest height", () => {
  const step = watch();
  step(0, 10, 10);
  step(1_000, 10, 20);
  expect([step(7_000, 10, 90), step(7_001, 20), step(7_002, 90)]).toEqual([true, true, false]);
});

test("a gateway that was late is current again once it follows a busy chain closely", () => {
  const step = watch();
  step(0, 0, 100);
  step(1_000, 50, 200);
  expect([step(1_100, 210), step(2_000, 299, 300)]).toEqual([false, false]);
});

test("a gateway that follows at half the chain's pace becomes late", () => {
  const step = watch();
  step(0, 0, 0);
  const late = Array.from({ length: 60 }, (_, at) => step(1_000 * (at + 1), 50 * (at + 1), 100 * (at + 1)));
  expect([late.slice(0, 8).includes(true), late.slice(20).includes(false)]).toEqual([false, false]);
});
