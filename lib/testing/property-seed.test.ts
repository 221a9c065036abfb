import * as fc from "fast-check";
import { expect, test } from "vitest";

test("a property without a seed of its own draws the same inputs each time", async () => {
  expect(await fc.sample(fc.integer(), { numRuns: 20 })).toEqual(await fc.sample(fc.integer(), { numRuns: 20 }));
});
