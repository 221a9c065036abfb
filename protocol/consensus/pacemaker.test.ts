import { expect, test } from "vitest";
import { initialPacemaker, observeRoundTrip, observeView, viewTimeout } from "./pacemaker.ts";
import { config, self } from "./testing/single-member-harness.ts";
import { seatIndex } from "./types.ts";

const views = (count: number, ...milliseconds: readonly number[]) =>
  Array.from({ length: count }, () => milliseconds).flat();

/** Returns the timeout of a first view after views that took so long, ms. */
function timeoutAfter(durations: readonly number[]): number {
  const seen = durations.reduce((pacemaker, took) => observeView(pacemaker, config, self, took), initialPacemaker);
  return viewTimeout(seen, config, self, 0);
}

test("timeouts follow a network that becomes slow within 20 views, and are short again 14 views after it is fast", () => {
  const slow = [...views(50, 100), ...views(20, 3_000)];
  expect(timeoutAfter(slow)).toBeGreaterThan(3_000);
  expect(timeoutAfter([...slow, ...views(14, 100)])).toBeLessThan(1_000);
});

test("a leader that always proposes just in time does not drive timeouts up", () => {
  let seen = initialPacemaker;
  for (let at = 0; at < 400; at++) {
    const took = at % 4 === 0 && at > 50 ? viewTimeout(seen, config, self, 0) - 1 : 100;
    seen = observeView(seen, config, self, took);
  }
  expect(viewTimeout(seen, config, self, 0)).toBeLessThan(1_000);
});

test("a timeout is four mean deviations above the mean of views that vary", () => {
  const timeout = timeoutAfter(views(50, 200, 300));
  expect(Math.abs(timeout - (250 + 4 * 50))).toBeLessThan(50);
});

/** Returns the slowdown after each of the three other members has answered after these times, ms. */
function slowdownAfter(...roundTrips: readonly (readonly number[])[]): number {
  const others = config.members.map((_, seat) => seatIndex(seat)).filter((seat) => seat !== self);
  let seen = initialPacemaker;
  for (const [i, seat] of others.entries())
    for (const milliseconds of roundTrips[i] ?? []) seen = observeRoundTrip(seen, config, seat, milliseconds);
  return seen.slowdown;
}

test("only members with more than F power slow a member down, and only while they stay late", () => {
  const [fast, slow] = [views(2, 200), views(2, 2_000)];
  expect(slowdownAfter(fast, fast, slow)).toBe(1);
  expect(slowdownAfter(fast, slow, slow)).toBe(8);
  expect(slowdownAfter(fast, [200, 30_000], [200, 30_000])).toBe(1);
  expect(slowdownAfter(fast, slow, [...slow, 200])).toBe(1);
});
