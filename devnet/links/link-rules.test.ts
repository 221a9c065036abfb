import * as fc from "fast-check";
import { expect, test } from "vitest";
import { parseLinkRules } from "./link-rules.ts";
import { healthyLink } from "./traffic-shaper.ts";

const a = { pod: "quick-eu-0-g1", seat: "eu-0", region: "eu" };
const b = { pod: "quick-us-0-g2", seat: "us-0", region: "us" };
const c = { pod: "quick-us-1-g1", seat: "us-1", region: "us" };

test("rules match pods, seats, regions and any, in one direction", () => {
  const rules = parseLinkRules({ "eu.us": "delay=40ms", "any.us-1": "rate=1000", "quick-us-0-g2.eu-0": "cut" });
  expect(rules.problems).toEqual([]);
  expect(rules.conditionsFor(a, b)).toEqual({ ...healthyLink, delayMs: 40 });
  expect(rules.conditionsFor(a, c)).toEqual({ cut: false, delayMs: 40, bytesPerSecond: 1_000 });
  expect(rules.conditionsFor(b, a)).toEqual({ ...healthyLink, cut: true });
  expect(rules.conditionsFor(c, a)).toEqual(healthyLink);
});

test("the worst of several matching entries applies", () => {
  const rules = parseLinkRules({
    "eu.us": "delay=40ms,rate=5000",
    "any.any": "delay=10, rate=9000",
    "eu.any": "rate=1000",
  });
  expect(rules.conditionsFor(a, b)).toEqual({ cut: false, delayMs: 40, bytesPerSecond: 1_000 });
});

test.each([
  [{ eu: "cut" }, '"eu" is no pair: write from.to'],
  [{ "eu.us.ap": "cut" }, '"eu.us.ap" is no pair: write from.to'],
  [{ "eu.us": "cut=1" }, '"eu.us": "cut=1" is not cut, delay=80ms or rate=250000'],
  [{ "eu.us": "delay" }, '"eu.us": "delay" is not cut, delay=80ms or rate=250000'],
  [{ "eu.us": "rate=0" }, '"eu.us": "rate=0" is not cut, delay=80ms or rate=250000'],
  [{ "eu.us": "delay=700000ms" }, '"eu.us": "delay=700000ms" is not cut, delay=80ms or rate=250000'],
  [{ "eu.us": 7 }, '"eu.us": it is no text'],
])("%j is reported as invalid and has no effect", (data, problem) => {
  const rules = parseLinkRules(data);
  expect(rules.problems).toEqual([problem]);
  expect(rules.conditionsFor(a, b)).toEqual(healthyLink);
});

test("never throws on arbitrary input", async () => {
  await fc.assert(
    fc.property(fc.anything(), (data) => {
      const { cut, delayMs, bytesPerSecond } = parseLinkRules(data).conditionsFor(a, b);
      expect([typeof cut, Number.isFinite(delayMs), Number.isFinite(bytesPerSecond)]).toEqual(["boolean", true, true]);
    }),
  );
});
