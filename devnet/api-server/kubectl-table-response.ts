/** Lists as tables, which kubectl prints. */

import { isList, isObject, type Json, type JsonObject, objectAt } from "./json.ts";
import { formatAge } from "./printer-columns.ts";
import type { Resource } from "./resources.ts";

/** True when the client prefers a table. */
export const wantsTable = (accept: string) => /(^|,)\s*application\/json;[^,]*as=Table/.test(accept);

export function tableOf(
  { columns }: Resource,
  objects: readonly JsonObject[],
  listMeta: JsonObject,
  include: string,
  nowMs: number,
): JsonObject {
  return {
    kind: "Table",
    apiVersion: "meta.k8s.io/v1",
    metadata: listMeta,
    columnDefinitions: columns.map(({ name, type, description, priority = 0 }) => ({
      name,
      // Ages are sent as text, because only the server knows its time.
      type: type === "date" ? "string" : type,
      format: name === "Name" ? "name" : "",
      description,
      priority,
    })),
    rows: objects.map((object) => ({
      cells: columns.map(({ cell, type }) =>
        typeof cell === "string" ? cellOf(valueAt(object, cell), type, nowMs) : cell(object, nowMs),
      ),
      object: include === "Object" ? object : toPartialMetadata(object),
    })),
  };
}

function toPartialMetadata(object: JsonObject): JsonObject {
  return { kind: "PartialObjectMetadata", apiVersion: "meta.k8s.io/v1", metadata: objectAt(object, "metadata") };
}

function cellOf(value: Json | undefined, type: string, nowMs: number): Json {
  if (value === undefined || value === null) return type === "integer" ? null : "";
  if (type === "date") return formatAge(String(value), nowMs);
  if (type === "integer") return typeof value === "number" ? value : null;
  return typeof value === "object" ? JSON.stringify(value) : value;
}

/** Evaluates the JSON paths that our columns use: `.a.b` and `.conditions[?(@.type=="Ready")].status`. */
function valueAt(object: JsonObject, path: string): Json | undefined {
  let value: Json | undefined = object;
  for (const [, name, field, wanted] of path.matchAll(/\.(\w+)(?:\[\?\(@\.(\w+)=="([^"]*)"\)\])?/g)) {
    value = isObject(value) && Object.hasOwn(value, name!) ? value[name!] : undefined;
    if (field !== undefined)
      value = isList(value) ? value.find((entry) => isObject(entry) && entry[field] === wanted) : undefined;
  }
  return value;
}
