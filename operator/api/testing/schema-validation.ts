/**
 * Checks values as an API server does before it evaluates rules: types, bounds, required and unknown fields, duplicates
 * in lists.
 */

import { isObject } from "../common.ts";
import type { StructuralSchema } from "../crd/structural-schema.ts";

/** Paths at which a value does not match the schema. Its defaults must be filled in. */
export function findSchemaViolations(schema: StructuralSchema, value: unknown, path: string): readonly string[] {
  return fits(schema, value) ? findNestedViolations(schema, value, path) : [path];
}

function fits(schema: StructuralSchema, value: unknown): boolean {
  if (value === null) return schema.nullable === true;
  if (schema["x-kubernetes-int-or-string"])
    return typeof value === "string" ? fitsText(schema, value) : fitsNumber(schema, value);
  if (schema.enum && !schema.enum.includes(value)) return false;
  switch (schema.type) {
    case "string":
      return typeof value === "string" && fitsText(schema, value);
    case "integer":
      return fitsNumber(schema, value);
    case "boolean":
      return typeof value === "boolean";
    case "array":
      return Array.isArray(value) && fitsList(schema, value);
    case "object":
      return isObject(value) && Object.keys(value).length <= (schema.maxProperties ?? Infinity);
    default:
      throw new Error(`no check of ${schema.type}`);
  }
}

function fitsNumber({ minimum = -Infinity, maximum = Infinity }: StructuralSchema, value: unknown): boolean {
  return typeof value === "number" && Number.isInteger(value) && value >= minimum && value <= maximum;
}

function fitsText({ minLength = 0, maxLength = Infinity, pattern, format }: StructuralSchema, text: string): boolean {
  const { length } = [...text];
  if (length < minLength || length > maxLength) return false;
  if (pattern !== undefined && !new RegExp(pattern).test(text)) return false;
  return format !== "date-time" || /^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(\.\d+)?(Z|[+-]\d\d:\d\d)$/.test(text);
}

function fitsList(schema: StructuralSchema, list: readonly unknown[]): boolean {
  if (list.length < (schema.minItems ?? 0) || list.length > (schema.maxItems ?? Infinity)) return false;
  const keys = schema["x-kubernetes-list-map-keys"];
  const nameOf = (each: unknown) => JSON.stringify(keys && isObject(each) ? keys.map((key) => each[key]) : each);
  return schema["x-kubernetes-list-type"] === "atomic" || new Set(list.map(nameOf)).size === list.length;
}

function findNestedViolations(schema: StructuralSchema, value: unknown, path: string): readonly string[] {
  if (Array.isArray(value))
    return value.flatMap((each, i) => findSchemaViolations(schema.items ?? {}, each, `${path}.${i}`));
  if (!isObject(value) || schema["x-kubernetes-preserve-unknown-fields"]) return [];
  const missing = (schema.required ?? []).filter((name) => value[name] === undefined).map((name) => `${path}.${name}`);
  const present = Object.entries(value).flatMap(([name, each]) => {
    if (each === undefined) return [];
    const property = schema.properties?.[name] ?? schema.additionalProperties;
    return property ? findSchemaViolations(property, each, `${path}.${name}`) : [`${path}.${name}`];
  });
  return [...missing, ...present];
}
