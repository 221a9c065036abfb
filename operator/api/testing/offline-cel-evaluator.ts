/**
 * Evaluates a CRD's rules offline, as an API server would: fills in defaults and evaluates every rule at its place. It
 * does not check types and bounds.
 */
import { Environment } from "@marcbachmann/cel-js";
import { isObject } from "../common.ts";
import type { StructuralSchema, Validation } from "../crd/structural-schema.ts";
import { compareQuantities, toMillionths } from "../rules/quantities.ts";
import type { Problem } from "../validation-errors.ts";

/** The type `Quantity` of the Kubernetes CEL library. */
class Quantity {
  readonly text: string;
  constructor(text: string) {
    this.text = text;
  }
}

const environment = new Environment({
  unlistedVariablesAreDyn: true,
  homogeneousAggregateLiterals: false,
  enableOptionalTypes: true,
})
  .registerType("Quantity", { fields: {}, ctor: Quantity })
  .registerFunction("list.sum(): int", (list: bigint[]) => list.reduce((sum, each) => sum + each, 0n))
  .registerFunction("list.min(): int", (list: bigint[]) => BigInt(Math.min(...list.map(Number))))
  .registerFunction("string.format(list): string", (text: string, list: unknown[]) => {
    const values = [...list];
    return text.replaceAll(/%[ds]/g, () => formatCelValue(values.shift()));
  })
  .registerFunction("string.findAll(string): list<string>", (text: string, shape: string) => [
    ...(text.match(new RegExp(shape, "g")) ?? []),
  ])
  .registerFunction("string.replace(string, string): string", (text: string, old: string, given: string) =>
    text.replaceAll(old, given),
  )
  .registerFunction("isQuantity(string): bool", (text: string) => toMillionths(text) !== undefined)
  .registerFunction("quantity(string): Quantity", (text: string) => {
    if (toMillionths(text) === undefined) throw new Error(`${text} is no quantity`);
    return new Quantity(text);
  })
  .registerFunction("Quantity.compareTo(Quantity): int", (a: Quantity, b: Quantity) =>
    BigInt(compareQuantities(a.text, b.text)),
  );

/** Formats a value as `format` of the Kubernetes CEL library does. */
function formatCelValue(value: unknown): string {
  return Array.isArray(value) ? `[${value.map((each) => JSON.stringify(each)).join(", ")}]` : String(value);
}

const parsed = new Map<string, ReturnType<Environment["parse"]>>();
/** Evaluates CEL with the given variables. */
export function evaluate(expression: string, variables: Readonly<Record<string, unknown>>): unknown {
  const known = parsed.get(expression) ?? environment.parse(expression);
  parsed.set(expression, known);
  return known(variables);
}

/**
 * Returns every rule that the object breaks; with `old`, also the rules about a change. Both objects must have their
 * defaults.
 */
export function findViolations(schema: StructuralSchema, value: unknown, old: unknown, path = ""): readonly Problem[] {
  const { "x-kubernetes-validations": validations = [] } = schema;
  if (validations.length === 0) return findNestedViolations(schema, value, old, path);
  const one = { self: celValue(value) };
  const two =
    old === undefined
      ? undefined
      : { self: sortUnorderedLists(schema, value), oldSelf: sortUnorderedLists(schema, old) };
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
      : entries.sort((a, b) => (text(a) < text(b) ? -1 : 1));
  }
  if (!isObject(value)) return celValue(value);
  const fields = Object.entries(value).filter(([, each]) => each !== undefined);
  return Object.fromEntries(
    fields.map(([name, each]) => [name, sortUnorderedLists(schema.properties?.[name] ?? {}, each)]),
  );
}
const text = (value: unknown) =>
  JSON.stringify(value, (_, each: unknown) => (typeof each === "bigint" ? String(each) : each));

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

/** Converts whole numbers to `int`, as the API server does. */
function celValue(value: unknown): unknown {
  if (typeof value === "number") return Number.isInteger(value) ? BigInt(value) : value;
  if (Array.isArray(value)) return value.map(celValue);
  if (!isObject(value)) return value;
  return Object.fromEntries(
    Object.entries(value)
      .filter(([, each]) => each !== undefined)
      .map(([name, each]) => [name, celValue(each)]),
  );
}
