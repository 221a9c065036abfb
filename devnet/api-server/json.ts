/** JSON values as the API server stores them: never changed in place, so that they can be shared without copies. */
import { tryParseJson } from "../../lib/json.ts";

export type Json = null | boolean | number | string | readonly Json[] | JsonObject;
export interface JsonObject {
  readonly [field: string]: Json;
}

export function isObject(value: Json | undefined): value is JsonObject {
  return typeof value === "object" && value !== null && !Array.isArray(value);
}

export function isList(value: Json | undefined): value is readonly Json[] {
  return Array.isArray(value);
}

/** Returns the object at a field, or an empty one. */
export function objectAt(value: Json | undefined, field: string): JsonObject {
  const found = isObject(value) ? value[field] : undefined;
  return isObject(found) ? found : {};
}

/** Returns the text at a field, or "". */
export function stringAt(value: Json | undefined, field: string): string {
  const found = isObject(value) ? value[field] : undefined;
  return typeof found === "string" ? found : "";
}

/** Returns the list at a field, or an empty one. */
export function listAt(value: Json | undefined, field: string): readonly Json[] {
  const found = isObject(value) ? value[field] : undefined;
  return isList(found) ? found : [];
}

/** True for equal values, whatever the order of fields. */
export function sameJson(a: Json | undefined, b: Json | undefined): boolean {
  if (a === b) return true;
  if (isList(a)) return isList(b) && a.length === b.length && a.every((entry, at) => sameJson(entry, b[at]));
  if (!isObject(a) || !isObject(b)) return false;
  const names = Object.keys(a);
  return (
    names.length === Object.keys(b).length &&
    names.every((name) => Object.hasOwn(b, name) && sameJson(a[name], b[name]))
  );
}

/** Returns a copy without one field. */
export function without(value: JsonObject, field: string): JsonObject {
  if (!Object.hasOwn(value, field)) return value;
  const { [field]: _, ...rest } = value;
  return rest;
}

/** Applies a merge patch (RFC 7386): objects are merged, null removes, everything else replaces. */
export function mergePatch(value: Json | undefined, patch: Json): Json {
  if (!isObject(patch)) return patch;
  const next = new Map<string, Json>(isObject(value) ? Object.entries(value) : []);
  for (const [name, field] of Object.entries(patch)) {
    if (field === null) next.delete(name);
    else next.set(name, mergePatch(next.get(name), field));
  }
  // `fromEntries` defines fields, so `__proto__` is a field like any other.
  return Object.fromEntries(next);
}

/** True when lists and objects are nested deeper than `maxDepth`. Not recursive, since the input is untrusted. */
export function exceedsDepth(value: Json, maxDepth: number): boolean {
  let level: readonly Json[] = [value];
  for (let depth = 0; level.length > 0; depth++) {
    if (depth > maxDepth) return true;
    level = level.flatMap((each) => (isList(each) ? each : isObject(each) ? Object.values(each) : []));
  }
  return false;
}

/** Copies a value as JSON and leaves out what JSON cannot express; undefined when nothing is left. */
export function toJson(value: unknown): Json | undefined {
  const text = JSON.stringify(value) as string | undefined;
  return text === undefined ? undefined : parseJson(text);
}

/** Parses JSON; undefined when the text is invalid. */
export const parseJson = (text: string) => tryParseJson(text) as Json | undefined;
