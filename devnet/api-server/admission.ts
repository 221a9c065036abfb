/**
 * Admission of the swarm's own kinds: prunes unknown fields, fills in defaults, and evaluates the CEL rules of the
 * CRDs, including those over the old version. A real API server takes the same decisions from the CRDs.
 */
import type { z } from "zod";
import { kinds } from "../../operator/api/crd/definitions.ts";
import { type StructuralSchema, withDefaults } from "../../operator/api/crd/structural-schema.ts";
import { type ExtensionApi, extensionObjectRules } from "../../operator/api/extension.ts";
import { checkpointChangeRules, checkpointRules } from "../../operator/api/rules/checkpoint-rules.ts";
import { type ChangeRule, evaluateChangeRules, evaluateRules, type Rule } from "../../operator/api/rules/rule.ts";
import { changeRules, objectChangeRules, objectRules, specRules } from "../../operator/api/rules/swarm-rules.ts";
import { spec as swarmSpec } from "../../operator/api/spec/spec.ts";
import { status as swarmStatus } from "../../operator/api/status.ts";
import { checkpointSpec, checkpointStatus } from "../../operator/api/swarm-checkpoint.ts";
import { issueToProblems, type Problem } from "../../operator/api/validation-errors.ts";
import { isList, isObject, type Json, type JsonObject, objectAt, sameJson, stringAt, toJson } from "./json.ts";
import type { Cause } from "./responses.ts";

export type AdmissionResult =
  | { readonly kind: "ok"; readonly object: JsonObject }
  | { readonly kind: "invalid"; readonly causes: readonly Cause[] };

/** Decides on an object; `old` is the stored one, undefined at creation. Pure. */
export type Admission = (object: JsonObject, old: JsonObject | undefined) => AdmissionResult;

interface Rules {
  readonly kind: string;
  readonly spec: z.ZodType;
  readonly status: z.ZodType;
  readonly object: readonly Rule[];
  readonly specRules: readonly Rule[];
  readonly changes: readonly ChangeRule[];
  readonly objectChanges: readonly ChangeRule[];
}

export const admitSwarm: Admission = createAdmission({
  kind: "ValidatorSwarm",
  spec: swarmSpec,
  status: swarmStatus,
  object: objectRules,
  specRules,
  changes: changeRules,
  objectChanges: objectChangeRules,
});

export const admitCheckpoint: Admission = createAdmission({
  kind: "SwarmCheckpoint",
  spec: checkpointSpec,
  status: checkpointStatus,
  object: [],
  specRules: checkpointRules,
  changes: checkpointChangeRules,
  objectChanges: [],
});

export const admitExtension = <Spec>(api: ExtensionApi<Spec>): Admission =>
  createAdmission({ ...api, object: extensionObjectRules, objectChanges: [] });

function createAdmission(rules: Rules): Admission {
  const properties = kinds.find(({ kind }) => kind === rules.kind)?.schema.properties ?? {};
  /** Returns a part as it is stored: as written, plus the defaults of the definition. */
  const applyDefaults = (part: "spec" | "status", value: Json | undefined) =>
    value === undefined ? undefined : toJson(withDefaults(properties[part] ?? {}, value));
  return (object, old) => {
    const statusProblems = validateSchema(rules.status, object["status"], "status");
    const status = applyDefaults("status", object["status"]);
    // An admitted spec stays admitted: a rule that was added later must not prevent status updates.
    if (old && sameJson(old["spec"], object["spec"])) return toAdmissionResult(object, statusProblems, { status });

    const parsed = rules.spec.safeParse(object["spec"], { reportInput: true });
    if (!parsed.success) {
      const problems = parsed.error.issues.flatMap(issueToProblems).map((problem) => prefixField("spec", problem));
      return toAdmissionResult(object, [...problems, ...statusProblems], {});
    }
    const spec = parsed.data;
    const named = { metadata: { name: stringAt(objectAt(object, "metadata"), "name") }, spec };
    const before = old ? rules.spec.safeParse(old["spec"]) : undefined;
    const problems = [
      ...evaluateRules(rules.object, named, ""),
      ...evaluateRules(rules.specRules, spec, "spec"),
      ...statusProblems,
    ];
    const oldSpec = before?.success ? before.data : undefined;
    const forbidden = oldSpec
      ? [
          ...evaluateChangeRules(rules.objectChanges, { spec }, { spec: oldSpec, status: old?.["status"] }, ""),
          ...evaluateChangeRules(rules.changes, spec, oldSpec, "spec"),
        ]
      : [];
    return toAdmissionResult(object, problems, { spec: applyDefaults("spec", object["spec"]), status }, forbidden);
  };
}

