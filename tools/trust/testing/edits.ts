/** A hostile editor: the values that they give to each field, and what the API server answers. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { isDeepStrictEqual } from "node:util";
import { parseAllDocuments } from "yaml";
import type { z } from "zod";
import { evaluate } from "../../../operator/api/cel/evaluate.ts";
import { apiVersion } from "../../../operator/api/common.ts";
import type { StructuralSchema } from "../../../operator/api/crd/structural-schema.ts";
import { extensionApis } from "../../../operator/api/extension-apis.ts";
import { checkpointChangeRules, checkpointRules } from "../../../operator/api/rules/checkpoint-rules.ts";
import { type ChangeRule, evaluateChangeRules, evaluateRules, type Rule } from "../../../operator/api/rules/rule.ts";
import { changeRules, objectChangeRules, specRules } from "../../../operator/api/rules/swarm-rules.ts";
import { spec as swarmSchema } from "../../../operator/api/spec/spec.ts";
import { checkpointSpec } from "../../../operator/api/swarm-checkpoint.ts";
import { findViolations } from "../../../operator/api/testing/crd-violations.ts";
import { withEdits } from "../../../operator/api/testing/invalid-specs.ts";
import { findSchemaViolations } from "../../../operator/api/testing/schema-validation.ts";
import { institutionKeys, tlsSecretOf } from "../../../operator/objects/names.ts";
import { type ResourceField, resourceFields } from "../fields.ts";
import type { Guard } from "../table.ts";
import { type Addresses, buckets, editorsSecret, specsOf, stockholm, swarmName } from "./resources.ts";

interface Api {
  readonly spec: z.ZodType;
  readonly specRules: readonly Rule[];
  readonly changes: readonly ChangeRule[];
  readonly objectChanges?: readonly ChangeRule[];
}

const apis: Readonly<Record<string, Api>> = {
  ValidatorSwarm: { spec: swarmSchema, specRules, changes: changeRules, objectChanges: objectChangeRules },
  SwarmCheckpoint: { spec: checkpointSpec, specRules: checkpointRules, changes: checkpointChangeRules },
  ...Object.fromEntries(extensionApis.map((api) => [api.kind, api])),
};

/** Returns the spec with its defaults; undefined if the schema refuses it. */
export const withDefaults = (kind: string, spec: unknown): unknown =>
  JSON.parse(JSON.stringify(apis[kind]!.spec.safeParse(spec).data ?? null)) ?? undefined;

const started = (kind: string, spec: unknown) => ({
  ...{ apiVersion, kind, metadata: { name: swarmName }, spec },
  status: { chainId: "ab".repeat(32) },
});

/** Returns whether a rule of the CRD refuses the change, once the chain has started. Both specs have their defaults. */
export function isFixed(kind: string, before: unknown, after: unknown): boolean {
  const { changes, objectChanges = [] } = apis[kind]!;
  const ofObject = evaluateChangeRules(objectChanges, started(kind, after), started(kind, before), "");
  return ofObject.length + evaluateChangeRules(changes, after, before, "spec").length > 0;
}

interface Policy {
  readonly variables: readonly { readonly name: string; readonly expression: string }[];
  readonly validations: readonly { readonly expression: string; readonly messageExpression: string }[];
}

const installation = readFileSync(join(import.meta.dirname, "../../../manifests/operator/cluster.yaml"), "utf8");
const policy: Policy = parseAllDocuments(installation)
  .map((document) => document.toJS())
  .find(({ kind, spec }) => kind === "ValidatingAdmissionPolicy" && spec.variables).spec;

/** Only a real API server has an authorizer. It would deny this editor every other object. */
const denied = (expression: string) => expression.replaceAll(/authorizer\..*?\.allowed\(\)/g, "false");

/** Returns the messages with which the admission policy of a default installation refuses a change. */
function refusalsOf(kind: string, before: unknown, after: unknown): readonly string[] {
  const variables: Record<string, unknown> = {};
  const request = { namespace: "payments" };
  const context = { object: started(kind, after), oldObject: started(kind, before), request, variables };
  for (const { name, expression } of policy.variables) variables[name] = evaluate(denied(expression), context);
  return policy.validations
    .filter(({ expression }) => evaluate(denied(expression), context) !== true)
    .map(({ messageExpression }) => String(evaluate(messageExpression, context)));
}

export interface Edit {
  readonly field: ResourceField;
  /** Says what was set, for a failure's message. */
  readonly title: string;
  /** The spec afterwards, with its defaults. */
  readonly spec: unknown;
  /** Whether a rule about changes refuses it. */
  readonly isFixed: boolean;
  /** Returns what else refuses it, or would refuse the same value in a new object. */
  readonly admission: () => readonly Guard[];
}

