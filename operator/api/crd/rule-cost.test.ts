import { expect, test } from "vitest";
import { kinds } from "./definitions.ts";
import type { StructuralSchema } from "./structural-schema.ts";

/**
 * Texts without a length limit below lists that a rule reads. The API server assumes the longest request for each
 * entry, and refuses the definition.
 */
function unbounded(schema: StructuralSchema, path: string, listed = false): readonly string[] {
  const { properties = {}, items, maxLength, type, "x-kubernetes-validations": rules } = schema;
  const isText = type === "string" || schema["x-kubernetes-int-or-string"];
  return [
    ...(listed && isText && rules && maxLength === undefined ? [path] : []),
    ...(items ? unbounded(items, `${path}[]`, true) : []),
    ...Object.entries(properties).flatMap(([name, each]) => unbounded(each, `${path}.${name}`, listed)),
  ];
}

/** Patterns below lists, with the API server's estimate of their worst cost, computed as cel-go does. */
function patterns(schema: StructuralSchema, path: string, times = 1): readonly { path: string; cost: number }[] {
  const { properties = {}, items, maxItems = 1, maxLength = 0, "x-kubernetes-validations": rules = [] } = schema;
  const bytes = 4 * maxLength + 1;
  return [
    ...rules.flatMap(({ rule }) => {
      const [, pattern] = /^self\.matches\('(.*)'\)$/.exec(rule) ?? [];
      return pattern ? [{ path, cost: times * Math.ceil(bytes / 10) * Math.ceil(pattern.length / 4) }] : [];
    }),
    ...(items ? patterns(items, `${path}[]`, times * maxItems) : []),
    ...Object.entries(properties).flatMap(([name, each]) => patterns(each, `${path}.${name}`, times)),
  ];
}

test("no pattern costs more than a server allows to one rule, however full the lists around it are", () => {
  const all = kinds.flatMap(({ kind, schema }) => patterns(schema, kind));
  expect(all.length).toBeGreaterThan(20);
  expect(all.filter(({ cost }) => cost > 10_000_000)).toEqual([]);
});

test("no rule reads text without a bound in every entry of a list", () => {
  expect(kinds.flatMap(({ kind, schema }) => unbounded(schema, kind))).toEqual([]);
});

// Kubernetes 1.34.3 refused the definition with twelve: "exceeds budget by factor of 1.111923x".
test("at most eight rules match an int-or-string, or the schema's total cost exceeds a server's budget", () => {
  for (const { schema } of kinds)
    expect(JSON.stringify(schema).split("string(self).matches").length - 1).toBeLessThanOrEqual(8);
});
