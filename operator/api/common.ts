/** Schemas and helpers that all kinds share. */
import { z } from "zod";

/** The API's group and version. */
export const apiVersion = "validatorswarm.io/v1alpha1";

/**
 * Schema of an object's metadata. It admits the fields that the API server adds, so that an object read from it can be
 * applied again.
 */
export const metadata = z.strictObject({
  name: z.string().max(253),
  namespace: z.string().max(63).optional(),
  labels: z.record(z.string(), z.string()).optional(),
  annotations: z.record(z.string(), z.string()).optional(),
  uid: z.string().optional(),
  resourceVersion: z.string().optional(),
  generation: z.int().optional(),
  creationTimestamp: z.string().optional(),
  deletionTimestamp: z.string().optional(),
  deletionGracePeriodSeconds: z.int().optional(),
  finalizers: z.array(z.string()).optional(),
  ownerReferences: z.array(z.unknown()).optional(),
  managedFields: z.array(z.unknown()).optional(),
  selfLink: z.string().optional(),
  generateName: z.string().optional(),
});

/**
 * Parses a stored object, possibly written by a newer release that was since rolled back. Unknown fields are dropped
 * rather than preserved, because they would be stale when the newer release returns.
 */
export function parseStored<Schema extends z.ZodType>(schema: Schema, stored: unknown) {
  const parsed = z.safeParse(schema, stored, { reportInput: true });
  const unknown = parsed.error?.issues.flatMap((issue) => (issue.code === "unrecognized_keys" ? [issue] : [])) ?? [];
  if (unknown.length === 0) return parsed;
  const known = structuredClone(stored);
  for (const { path, keys } of unknown) {
    const holder = path.reduce<unknown>((value, name) => Object(value)[name], known);
    for (const key of keys) Reflect.deleteProperty(Object(holder), key);
  }
  return z.safeParse(schema, known, { reportInput: true });
}

/** Deepest level at which one of this API's fields can be null. */
const maxDepth = 16;

/** Fields that are `nullable` in the definitions, where null is a value. */
const nullable = new Set(["fsGroup"]);

/** Removes fields that are null, as an API server does, except for nullable ones. */
export function withoutNulls(value: unknown, depth = maxDepth): unknown {
  if (typeof value !== "object" || value === null || depth === 0) return value;
  if (Array.isArray(value)) return value.map((each) => withoutNulls(each, depth - 1));
  return Object.fromEntries(
    Object.entries(value)
      .filter(([name, each]) => each !== null || nullable.has(name))
      .map(([name, each]) => [name, withoutNulls(each, depth - 1)]),
  );
}

export const isObject = (value: unknown): value is Readonly<Record<string, unknown>> =>
  typeof value === "object" && value !== null && !Array.isArray(value);

/** Removes the fields that have their default, at any depth outside lists. Parsing the result restores them. */
export function withoutDefaults(schema: z.core.$ZodType, value: unknown): unknown {
  if (schema instanceof z.ZodDefault && JSON.stringify(value) === JSON.stringify(schema.def.defaultValue))
    return undefined;
  if (schema instanceof z.ZodDefault || schema instanceof z.ZodOptional) return withoutDefaults(schema.unwrap(), value);
  if (!(schema instanceof z.ZodObject) || !isObject(value)) return value;
  const fields = Object.entries(value).map(([name, each]) => [name, withoutDefaults(schema.shape[name], each)]);
  return Object.fromEntries(fields.filter(([, each]) => each !== undefined));
}
