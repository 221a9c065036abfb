import { expect, test } from "vitest";
import { listNames } from "./list-names.ts";

test("names beyond the fifth are counted", () => {
  expect(listNames([..."abcde"])).toBe("a, b, c, d, e");
  expect(listNames([..."abcdef"])).toBe("a, b, c, d, e and 1 more");
});
