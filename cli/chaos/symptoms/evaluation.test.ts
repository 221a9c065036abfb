import { expect, test } from "vitest";
import { parseSymptom } from "../experiment/symptom.ts";
import { evaluateSymptom } from "./evaluation.ts";

/** Amounts by name; a text is the reason why one cannot be read. */
type Amounts = Readonly<Record<string, number | string>>;

function evaluate(declared: string, before: Amounts, during: Amounts): string {
  const observe = (amounts: Amounts) =>
    new Map(
      Object.entries({ a: 0, b: 0, "round-trip": 0, ...amounts }).map(([name, value]: [string, number | string]) => [
        name,
        typeof value === "string" ? { amount: 0, problem: value } : { amount: value, problem: "" },
      ]),
    );
  const { state, detail } = evaluateSymptom(parseSymptom(declared), observe(before), observe(during));
  return `${state}: ${detail}`;
}

test.each<[string, Amounts, Amounts, string]>([
  ["a", {}, { a: 1 }, "seen: a"],
  ["a", {}, { b: 1 }, "absent: a was not seen"],
  ["a", { a: 1 }, { a: 9 }, "there-before: a was there before the fault"],
  ["a", { a: "forbidden" }, { a: 1 }, "unknown: a is unknown: forbidden"],
  ["a", {}, { a: "forbidden" }, "unknown: a is unknown: forbidden"],
  ["a, b", {}, { a: 1 }, "absent: b was not seen"],
  ["a, b", {}, { a: 1, b: 1 }, "seen: a, b"],
  ["a or b", {}, { b: 1 }, "seen: b"],
  ["a or b", {}, { b: "forbidden" }, "unknown: b is unknown: forbidden"],
  ["round-trip +100ms", { "round-trip": 99 }, { "round-trip": 100 }, "seen: round-trip +100 ms"],
  ["round-trip +100ms", {}, { "round-trip": 99 }, "absent: round-trip +100 ms was not seen (only round-trip +99 ms)"],
  ["cpu +1", {}, {}, "unknown: cpu +1000m is unknown: it was not observed"],
])("%s, with %j before and %j during the fault", (declared, before, during, expected) => {
  expect(evaluate(declared, before, during)).toBe(expected);
});

test("nothing is seen without a declaration", () => {
  expect(evaluateSymptom(undefined, new Map(), new Map()).state).toBe("undeclared");
});

test.each(["", "a,", "a or", "a +1", "restarts", "restarts +0", "round-trip +5", "memory +lots", "A"])(
  "%j declares no symptom",
  (text) => expect(parseSymptom(text)).toBeUndefined(),
);
