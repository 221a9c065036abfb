import { expect, test } from "vitest";
import {
  formatTraceparent,
  formatTraceparents,
  maxTraceparentsLength,
  parseTraceparent,
  parseTraceparents,
} from "./traceparent.ts";

const traceId = "5c1e".repeat(8);
const spanId = "7a".repeat(8);
const sampled = `00-${traceId}-${spanId}-01`;
const unsampled = `00-${traceId}-${spanId}-00`;

test.each([
  [sampled, sampled],
  [unsampled, unsampled],
  [`00-${traceId}-${spanId}-03`, sampled],
  [`00-${traceId}-${spanId}-fe`, unsampled],
  [`01-${traceId}-${spanId}-01-more`, sampled],
])("%s continues as %s", (given, written) => {
  expect(formatTraceparent(parseTraceparent(given)!)).toBe(written);
});

test.each([
  undefined,
  7,
  "",
  sampled.toUpperCase(),
  sampled.slice(0, -1),
  `${sampled}-more`,
  `${sampled}\n`,
  `${sampled}, ${sampled}`,
  `ff-${traceId}-${spanId}-01`,
  `00-${"0".repeat(32)}-${spanId}-01`,
  `00-${traceId}-${"0".repeat(16)}-01`,
])("%j is no traceparent", (given) => {
  expect(parseTraceparent(given)).toBeUndefined();
});

test("a list has at most 1,000 sampled traces", () => {
  expect(parseTraceparents(`${unsampled} nonsense ${sampled}`).map(formatTraceparent)).toEqual([sampled]);
  const many = parseTraceparents(`${sampled} `.repeat(5_000));
  expect(many).toHaveLength(1_000);
  expect(formatTraceparents([...many, ...many])).toHaveLength(maxTraceparentsLength - 1);
});
