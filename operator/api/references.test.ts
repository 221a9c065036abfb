import { expect, test } from "vitest";
import { kinds } from "./crd/definitions.ts";
import { fieldsOf } from "./crd/reference-docs.ts";
import type { StructuralSchema } from "./crd/structural-schema.ts";
import { namedBy, references } from "./references.ts";

/** Fields that name something and need no row, each with what guards it instead. */
const guardedElsewhere: readonly (readonly [RegExp, string])[] = [
  [/(^|\.)(bucket|objectStore|keyStore)$/, "the allowlist of buckets, and `refuseOwnBucket` for a SwarmCheckpoint"],
  [/^tls\.issuerRef\./, "the allowlist of ClusterIssuers; an Issuer is the namespace's own"],
  [/\.(storageClassName|loadBalancerClass)$/, "a class gives no access to anything that exists"],
  [/\.(configMap\.name|configMapName|configMapKeyRef\.\w+)$/, "ConfigMaps hold no credentials"],
  [/^fabric\.serverName$/, "it is a host name, which only has the form of an object's"],
  [/^restoreFrom\.checkpoint$/, "a restore runs only for a genesis that the checkpoint's governance has signed"],
];

/** A name gives a field away, and so does the form of an object's name or of an ARN. */
function looksLikeReference(path: string, schema: StructuralSchema): boolean {
  const text = schema.items ?? schema;
  const hasTellingName = /secret|serviceAccount|claim|class(name)?$|arn$|configMap|bucket|store$|Ref\.name/i.test(path);
  return text.type === "string" && (hasTellingName || /the name of an object|\^arn:/.test(JSON.stringify(text)));
}

test.each(kinds)("every field of a $kind that names something has a row, and every row a field", ({ kind, schema }) => {
  const found = fieldsOf(schema.properties!["spec"]!)
    .filter((field) => looksLikeReference(field.path, field.schema))
    .map(({ path }) => path)
    .filter((path) => !guardedElsewhere.some(([fields]) => fields.test(path)));
  expect(found.sort()).toEqual(references[kind]!.map(({ field }) => field).sort());
});

test("finds names inside lists, and nothing in a malformed spec", () => {
  const spec = { objectStores: [{ credentialsSecret: "a" }, null, { credentialsSecret: "b" }], podTemplate: 7 };
  expect(namedBy("ValidatorSwarm", spec).map(({ name }) => name)).toEqual(["a", "b"]);
  expect(namedBy("ValidatorSwarm", undefined)).toEqual([]);
});