function validateSchema(schema: z.ZodType, value: Json | undefined, root: string): readonly Problem[] {
  const parsed = value === undefined ? undefined : schema.safeParse(value, { reportInput: true });
  return parsed?.error?.issues.flatMap(issueToProblems).map((problem) => prefixField(root, problem)) ?? [];
}

const prefixField = (root: string, { field, message }: Problem): Problem => ({
  field: field === "" ? root : `${root}.${field}`,
  message,
});

function toAdmissionResult(
  object: JsonObject,
  problems: readonly Problem[],
  fields: Readonly<Record<string, Json | undefined>>,
  forbidden: readonly Problem[] = [],
): AdmissionResult {
  const causes: readonly Cause[] = [
    ...problems.map((problem) => causeOf(object, problem)),
    ...forbidden.map(({ field, message }) => ({
      reason: "FieldValueForbidden",
      field: serverPath(field),
      message: `Forbidden: ${message}`,
    })),
  ];
  if (causes.length > 0) return { kind: "invalid", causes };
  const given = Object.entries(fields).filter((each): each is [string, Json] => each[1] !== undefined);
  return { kind: "ok", object: given.length === 0 ? object : { ...object, ...Object.fromEntries(given) } };
}

function causeOf(object: JsonObject, { field, message }: Problem): Cause {
  const value = valueAt(object, field);
  if (value === undefined)
    return { reason: "FieldValueRequired", field: serverPath(field), message: `Required value: ${message}` };
  const text = isObject(value) ? '"object"' : isList(value) ? '"array"' : JSON.stringify(value).slice(0, 200);
  return { reason: "FieldValueInvalid", field: serverPath(field), message: `Invalid value: ${text}: ${message}` };
}

/** Writes `spec.regions.0.name` as `spec.regions[0].name`. */
const serverPath = (field: string) => field.replace(/\.(\d+)(?=\.|$)/g, "[$1]");

function valueAt(object: JsonObject, field: string): Json | undefined {
  let value: Json | undefined = object;
  for (const part of field === "" ? [] : field.split(".")) {
    if (isObject(value)) value = Object.hasOwn(value, part) ? value[part] : undefined;
    else if (isList(value)) value = value[Number(part)];
    else return undefined;
  }
  return value;
}

export interface Pruned {
  readonly object: JsonObject;
  /** Paths of fields that the schema does not have, such as `spec.regions[0].nane`. */
  readonly unknown: readonly string[];
}

/** Leaves out fields that the schema does not have, except in the metadata. */
export function pruneUnknownFields(schema: StructuralSchema, object: JsonObject): Pruned {
  const unknown: string[] = [];
  const always = new Set(["apiVersion", "kind", "metadata"]);
  const kept = Object.entries(object).flatMap(([name, value]): [string, Json][] => {
    if (always.has(name)) return [[name, value]];
    const property = propertyOf(schema, name);
    if (property) return [[name, pruneValue(property, value, name, unknown)]];
    unknown.push(name);
    return [];
  });
  return { object: unknown.length === 0 ? object : Object.fromEntries(kept), unknown };
}

function pruneValue(schema: StructuralSchema, value: Json, path: string, unknown: string[]): Json {
  if (schema["x-kubernetes-preserve-unknown-fields"]) return value;
  if (isList(value)) {
    const { items } = schema;
    return items ? value.map((entry, at) => pruneValue(items, entry, `${path}[${at}]`, unknown)) : value;
  }
  if (!isObject(value) || schema.type !== "object") return value;
  return Object.fromEntries(
    Object.entries(value).flatMap(([name, field]): [string, Json][] => {
      const property = propertyOf(schema, name);
      if (property) return [[name, pruneValue(property, field, `${path}.${name}`, unknown)]];
      unknown.push(`${path}.${name}`);
      return [];
    }),
  );
}

function propertyOf(schema: StructuralSchema, name: string): StructuralSchema | undefined {
  const { properties, additionalProperties } = schema;
  return properties && Object.hasOwn(properties, name) ? properties[name] : additionalProperties;
}
