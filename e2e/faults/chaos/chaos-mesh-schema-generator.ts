/**
 * Writes `chaos/schemas.json`, by which `chaos/` validates its files, from Chaos Mesh's own definitions, without their
 * descriptions. The server drops unknown fields; here they are errors.
 */
import { execFileSync } from "node:child_process";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { isDeepStrictEqual } from "node:util";
import { parse } from "yaml";
import { isRecord, type JsonRecord } from "../../../operator/kube/object-types-and-accessors.ts";

/** Kinds of faults by the field that a workflow's template has for them. */
const kinds = {
  podChaos: "PodChaos",
  networkChaos: "NetworkChaos",
  ioChaos: "IOChaos",
  timeChaos: "TimeChaos",
  stressChaos: "StressChaos",
} as const;
/** Other fields that a template may have here. */
const stepFields = ["name", "templateType", "deadline", "children"];

/** Chaos Mesh tags no Go module: this is its master branch of 2 September 2026. */
const release = "github.com/chaos-mesh/chaos-mesh@v0.9.1-0.20260902003049-47411975a8cb";
const schemasFile = join(import.meta.dirname, "../../../chaos/schemas.json");

/** Returns whether the file matches that release; `write` updates it first. Needs Go for the download. */
export function checkSchemas(write: boolean): boolean {
  const output = execFileSync("go", ["mod", "download", "-json", release], { encoding: "utf8" });
  const text = renderSchemas(join(JSON.parse(output).Dir, "helm/chaos-mesh/crds"));
  if (write) writeFileSync(schemasFile, text);
  return isDeepStrictEqual(JSON.parse(readFileSync(schemasFile, "utf8")), JSON.parse(text));
}

/** `directory` contains the definitions. Throws when this code does not understand them. */
function renderSchemas(directory: string): string {
  const specOf = (kind: string): JsonRecord => {
    const file = join(directory, `chaos-mesh.org_${kind.toLowerCase()}.yaml`);
    const schema = parse(readFileSync(file, "utf8")).spec.versions[0].schema.openAPIV3Schema;
    return toStrictSchema(schema.properties.spec) as JsonRecord;
  };
  const definitions = Object.fromEntries(Object.values(kinds).map((kind) => [kind, specOf(kind)]));
  const workflow = structuredClone(specOf("workflows")) as {
    properties: { templates: { items: { properties: Record<string, unknown> } } };
  };
  const { items } = workflow.properties.templates;
  const named = Object.entries(kinds).map(([field, kind]) => {
    if (!isDeepStrictEqual(items.properties[field], definitions[kind])) throw new Error(`${field} is no ${kind}`);
    return [field, { $ref: `#/$defs/${kind}` }] as const;
  });
  items.properties = Object.fromEntries([
    ...stepFields.map((step) => [step, items.properties[step]] as const),
    ...named,
  ]);
  return `${JSON.stringify({ $defs: { ...definitions, Workflow: workflow } }, undefined, 2)}\n`;
}

function toStrictSchema(schema: unknown): unknown {
  if (!isRecord(schema)) return schema;
  const { description: _, properties, items, additionalProperties, ...rest } = schema;
  const fields = isRecord(properties)
    ? Object.fromEntries(Object.entries(properties).map(([name, each]) => [name, toStrictSchema(each)]))
    : undefined;
  return {
    ...rest,
    ...(fields ? { properties: fields, additionalProperties: false } : {}),
    ...(items === undefined ? {} : { items: toStrictSchema(items) }),
    ...(additionalProperties === undefined ? {} : { additionalProperties: toStrictSchema(additionalProperties) }),
  };
}
