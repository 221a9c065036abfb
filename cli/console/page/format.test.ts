import { expect, test } from "vitest";
import { formatDuration } from "./format.ts";

test.each([
  [-5, "0 s"],
  [8_400, "9 s"],
  [250_000, "4 min 10 s"],
  [3_600_000, "1 h 0 min"],
  [86_400_000 * 2 + 3_600_000 * 3, "2 d 3 h"],
])("%i ms is %s", (ms, text) => {
  expect(formatDuration(ms)).toBe(text);
});
