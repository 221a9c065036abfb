/** Splits objects into fields that managers can own, and merges them. */
import { isList, isObject, type Json, type JsonObject } from "./json.ts";
import { fieldSchemaOf, type MergeSchema } from "./merge-schemas.ts";

/** Field names from the root, joined by DEL as names may contain dots. List entries are `[name="x"]` or `["x"]`. */
export type Path = string;
export type Fields = ReadonlyMap<Path, Json>;

const separator = "\u007f";

/** Returns a path as the real server writes it, e.g. `.spec.containers[name="validator"].image`. */
export const formatPath = (path: Path) =>
  path
    .split(separator)
    .map((part) => (part.startsWith("[") ? part : `.${part}`))
    .join("");

/** True when a path is at or below another. */
export const isBelow = (path: Path, other: Path) => path === other || path.startsWith(`${other}${separator}`);

/** Interned paths, since they repeat from object to object. Cleared now and then to stay small. */
const internedPaths = new Map<string, string>();
const maxInternedPaths = 50_000;

function internPath(path: string): string {
  const found = internedPaths.get(path);
  if (found !== undefined) return found;
  if (internedPaths.size >= maxInternedPaths) internedPaths.clear();
  internedPaths.set(path, path);
  return path;
}

/** Returns every leaf of a value: whatever is neither an object nor a list with named entries, and empty ones. */
export function fieldsOf(value: JsonObject, schema: MergeSchema | undefined): Fields {
  const found = new Map<Path, Json>();
  collectLeaves(value, schema, "", found);
  return found;
}

function collectLeaves(value: Json, schema: MergeSchema | undefined, path: Path, found: Map<Path, Json>): void {
  const at = (part: string) => (path === "" ? part : `${path}${separator}${part}`);
  if (isObject(value) && schema?.atomic !== true) {
    const names = Object.keys(value);
    for (const name of names) collectLeaves(value[name]!, fieldSchemaOf(schema, name), at(name), found);
    if (names.length > 0) return;
  } else if (isList(value) && schema?.list !== undefined && value.length > 0) {
    for (const entry of value) {
      const name = entryName(entry, schema.list);
      if (schema.list === "set") found.set(internPath(at(name)), entry);
      else collectLeaves(entry, schema.items, at(name), found);
    }
    return;
  }
  if (path !== "") found.set(internPath(path), value);
}

/** Default values of fields that identify list entries. */
const keyDefaults: JsonObject = { protocol: "TCP" };

function entryName(entry: Json, list: NonNullable<MergeSchema["list"]>): string {
  if (list === "set") return `[=${JSON.stringify(entry)}]`;
  const keys = list.map((key) => {
    const value = (isObject(entry) ? entry[key] : undefined) ?? keyDefaults[key];
    return `${key}=${JSON.stringify(value ?? null)}`;
  });
  return `[${keys.join()}]`;
}

/** Returns the first duplicate in a list with named entries; undefined when there is none. */
export function findDuplicateEntry(value: Json, schema: MergeSchema | undefined, path = ""): Path | undefined {
  const at = (part: string) => (path === "" ? part : `${path}${separator}${part}`);
  if (isObject(value)) {
    for (const [name, field] of Object.entries(value)) {
      const found = findDuplicateEntry(field, fieldSchemaOf(schema, name), at(name));
      if (found !== undefined) return found;
    }
  } else if (isList(value) && schema?.list !== undefined) {
    const names = new Set<string>();
    for (const entry of value) {
      const name = entryName(entry, schema.list);
      if (names.has(name)) return at(name);
      names.add(name);
      const found = findDuplicateEntry(entry, schema.items, at(name));
      if (found !== undefined) return found;
    }
  }
  return undefined;
}

