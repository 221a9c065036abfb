import * as fc from "fast-check";
import { describe, expect, test } from "vitest";
import { percentiles, quantile, spread } from "./statistics.ts";

const numbers = fc.array(fc.double({ noNaN: true, min: -1e9, max: 1e9 }), { minLength: 1 });

describe("percentiles", () => {
  test("are observed samples, by nearest rank", () => {
    const samples = Array.from({ length: 200 }, (_, at) => 200 - at);
    expect(percentiles(samples)).toEqual({ count: 200, p50: 100, p90: 180, p99: 198, max: 200 });
    expect(percentiles([7])).toEqual({ count: 1, p50: 7, p90: 7, p99: 7, max: 7 });
  });

  test("are NaN without samples", () => {
    expect(percentiles([])).toEqual({ count: 0, p50: Number.NaN, p90: Number.NaN, p99: Number.NaN, max: Number.NaN });
  });

  test("leave at least their share at or below them, and less than it strictly below", async () => {
    await fc.assert(
      fc.property(numbers, fc.double({ noNaN: true, min: 0.001, max: 1 }), (samples, q) => {
        const sorted = [...samples].sort((a, b) => a - b);
        const value = quantile(sorted, q);
        expect(sorted.filter((sample) => sample <= value).length).toBeGreaterThanOrEqual(q * sorted.length);
        expect(sorted.filter((sample) => sample < value).length).toBeLessThan(q * sorted.length);
      }),
    );
  });
});

test("a spread keeps the runs in their order; the median of an even number is between the middle two", () => {
  expect(spread([3, 1, 2])).toEqual({ min: 1, median: 2, max: 3, runs: [3, 1, 2] });
  expect(spread([4, 1, 2, 3]).median).toBe(2.5);
  expect(spread([]).median).toBeNaN();
});
