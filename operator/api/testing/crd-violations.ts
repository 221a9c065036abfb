/**
 * Evaluates the rules of a generated CRD as an API server would: each at its place in the schema, on an object that has
 * only the stored defaults. It does not check types and bounds.
 */
import { evaluate, toCel } from "../cel/evaluate.ts";
import { isObject } from "../common.ts";
import type { StructuralSchema, Validation } from "../crd/structural-schema.ts";
import type { Problem } from "../validation-errors.ts";

/**
 * Returns every rule that the object breaks; with `old`, also the rules about a change. Both objects must have their
 * defaults.
 */
export function findViolations(schema: StructuralSchema, value: unknown, old: unknown, path = ""): readonly Problem[] {
  const { "x-kubernetes-validations": validations = [] } = schema;
  if (validations.length === 0) return findNestedViolations(schema, value, old, path);
  const one = { self: toCel(value) };
  const two =
    old === undefined
      ? undefined
      : { self: toCel(sortUnorderedLists(schema, value)), oldSelf: toCel(sortUnorderedLists(schema, old)) };
  const own = validations.flatMap((each) => {
    const variables = /\boldSelf\b/.test(each.rule) ? two : one;
    return variables ? evaluateValidation(each, variables, path) : [];
  });
  return [...own, ...findNestedViolations(schema, value, old, path)];
}

/** Sorts lists of the types set and map, because CEL compares them in any order. */
function sortUnorderedLists(schema: StructuralSchema, value: unknown): unknown {
  if (Array.isArray(value)) {
    const entries = value.map((each) => sortUnorderedLists(schema.items ?? {}, each));
    return schema["x-kubernetes-list-type"] === "atomic"
      ? entries
      : entries.sort((a, b) => (JSON.stringify(a) < JSON.stringify(b) ? -1 : 1));
  }
  if (!isObject(value)) return value;
  const fields = Object.entries(value).filter(([, each]) => each !== undefined);
  return Object.fromEntries(
    fields.map(([name, each]) => [name, sortUnorderedLists(schema.properties?.[name] ?? {}, each)]),
  );
}

function findNestedViolations(
  schema: StructuralSchema,
  value: unknown,
  old: unknown,
  path: string,
): readonly Problem[] {
  const under = (name: string | number) => (path === "" ? `${name}` : `${path}.${name}`);
  if (Array.isArray(value))
    return value.flatMap((each, i) => (schema.items ? findViolations(schema.items, each, undefined, under(i)) : []));
  if (!isObject(value)) return [];
  return Object.entries(value).flatMap(([name, each]) => {
    const property = each === undefined ? undefined : (schema.properties?.[name] ?? schema.additionalProperties);
    return property ? findViolations(property, each, isObject(old) ? old[name] : undefined, under(name)) : [];
  });
}

function evaluateValidation(
  validation: Validation,
  variables: Readonly<Record<string, unknown>>,
  path: string,
): readonly Problem[] {
  const { rule, message, messageExpression, fieldPath = "" } = validation;
  if (evaluate(rule, variables) === true) return [];
  const rendered = messageExpression === undefined ? message : evaluate(messageExpression, variables);
  return [{ field: `${path}${fieldPath}`.replace(/^\./, ""), message: String(rendered) }];
}
