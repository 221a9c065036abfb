import { expect, test } from "vitest";
import { leiSchema } from "./lei.ts";

/** The Global Legal Entity Identifier Foundation's own. */
const gleif = "506700GE1G29325QX363";

test("an LEI with any one digit changed, or of another shape, is refused", () => {
  expect(leiSchema.parse(gleif)).toBe(gleif);
  const mistyped = [...gleif.matchAll(/\d/g)].flatMap(({ 0: digit, index }) =>
    [..."0123456789".replace(digit, "")].map((other) => [...gleif].with(index, other).join("")),
  );
  for (const text of [...mistyped, "", "1", gleif.toLowerCase(), `0${gleif}`])
    expect(leiSchema.safeParse(text).success, text).toBe(false);
});
