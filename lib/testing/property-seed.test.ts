import fc from "fast-check";
import { expect, test } from "vitest";

test("a property without a seed of its own draws the same inputs each time", () => {
  expect(fc.sample(fc.integer(), 20)).toEqual(fc.sample(fc.integer(), 20));
});