/** Returns undefined for a spec that is invalid in itself. */
function tryEdit(field: ResourceField, before: unknown, at: string, value: unknown): Edit | undefined {
  const { kind } = field;
  const spec = withDefaults(kind, withEdits(before, { [at]: value }));
  if (spec === undefined || isDeepStrictEqual(spec, before)) return undefined;
  const fixed = isFixed(kind, before, spec);
  if (!fixed && evaluateRules(apis[kind]!.specRules, spec, "spec").length > 0) return undefined;
  const admission = () =>
    refusalsOf(kind, before, spec).flatMap((message): Guard[] => {
      if (/(editor|image)Policy\./.test(message)) return ["allowlist"];
      // The policy also asks again about the objects that an extension named before.
      return message.includes("may not use") && message.includes(` ${value}.`) ? ["use"] : [];
    });
  const title = `${kind} ${at} = ${JSON.stringify(value)?.slice(0, 80) ?? "(removed)"}`;
  return { field, title, spec, isFixed: fixed, admission };
}

/** Texts in all the forms that fields demand. A field gets the first that it accepts. */
const texts = ({ editors, editorsPlain }: Addresses, signer: string) => [
  ...[editorsPlain, editors],
  ...["elsewhere", "editor.example/image:1", "editor.example:9093", "192.0.2.0/24", "/elsewhere", "elsewhere.crt"],
  ...[
    stockholm,
    "QSWEGB22XXX",
    "CHF",
    "SE",
    "AM04",
    "1",
    "1Gi",
    "cd".repeat(32),
    "2026-01-01",
    "2026-01-01T00:00:00Z",
    "* * * * *",
  ],
  ...["5493001KJTIIGC8Y1R12", "DE02120300000000202051", "arn:aws:iam::111122223333:role/other", "CN=editor"],
  ...[`${swarmName}-us-east-0`, Buffer.alloc(1_216, 2).toString("base64"), signer],
];

/** Values for fields that name something, by the field's name: what is the editor's, and what is another component's. */
const namesFor = ({ store, editors, editorsPlain }: Addresses): readonly (readonly [RegExp, readonly string[]])[] => [
  [/[sS]ecret(Name|s\[\]\.name)?$/, [editorsSecret, institutionKeys(swarmName), tlsSecretOf(swarmName, "gateway")]],
  [/(Store|bucket)$/, buckets],
  [/prefix$/, ["elsewhere/", "data-keys/", "erased/"]],
  [/objectStores\[\]\.endpoint$/, [store.replace("127.0.0.1", "localhost")]],
  [/(url|Url)$/, [editors, editorsPlain]],
  [/[iI]mage$/, ["editor.example/image:1", "validator-swarm:0"]],
  [/zone$|zones\[\]\.name$/, ["EU", "US"]],
];

const fits = (schema: StructuralSchema, value: unknown) =>
  findSchemaViolations(schema, value, "").length + findViolations(schema, value, undefined).length === 0;

/** The least, the most, each choice, nothing, and something of the editor's. */
function hostileValues(schema: StructuralSchema, now: unknown, pool: readonly string[]): readonly unknown[] {
  if (schema.enum) return schema.enum;
  if (schema["x-kubernetes-int-or-string"]) return ["1", "2", "2Gi"];
  if (schema["x-kubernetes-preserve-unknown-fields"]) return [{ nodeAffinity: {} }];
  const { type, minimum = 0, maximum = 1e6, items, additionalProperties } = schema;
  if (type === "boolean") return [true, false];
  if (type === "integer") return [minimum, maximum, Number(now ?? minimum) + 1];
  if (type === "string") return pool.filter((text) => text !== now && fits(schema, text)).slice(0, 2);
  if (items) return [[], ...(items.properties ? [] : hostileValues(items, undefined, pool).map((item) => [item]))];
  if (!additionalProperties) return [];
  return [{}, additionalProperties.type === "integer" ? { "eu-west": 1 } : { "editor.example/key": "elsewhere" }];
}

const valueAt = (spec: unknown, at: readonly string[]) => at.reduce((value, name) => Object(value)[name], spec);

/** Returns the places of a field in a spec. Stores differ in what they hold, so each is tried; of other lists, one entry. */
function placesOf(path: string, spec: unknown): readonly (readonly string[])[] {
  const stores = path.startsWith("objectStores[]") ? buckets.keys().toArray() : [0];
  return stores
    .map((index) => path.replaceAll("[]", `.${index}`).split("."))
    .filter((at) => valueAt(spec, at.slice(0, -1)) !== undefined);
}

/**
 * Returns the edits of each field and group of a kind, one at a time. Each is made to the first spec in which the field
 * can change at all. `signer`: a certificate of the editor's, PEM.
 */
export function hostileEdits(kind: string, addresses: Addresses, signer: string): readonly Edit[] {
  const specs = specsOf(kind, addresses, signer).map((spec) =>
    JSON.parse(JSON.stringify(apis[kind]!.spec.parse(spec))),
  );
  const pool = texts(addresses, signer);
  function editsIn(field: ResourceField, spec: unknown): readonly Edit[] {
    const [, names] = namesFor(addresses).find(([name]) => field.isLeaf && name.test(field.path)) ?? [];
    return placesOf(field.path, spec).flatMap((at) =>
      [...(names ?? hostileValues(field.schema, valueAt(spec, at), pool)), undefined].flatMap(
        (value) => tryEdit(field, spec, at.join("."), value) ?? [],
      ),
    );
  }
  return resourceFields()
    .filter((field) => field.kind === kind)
    .flatMap(
      (field) =>
        specs
          .values()
          .map((spec) => editsIn(field, spec))
          .find((edits) => edits.length > 0) ?? [],
    );
}
