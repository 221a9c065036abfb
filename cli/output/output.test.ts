import { expect, test } from "vitest";
import { type Output, sanitizeForTerminal, writeJson } from "./output.ts";

const hostile = "Account \u202e4321\u202c \u2067x\u2069\u009b2J \u05e9";

test("a text can neither command a terminal nor reorder what an approver reads", () => {
  expect(sanitizeForTerminal(hostile)).toBe("Account 4321 x2J \u05e9");
});

test("JSON reaches its reader unchanged", () => {
  const lines: string[] = [];
  writeJson({ line: (text) => void lines.push(sanitizeForTerminal(text)) } as Output, hostile);
  expect(lines.map((line) => JSON.parse(line))).toEqual([hostile]);
});
