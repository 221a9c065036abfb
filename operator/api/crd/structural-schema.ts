/**
 * Converts a zod schema to the structural OpenAPI v3 schema of a CRD. It leaves out what an API server does not need:
 * unknown fields are pruned or refused anyway, and a format that a CEL rule checks with a sentence needs no pattern.
 */
import { z } from "zod";
import { isObject } from "../common.ts";

/** A validation rule of a CRD. */
export interface Validation {
  readonly rule: string;
  readonly message: string;
  readonly messageExpression?: string;
  readonly reason?: "FieldValueInvalid" | "FieldValueForbidden";
  /** Path from the node that has the rule, such as `.replicas`. */
  readonly fieldPath?: string;
}

/** A node of a structural schema. */
export interface StructuralSchema {
  readonly description?: string;
  readonly type?: "object" | "array" | "string" | "integer" | "number" | "boolean";
  readonly format?: string;
  readonly default?: unknown;
  readonly enum?: readonly unknown[];
  /** Without it a server treats null as absent and fills in the default. */
  readonly nullable?: true;
  readonly pattern?: string;
  readonly minimum?: number;
  readonly maximum?: number;
  readonly minLength?: number;
  readonly maxLength?: number;
  readonly minItems?: number;
  readonly maxItems?: number;
  readonly maxProperties?: number;
  readonly properties?: Readonly<Record<string, StructuralSchema>>;
  readonly required?: readonly string[];
  readonly items?: StructuralSchema;
  readonly additionalProperties?: StructuralSchema;
  readonly anyOf?: readonly StructuralSchema[];
  readonly "x-kubernetes-list-type"?: string;
  readonly "x-kubernetes-list-map-keys"?: readonly string[];
  readonly "x-kubernetes-preserve-unknown-fields"?: true;
  readonly "x-kubernetes-int-or-string"?: true;
  readonly "x-kubernetes-validations"?: readonly Validation[];
}

/** Zod's output: a structural schema with parts that CRDs do not support. */
interface JsonSchema extends Omit<StructuralSchema, "additionalProperties" | "properties" | "items"> {
  readonly properties?: Readonly<Record<string, JsonSchema>>;
  readonly items?: JsonSchema;
  readonly additionalProperties?: JsonSchema | false;
}

/** Builds the structural schema of a user's input. */
export function toStructuralSchema(schema: z.ZodType): StructuralSchema {
  return convertNode(z.toJSONSchema(schema, { io: "input", target: "openapi-3.0" }) as JsonSchema);
}

/**
 * Converts a node. `inList` marks anything inside a list's entry: there the API server gets no defaults, and the
 * operator fills them in when it reads. Client-side apply compares lists as a whole, and would otherwise find each of
 * them changed every time.
 */
function convertNode(node: JsonSchema, inList = false): StructuralSchema {
  const { description } = node;
  const validations = node["x-kubernetes-validations"];
  const head = { ...(description === undefined ? {} : { description: description + describeDefault(node.default) }) };
  if (node["x-kubernetes-preserve-unknown-fields"])
    return { ...head, type: "object", "x-kubernetes-preserve-unknown-fields": true };
  if (node["x-kubernetes-int-or-string"])
    return {
      ...head,
      "x-kubernetes-int-or-string": true,
      anyOf: [{ type: "integer" }, { type: "string" }],
      ...pick(node, ["pattern", "minimum", "maximum"]),
      ...(validations === undefined ? {} : { "x-kubernetes-validations": validations }),
    };
  const listType = node["x-kubernetes-list-type"] ?? (node.type === "array" ? "atomic" : undefined);
  const patternIsElsewhere = validations !== undefined || node.format !== undefined;
  const all: StructuralSchema = {
    ...head,
    ...pick(node, ["type", "nullable", "format", "enum"]),
    ...(inList ? {} : pick(node, ["default"])),
    ...(node.type === "integer" ? { format: integerFormat(node.maximum) } : {}),
    ...(patternIsElsewhere ? {} : pick(node, ["pattern"])),
    ...pick(node, ["minimum", "maximum", "minLength", "maxLength", "minItems", "maxItems", "maxProperties"]),
    ...(node.required === undefined || node.required.length === 0 ? {} : { required: node.required }),
    ...(node.properties === undefined
      ? {}
      : { properties: mapValues(node.properties, (each) => convertNode(each, inList)) }),
    ...(node.items === undefined ? {} : { items: convertNode(node.items, true) }),
    ...(node.additionalProperties ? { additionalProperties: convertNode(node.additionalProperties, inList) } : {}),
    ...(listType === undefined ? {} : { "x-kubernetes-list-type": listType }),
    ...pick(node, ["x-kubernetes-list-map-keys", "x-kubernetes-validations"]),
  };
  return all;
}

/** Describes a default, because `kubectl explain` shows only descriptions; "" for an object or an empty default. */
function describeDefault(value: unknown): string {
  const text = typeof value === "string" ? value : JSON.stringify(value);
  return value === undefined || isObject(value) || text === "" || text === "[]" ? "" : ` Default: \`${text}\`.`;
}

/** Splits a description into the meaning and the default that it names, if that is a value. */
export function splitDescription(description = ""): { readonly meaning: string; readonly value: string } {
  const [, meaning = description, value = ""] = /^(.*) Default: (`[^`]+`)\.$/s.exec(description) ?? [];
  return { meaning, value };
}

const integerFormat = (maximum: number | undefined) =>
  maximum !== undefined && maximum <= 2_147_483_647 ? "int32" : "int64";

function pick<Key extends keyof StructuralSchema & keyof JsonSchema>(
  node: JsonSchema,
  keys: readonly Key[],
): StructuralSchema {
  return Object.fromEntries(keys.flatMap((key) => (node[key] === undefined ? [] : [[key, node[key]]])));
}

const mapValues = <From, To>(from: Readonly<Record<string, From>>, to: (value: From) => To): Record<string, To> =>
  Object.fromEntries(Object.entries(from).map(([key, value]) => [key, to(value)]));

/** Returns a copy with all defaults of the schema filled in, from the outside inwards. */
export function withDefaults(schema: StructuralSchema, value: unknown): unknown {
  if (schema.items && Array.isArray(value)) return value.map((each) => withDefaults(schema.items ?? {}, each));
  if (!isObject(value)) return value;
  const filled: Record<string, unknown> = { ...value };
  for (const [name, property] of Object.entries(schema.properties ?? {})) {
    const given = filled[name] === null && !property.nullable ? undefined : filled[name];
    const present = given === undefined ? structuredClone(property.default) : given;
    if (present !== undefined) filled[name] = withDefaults(property, present);
  }
  return filled;
}
