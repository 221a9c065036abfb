import { expect, test } from "vitest";
import { countTolerableFailures } from "./voting-power.ts";

test.each([
  [[12, 12, 12, 12], 15, 1],
  [[12, 12, 12], 3, 0],
  [[6, 6, 6, 6, 6, 6, 12], 15, 1],
  [[1, 1, 1, 1, 1, 1, 1, 0], 2, 2],
  [[12, 12], -9, 0],
])("powers %j with a budget of %i tolerate any %i failures", (powers, budget, expected) => {
  const members = powers.map((power) => ({ power }));
  expect(countTolerableFailures(members, budget)).toBe(expected);
});