/** Merges `patch` into `value`: objects and lists with named entries recursively, in the patch's order. */
export function mergeApplied(value: Json | undefined, patch: Json, schema: MergeSchema | undefined): Json {
  if (isObject(patch) && isObject(value) && schema?.atomic !== true) {
    const next = new Map(Object.entries(value));
    for (const [name, field] of Object.entries(patch))
      next.set(name, mergeApplied(next.get(name), field, fieldSchemaOf(schema, name)));
    return Object.fromEntries(next);
  }
  if (isList(patch) && isList(value) && schema?.list !== undefined) {
    const { list, items } = schema;
    const old = new Map(value.map((entry) => [entryName(entry, list), entry]));
    const given = new Map(patch.map((entry) => [entryName(entry, list), entry]));
    return mergeListOrder([...old.keys()], [...given.keys()]).map((name) => {
      const entry = given.get(name);
      return entry === undefined ? old.get(name)! : mergeApplied(old.get(name), entry, items);
    });
  }
  return patch;
}

/**
 * Merges the names of two lists. The second list's names keep their order; names that only the first has keep their
 * place among them as far as possible (`mergeListItems` of structured-merge-diff).
 */
function mergeListOrder(first: readonly string[], second: readonly string[]): readonly string[] {
  const [old, given] = [new Set(first), new Set(second)];
  const shared = second.filter((name) => old.has(name));
  const out: string[] = [];
  let [consumed, sharedIndex] = [0, 0];
  for (const name of first) {
    if (!given.has(name)) out.push(name);
    else if (name === shared[sharedIndex]) {
      const upTo = second.indexOf(name) + 1;
      out.push(...second.slice(consumed, upTo));
      consumed = upTo;
      sharedIndex++;
    }
  }
  return [...out, ...second.slice(consumed)];
}

/** Applies a strategic merge patch without directives: like `mergePatch`, but merges lists with named entries. */
export function strategicPatch(value: Json | undefined, patch: Json, schema: MergeSchema | undefined): Json {
  if (isObject(patch)) {
    const next = new Map(isObject(value) ? Object.entries(value) : []);
    for (const [name, field] of Object.entries(patch)) {
      if (field === null) next.delete(name);
      else next.set(name, strategicPatch(next.get(name), field, fieldSchemaOf(schema, name)));
    }
    return Object.fromEntries(next);
  }
  if (!isList(patch) || !isList(value) || schema?.list === undefined) return patch;
  const { list, items } = schema;
  const next = new Map(value.map((entry) => [entryName(entry, list), entry]));
  for (const entry of patch) {
    const name = entryName(entry, list);
    next.set(name, strategicPatch(next.get(name), entry, items));
  }
  return [...next.values()];
}

/** Returns a copy without these fields, and without objects and entries that become empty. */
export function withoutFields(
  value: JsonObject,
  paths: ReadonlySet<Path>,
  schema: MergeSchema | undefined,
): JsonObject {
  if (paths.size === 0) return value;
  const next = dropFields(value, paths, schema, "");
  return isObject(next) ? next : {};
}

/** Returns undefined when nothing is left. Paths refer to the original value, so an entry keeps its name throughout. */
function dropFields(
  value: Json,
  paths: ReadonlySet<Path>,
  schema: MergeSchema | undefined,
  path: Path,
): Json | undefined {
  const at = (part: string) => (path === "" ? part : `${path}${separator}${part}`);
  if (paths.has(path)) return undefined;
  if (isObject(value) && schema?.atomic !== true) {
    const next = Object.entries(value).flatMap(([name, field]): [string, Json][] => {
      const left = dropFields(field, paths, fieldSchemaOf(schema, name), at(name));
      return left === undefined ? [] : [[name, left]];
    });
    return next.length === 0 && Object.keys(value).length > 0 ? undefined : Object.fromEntries(next);
  }
  const list = schema?.list;
  if (!isList(value) || list === undefined) return value;
  const next = value.flatMap((entry) => dropFields(entry, paths, schema?.items, at(entryName(entry, list))) ?? []);
  return next.length === 0 && value.length > 0 ? undefined : next;
}
